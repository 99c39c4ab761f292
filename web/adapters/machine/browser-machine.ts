// The Machine port in a browser: user input, visibility and the sensors in this folder. A page
// receives input only in its own window, so the tabs of a profile broadcast it: typing in one stops
// the workers of all.
import { browserNameOf } from '../../lib/identity/browser-name.ts';
import type { Machine } from '../../platform/ports.ts';
import { batterySensor } from './battery-sensor.ts';
import { connectionSensor } from './connection-sensor.ts';
import { frozenSensor, heapShare, watchLongFrames } from './page-sensors.ts';
import { idleSensor } from './idle-sensor.ts';
import { machineSize } from './machine-size.ts';
import { pressureSensor } from './pressure-sensor.ts';
import { createScout } from './cpu-scout.ts';
import { tabChannel } from '../storage/site-data.ts';

const inputEvents = ['pointermove', 'pointerdown', 'keydown', 'wheel', 'touchstart'] as const;
const channelName = 'lull-input';
/** Throttles the broadcast: a moving pointer fires up to a thousand events a second. */
const broadcastEveryMs = 200;

export function browserMachine(): Machine {
  let notify: () => void = () => undefined;
  const changed = () => notify();
  const battery = batterySensor(changed);
  const metered = connectionSensor(changed);
  const pressure = pressureSensor(changed);
  const person = idleSensor(changed);
  const frozen = frozenSensor(changed);
  const visible = () => document.visibilityState === 'visible';
  return {
    ...machineSize(),
    browser: browserNameOf(navigator.userAgent) ?? 'other',
    visible,
    signals: () => ({
      battery: battery.read(),
      pressure: pressure.read(),
      metered: metered.read(),
      person: person.read(),
      heapShare: heapShare(),
      frozen: frozen.read() === true,
    }),
    utcOffsetMinutes: () => -new Date().getTimezoneOffset(),
    scout: createScout(),
    watch: (listener) => {
      const tabs = tabChannel(channelName);
      let broadcastAt = -Infinity;
      const onInput = () => {
        // This tab reacts first, because that must happen within 100 ms.
        listener.input();
        const now = performance.now();
        if (now - broadcastAt < broadcastEveryMs) return;
        broadcastAt = now;
        tabs?.postMessage(0);
      };
      // Dictated, pasted or autocompleted text arrives without a key press. During capture the
      // field has its new value but the page has not read it, so a re-render would restore the old
      // one. Wait until all listeners have run.
      let edited: ReturnType<typeof setTimeout> | undefined;
      const onEdit = () => {
        edited ??= setTimeout(() => {
          edited = undefined;
          onInput();
        });
      };
      const onVisibility = () => listener.visible(visible());
      const options = { capture: true, passive: true } as const;
      for (const name of inputEvents) window.addEventListener(name, onInput, options);
      window.addEventListener('input', onEdit, options);
      document.addEventListener('visibilitychange', onVisibility);
      if (tabs !== undefined) tabs.onmessage = () => listener.input();
      notify = () => listener.signals();
      const stopLongFrames = watchLongFrames((ms) => listener.slow(ms));
      return () => {
        notify = () => undefined;
        stopLongFrames();
        for (const name of inputEvents) window.removeEventListener(name, onInput, options);
        window.removeEventListener('input', onEdit, options);
        clearTimeout(edited);
        document.removeEventListener('visibilitychange', onVisibility);
        tabs?.close();
      };
    },
  };
}
