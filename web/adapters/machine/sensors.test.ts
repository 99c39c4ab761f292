// Tests the machine sensors against fake browser APIs. e2e/specs/donors/politeness.spec.ts covers
// the real ones.
import { describe, expect, test, vi } from 'vitest';
import { calibrateProbe, probe, Prober } from '../../../worker/timing/contention-probe.ts';
import { batterySensor } from './battery-sensor.ts';
import { connectionSensor } from './connection-sensor.ts';
import { frozenSensor, heapShare } from './page-sensors.ts';
import { idleSensor } from './idle-sensor.ts';
import { pressureSensor } from './pressure-sensor.ts';
import { createScout } from './cpu-scout.ts';

const made = <T extends object>(fields: T) => Object.assign(new EventTarget(), fields);

test('sensors read null in a browser without their APIs', () => {
  for (const sensor of [
    batterySensor(vi.fn<() => void>(), {}),
    connectionSensor(vi.fn<() => void>(), {}),
    pressureSensor(vi.fn<() => void>(), {}),
    idleSensor(vi.fn<() => void>(), {}),
  ]) {
    expect(sensor.read()).toBeNull();
    sensor.stop();
  }
  expect(heapShare({})).toBeNull();
});

describe('the battery sensor', () => {
  test('reports the first value and every change until it is stopped', async () => {
    const battery = made({ charging: true, level: 1 });
    const changed = vi.fn<() => void>();
    const sensor = batterySensor(changed, { getBattery: () => Promise.resolve(battery) });
    expect(sensor.read()).toBeNull();
    await vi.waitFor(() => expect(sensor.read()).toEqual({ charging: true, level: 1 }));
    battery.charging = false;
    battery.dispatchEvent(new Event('chargingchange'));
    expect(sensor.read()).toEqual({ charging: false, level: 1 });
    expect(changed).toHaveBeenCalledTimes(2);
    sensor.stop();
    battery.dispatchEvent(new Event('levelchange'));
    expect(changed).toHaveBeenCalledTimes(2);
  });

  test('treats a refusal as no battery', async () => {
    const sensor = batterySensor(vi.fn<() => void>(), {
      getBattery: () => Promise.reject(new Error('not allowed')),
    });
    await Promise.resolve();
    expect(sensor.read()).toBeNull();
  });
});

test('a connection is metered if it saves data or is cellular', () => {
  const connection: EventTarget & { saveData?: boolean; type?: string } = made({ saveData: false });
  const changed = vi.fn<() => void>();
  const sensor = connectionSensor(changed, { connection });
  expect(sensor.read()).toBe(false);
  connection.saveData = true;
  connection.dispatchEvent(new Event('change'));
  expect([sensor.read(), changed.mock.calls.length]).toEqual([true, 1]);
  Object.assign(connection, { saveData: false, type: 'cellular' });
  expect(sensor.read()).toBe(true);
});

describe('the pressure sensor', () => {
  const setUp = (refused = false) => {
    const observers: {
      listen: (records: readonly { readonly state: string }[]) => void;
      on: boolean;
    }[] = [];
    let focused = true;
    const document = made({
      visibilityState: 'visible' as DocumentVisibilityState,
      hasFocus: () => focused,
    });
    const PressureObserver = class {
      on = false;
      constructor(readonly listen: (typeof observers)[number]['listen']) {
        observers.push(this);
      }
      observe = () => {
        this.on = true;
        return refused ? Promise.reject(new Error('NotAllowedError')) : Promise.resolve();
      };
      disconnect = () => {
        this.on = false;
      };
    };
    const changed = vi.fn<() => void>();
    const window = made({ PressureObserver, document });
    return {
      sensor: pressureSensor(changed, window),
      say: (state: string) => observers.at(-1)!.listen([{ state }]),
      observing: () => observers.filter(({ on }) => on).length,
      focus: (on: boolean) => {
        focused = on;
        window.dispatchEvent(new Event(on ? 'focus' : 'blur'));
      },
      document,
      changed,
    };
  };

  test('reads the last reported state, and ignores unknown ones', () => {
    const { sensor, say, changed } = setUp();
    say('critical');
    say('critical');
    say('catastrophic');
    expect([sensor.read(), changed.mock.calls.length]).toEqual(['critical', 1]);
  });

  test('reads null in a hidden page', () => {
    const { sensor, say, document } = setUp();
    say('critical');
    document.visibilityState = 'hidden';
    document.dispatchEvent(new Event('visibilitychange'));
    expect(sensor.read()).toBeNull();
  });

  test('reads null without focus, and observes again when focus returns', () => {
    const { sensor, say, focus, observing, changed } = setUp();
    say('critical');
    focus(false);
    say('critical');
    expect([sensor.read(), observing(), changed.mock.calls.length]).toEqual([null, 0, 2]);
    focus(true);
    // A new observer reports the state even if it is unchanged.
    say('critical');
    expect([sensor.read(), observing()]).toEqual(['critical', 1]);
    sensor.stop();
    focus(false);
    focus(true);
    expect(observing()).toBe(0);
  });

  test('tolerates a refusal', async () => {
    const { sensor } = setUp(true);
    await Promise.resolve();
    expect(sensor.read()).toBeNull();
  });
});

describe('the idle sensor', () => {
  const setUp = (state: string) => {
    const permission = made({ state });
    const detectors: (EventTarget & { userState: string; screenState: string })[] = [];
    class IdleDetector extends EventTarget {
      userState = 'active' as 'active' | 'idle';
      screenState = 'unlocked' as 'locked' | 'unlocked';
      constructor() {
        super();
        detectors.push(this);
      }
      start = () => Promise.resolve();
    }
    const sensor = idleSensor(vi.fn<() => void>(), {
      IdleDetector,
      navigator: { permissions: { query: () => Promise.resolve(permission) } },
    });
    return { permission, detectors, sensor };
  };

  test('watches if permission is granted, and counts a locked screen as away', async () => {
    const { detectors, sensor } = setUp('granted');
    await vi.waitFor(() => expect(sensor.read()).toBe('active'));
    Object.assign(detectors[0]!, { screenState: 'locked' });
    detectors[0]!.dispatchEvent(new Event('change'));
    expect(sensor.read()).toBe('away');
  });

  test('never prompts, and follows later grants and revocations', async () => {
    const { permission, detectors, sensor } = setUp('prompt');
    await Promise.resolve();
    expect([sensor.read(), detectors.length]).toEqual([null, 0]);
    permission.state = 'granted';
    permission.dispatchEvent(new Event('change'));
    await vi.waitFor(() => expect(sensor.read()).toBe('active'));
    permission.state = 'denied';
    permission.dispatchEvent(new Event('change'));
    expect(sensor.read()).toBeNull();
  });
});

test('the frozen sensor follows freeze and resume events', () => {
  const page = new EventTarget();
  const changed = vi.fn<() => void>();
  const sensor = frozenSensor(changed, page);
  page.dispatchEvent(new Event('freeze'));
  expect(sensor.read()).toBe(true);
  page.dispatchEvent(new Event('resume'));
  expect([sensor.read(), changed.mock.calls.length]).toEqual([false, 2]);
});

test('heap usage is a fraction of the limit', () => {
  expect(heapShare({ memory: { usedJSHeapSize: 300, jsHeapSizeLimit: 400 } })).toBe(0.75);
});

describe('the scout', () => {
  const reading = { ranMs: 20, lostMs: 0, gaps: 0 };
  test('gives concurrent probes a Worker each, and reuses them', async () => {
    const makeWorker = vi.fn<() => Worker>(() => {
      const worker = {
        onmessage: (_event: object) => undefined,
        postMessage: (ranMs: number) =>
          queueMicrotask(() => worker.onmessage({ data: { ...reading, ranMs } })),
      };
      return worker as unknown as Worker;
    });
    const scout = createScout(makeWorker);
    expect(await Promise.all([scout(10), scout(30)])).toMatchObject([{ ranMs: 10 }, { ranMs: 30 }]);
    expect(await scout(20)).toEqual(reading);
    expect(makeWorker).toHaveBeenCalledTimes(2);
  });

  test('returns undefined if the Worker cannot be created or fails', async () => {
    const none = createScout(() => {
      throw new Error('refused');
    });
    expect(await none(20)).toBeUndefined();
    const worker = {
      postMessage: vi.fn<(ms: number) => void>(),
      onerror: undefined as unknown,
      terminate: vi.fn<() => void>(),
    };
    const failing = createScout(() => worker as unknown as Worker)(20);
    (worker.onerror as (event: object) => void)({ preventDefault: () => undefined });
    expect(await failing).toBeUndefined();
    expect(worker.terminate).toHaveBeenCalledOnce();
  });
});

describe('a probe', () => {
  /** A clock that advances one step per read, plus the gaps, which are keyed by read number. */
  const clockWith = (stepMs: number, gaps: Readonly<Record<number, number>> = {}) => {
    let [now, reads] = [0, 0];
    return () => (now += stepMs + (gaps[reads++] ?? 0));
  };
  const step = { rounds: 1, gapMsMin: 1.5 };

  test('loses no time if it is not interrupted, however slow the processor is', () => {
    for (const stepMs of [0.05, 0.1, 0.4, 1.2])
      expect(probe(clockWith(stepMs), step, 2, 100)).toMatchObject({ lostMs: 0, gaps: 0 });
  });

  test('does not mistake the ticks of a coarse clock for gaps', () => {
    // Firefox, and Firefox that resists fingerprinting.
    for (const [tickMs, least] of [
      [1, 1.5],
      [1_000 / 60, 25],
    ] as const) {
      let now = 0;
      const clock = () => Math.floor((now += 0.1) / tickMs) * tickMs;
      const { gapMsMin } = calibrateProbe(clock);
      expect(gapMsMin).toBeCloseTo(least);
      expect(probe(clock, { rounds: 1, gapMsMin }, 30, 240)).toMatchObject({ lostMs: 0, gaps: 0 });
    }
  });

  test('counts lost time, and still computes for its full duration', () => {
    const seen = probe(clockWith(0.1, { 3: 3, 9: 4 }), step, 2, 100);
    expect(seen.gaps).toBe(2);
    expect(seen.lostMs).toBeCloseTo(7);
    expect(seen.ranMs).toBeCloseTo(9.1, 0);
  });

  test('ends even if the clock stands still', () => {
    expect(probe(() => 5, step, 2, 100)).toEqual({ ranMs: 0, lostMs: 0, gaps: 0 });
    expect(calibrateProbe(() => 5)).toMatchObject({ gapMsMin: 1.5 });
  });

  test('ignores a system sleep, and ends after a maximum elapsed time', () => {
    expect(probe(clockWith(0.1, { 5: 60_000 }), step, 2, 100)).toMatchObject({
      lostMs: 0,
      gaps: 0,
    });
    const crowded = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [i, 10]));
    expect(probe(clockWith(0.1, crowded), step, 2, 30).ranMs).toBeLessThan(45);
  });

  test('runs ten times a second, and briefly more often after contention', () => {
    let now = 0;
    let crowdedUntil = 0;
    const prober = new Prober(() => (now += now < crowdedUntil ? 3 : 0.1), step);
    const readings = (forMs: number) => {
      let count = 0;
      for (const until = now + forMs; now < until; now += 5)
        if (prober.between() !== undefined) count++;
      return count;
    };
    const usual = readings(2_000);
    expect(usual).toBeGreaterThan(12);
    expect(usual).toBeLessThan(22);
    crowdedUntil = now + 500;
    const crowded = readings(500);
    expect(crowded).toBeGreaterThan(2);
    expect(readings(200)).toBeGreaterThan(2);
    expect(readings(2_000)).toBeLessThan(25);
  });
});
