// Senses CPU pressure (Compute Pressure API: Chromium). It covers the whole machine, including our
// own workers.
import { unsupportedSensor, type Sensor } from './sensor.ts';

export type Pressure = 'nominal' | 'fair' | 'serious' | 'critical';
const pressureStates: ReadonlySet<string> = new Set<Pressure>([
  'nominal',
  'fair',
  'serious',
  'critical',
]);

/** Subset of PressureObserver. */
interface Observer {
  observe(source: 'cpu', options: { readonly sampleInterval: number }): Promise<void>;
  disconnect(): void;
}

export interface PressureHost {
  readonly PressureObserver?: new (
    listen: (records: readonly { readonly state: string }[]) => void,
  ) => Observer;
  readonly document?: Pick<
    Document,
    'visibilityState' | 'hasFocus' | 'addEventListener' | 'removeEventListener'
  >;
  readonly addEventListener?: Window['addEventListener'];
  readonly removeEventListener?: Window['removeEventListener'];
}

/**
 * The browser reports only changes, and only to a visible, focused page. So the last value is stale
 * once focus is lost, and observation restarts when focus returns.
 */
export function pressureSensor(
  changed: () => void,
  host: PressureHost = globalThis as unknown as PressureHost,
): Sensor<Pressure> {
  const { PressureObserver, document } = host;
  if (PressureObserver === undefined) return unsupportedSensor;
  let state: Pressure | null = null;
  let observer: Observer | undefined;
  const setState = (next: Pressure | null) => {
    if (next === state) return;
    state = next;
    changed();
  };
  const begin = () => {
    const created = new PressureObserver((records) => {
      const last = records.at(-1)?.state ?? '';
      // Ignore a value that was in flight when focus was lost.
      if (observer === created && pressureStates.has(last)) setState(last as Pressure);
    });
    observer = created;
    // If a policy or the platform refuses, the pressure is unknown.
    created
      .observe('cpu', { sampleInterval: 1_000 })
      .catch(() => observer === created && setState(null));
  };
  const end = () => {
    observer?.disconnect();
    observer = undefined;
    setState(null);
  };
  const sync = () => {
    const isFocused =
      document === undefined || (document.visibilityState === 'visible' && document.hasFocus());
    if (isFocused && observer === undefined) begin();
    else if (!isFocused && observer !== undefined) end();
  };
  sync();
  document?.addEventListener('visibilitychange', sync);
  host.addEventListener?.('focus', sync);
  host.addEventListener?.('blur', sync);
  return {
    read: () => state,
    stop: () => {
      document?.removeEventListener('visibilitychange', sync);
      host.removeEventListener?.('focus', sync);
      host.removeEventListener?.('blur', sync);
      observer?.disconnect();
      observer = undefined;
    },
  };
}
