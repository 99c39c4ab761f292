// Decides which JavaScript jobs get safepoint polls. They let a synchronous item pause, but slow its
// loops, so a job loses them once its items have proven short enough to stop between two.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import { pausedItemMsMin } from '../../../protocol/limits.ts';
import type { SandboxJob } from '../../../protocol/sandbox/sandbox-types.ts';

/** A shorter item ends within the deadline for pausing. */
const shortItemMsMax = 50;
/** Higher, because the first item after a change is slow, and would otherwise undo it. */
const regainPollsAboveMs = 200;
/** Changing sides means loading the code again, which a small job would notice. */
const evidenceMsMin = 1_000;
const rememberedJobsMax = 256;

interface ItemTimes {
  count: number;
  totalMs: number;
  longestMs: number;
  isShort: boolean;
}

export class PollPolicy {
  readonly #times = new Map<JobId, ItemTimes>();

  /** An interrupted item counts with the time for which it ran. */
  record(id: JobId, tookMs: Iterable<number>): void {
    const times = this.#times.get(id) ?? { count: 0, totalMs: 0, longestMs: 0, isShort: false };
    for (const ms of tookMs) {
      times.count++;
      times.totalMs += ms;
      times.longestMs = Math.max(times.longestMs, ms);
    }
    times.isShort =
      times.totalMs >= evidenceMsMin &&
      times.longestMs < pausedItemMsMin &&
      times.totalMs / times.count <= (times.isShort ? regainPollsAboveMs : shortItemMsMax);
    evictOldest(this.#times.set(id, times), rememberedJobsMax);
  }

  needsPolls(id: JobId, { runtime, app, isOwn }: SandboxJob): boolean {
    return runtime === 'js' && !app && !isOwn && this.#times.get(id)?.isShort !== true;
  }
}
