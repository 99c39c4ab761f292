// Decides whether interrupted runs may stay in memory, and which of them fit there.
import { pausedRunMsMax } from '../../limits.ts';
import type { Reason, ResourceState } from '../../protocol/contracts/resources.ts';

/**
 * The donor has asked to be left alone, or needs the memory. A frozen page runs no timers, so it
 * could neither verify a pause nor end it.
 */
const reasonsToDrop: ReadonlySet<Reason['code']> = new Set(['paused', 'memory-low', 'frozen']);

/** Whether the donor may compute again soon, and can spare the memory until then. */
export const mayPauseRuns = ({
  donating,
  finishing,
  reasons,
  resumesInMs,
}: ResourceState): boolean =>
  donating &&
  !finishing &&
  (resumesInMs ?? 0) < pausedRunMsMax &&
  !reasons.some(({ code }) => reasonsToDrop.has(code));

interface PausedRun {
  readonly memoryMiB: number;
  /** The work that is lost if it is dropped. */
  readonly unsavedMs: number;
}

/** The runs that do not fit in `freeMiB`. Those with the most to lose are kept first. */
export function pausedRunsToDrop<T extends PausedRun>(paused: readonly T[], freeMiB: number): T[] {
  const dropped: T[] = [];
  let leftMiB = freeMiB;
  for (const run of paused.toSorted((a, b) => b.unsavedMs - a.unsavedMs)) {
    if (run.memoryMiB <= leftMiB) leftMiB -= run.memoryMiB;
    else dropped.push(run);
  }
  return dropped;
}
