// Limits a group that seems to answer without computing. A donor limits itself only beside others
// of its own group. Pure.
import { countItems } from '../../../lib/collections/range-list.ts';
import {
  headStartItems,
  isImplausiblyFast,
  speedLimitMsMax,
} from '../../../protocol/jobs/implausible-speed.ts';
import { heartbeatTimeoutMs } from '../../../protocol/limits.ts';
import type { GroupState } from './lease-monitor.ts';
import { shardLatencyMs, shardMsMax, type GroupLeases } from './planner.ts';

/**
 * Whether the group computes the job, or may be about to. An open job does not wait long for that:
 * each of its rounds would, while the group downloads a runtime.
 */
export function isComputing({ leases }: GroupLeases, isOpen: boolean): boolean {
  const startMsMax = isOpen ? 4 * shardLatencyMs : heartbeatTimeoutMs;
  return leases.some(
    ({ pending, unstarted, stalledMs }) =>
      stalledMs < (countItems(unstarted) < countItems(pending) ? speedLimitMsMax : startMsMax),
  );
}

/**
 * How many more items the group may lease. An implausibly fast one gets its share, and then a few
 * now and then, in case it has merely had quick items.
 */
export function itemsAllowed(
  own: GroupState,
  others: readonly GroupState[],
  job: { readonly items: number; readonly itemMsMax: number },
  now: number,
): number {
  const [, ...othersMs] = [own, ...others].flatMap(({ donors, itemMs }) =>
    Array.from({ length: donors }, () => itemMs),
  );
  if (!isImplausiblyFast(own.itemMs, othersMs, job.itemMsMax)) return Infinity;
  const allWorkers = others.reduce((sum, { workers }) => sum + workers, own.workers);
  const share = Math.max(headStartItems, Math.ceil((job.items * own.workers) / allWorkers));
  const probe = now - own.leasedAt >= shardMsMax ? own.workers : 0;
  return Math.max(share - own.leasedItems, probe);
}
