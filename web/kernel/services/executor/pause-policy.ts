// Decides whether interrupted runs may stay in memory.
import { pausedRunMsMax } from '../../../protocol/limits.ts';
import type { Reason, ResourceState } from '../../../protocol/contracts/resources.ts';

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
