import { withoutSleep } from './lib/async/without-sleep.ts';
import { pacedEvery } from './pace.ts';
import type { Clock } from './platform.ts';
import type { ScopedBus } from './service.ts';

const readEveryMs = 1_000;

/** Times work, which a sleeping machine does not do. A tab with work is never idle. */
export function awakeClock(bus: ScopedBus, clock: Clock): Clock {
  const now = withoutSleep(() => clock.now());
  pacedEvery(bus, readEveryMs, now);
  return { now, wall: () => clock.wall(), after: (ms, run) => clock.after(ms, run) };
}
