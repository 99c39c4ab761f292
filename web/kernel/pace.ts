// How services follow and set this tab's pace. While nothing is at stake the tab is idle, and its
// periodic work slows down (rule 15).
import { idleSlowdown } from '../protocol/limits.ts';
import { membershipContract } from '../protocol/contracts/membership.ts';
import type { RequestOf } from '../protocol/contract.ts';
import { Timer } from '../platform/runtime/timer.ts';
import type { Bus, ScopedBus } from '../platform/service.ts';

/** An idle tab's timers are aligned to this, so that they share their wake-ups. */
const idleGridMs = 2_500;

/**
 * Like `scope.every`, but slower while the tab is idle and `maySlow` holds. When the tab wakes, the
 * next call follows within the usual interval. Returns a function to call when `maySlow` changes.
 */
export function pacedEvery(
  bus: ScopedBus,
  ms: number | (() => number),
  run: () => void,
  maySlow = () => true,
): () => void {
  let isIdle = false;
  const timer = new Timer(bus.scope, () => {
    schedule();
    run();
  });
  const schedule = () => {
    const usualMs = typeof ms === 'number' ? ms : ms();
    if (!isIdle || !maySlow()) return timer.startWithin(usualMs);
    const steps = Math.ceil((usualMs * idleSlowdown) / idleGridMs);
    timer.startWithin(steps * idleGridMs - (Math.round(bus.scope.now()) % idleGridMs));
  };
  schedule();
  bus.watch(membershipContract, 'pace', ({ idle }) => {
    isIdle = idle;
    schedule();
  });
  return schedule;
}

/** The tab does not become idle while any kind of work is `pending`. */
export function reportWork(bus: Bus, work: RequestOf<typeof membershipContract.reportWork>): void {
  bus.tell(membershipContract.reportWork, work, bus.self.peer);
}
