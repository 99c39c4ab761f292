// Timers on a `PausableClock`, so that a pause makes no timeout expire.
import type { ActivityGate } from './activity-gate.ts';
import type { PausableClock } from './pausable-clock.ts';

/** Starts a timer, and returns a function that cancels it. */
export type StartTimer = (ms: number, callback: () => void) => () => void;

export interface Timers {
  readonly after: StartTimer;
  readonly every: StartTimer;
}

/** `gate` must be closed during a pause. A timer wakes the thread at most once while it is. */
export function pausableTimers(
  start: StartTimer,
  clock: PausableClock,
  gate: ActivityGate,
): Timers {
  const after: StartTimer = (ms, callback) => {
    const dueAt = clock.now() + ms;
    let cancel: (() => void) | undefined;
    const arm = (leftMs: number) => {
      const { pausedMs } = clock;
      const fire = () => {
        if (cancel === undefined) return;
        if (clock.pausedMs === pausedMs) callback();
        else arm(dueAt - clock.now());
      };
      cancel = start(leftMs, () => gate.run(fire));
    };
    arm(ms);
    return () => {
      cancel?.();
      cancel = undefined;
    };
  };
  const every: StartTimer = (ms, callback) => {
    const tick = () => {
      cancel = after(ms, tick);
      callback();
    };
    let cancel = after(ms, tick);
    return () => cancel();
  };
  return { after, every };
}
