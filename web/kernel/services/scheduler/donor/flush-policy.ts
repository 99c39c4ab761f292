// Decides when a run commits the items that it has finished so far. Parts are sized for seconds, so
// this concerns only those that take much longer than planned. Pure.
import type { PeerId } from '../../../../lib/ids.ts';
import type { JobLoad } from '../load/group-load.ts';
import { meanItemMs, type PartTiming } from '../load/item-times.ts';

const flushEveryMs = 30_000;
/**
 * A run that is this many times slower than expected commits more often. Results are all that
 * stewards and the anomaly detector learn a donor's speed from, and the detector needs three of
 * them.
 */
const slowFactor = 3;
const slowFlushEveryMs = 4_000;

/**
 * Whether a run should commit now. `unflushed` has the items that `donor` has finished since the
 * run's last commit, and their time.
 */
export function isFlushDue(unflushed: PartTiming, donor: PeerId, times: JobLoad['times']): boolean {
  if (unflushed.tookMs < slowFlushEveryMs) return false;
  // The median is used, because the slow run's own results are among the recent ones.
  const recentMs = times.recent.map((part) => meanItemMs([part])).toSorted((a, b) => a - b);
  const expectedMs = Math.min(
    recentMs[recentMs.length >> 1] ?? Infinity,
    times.measuredMs(donor) ?? Infinity,
  );
  return unflushed.tookMs >= Math.min(flushEveryMs, slowFactor * unflushed.items * expectedMs);
}
