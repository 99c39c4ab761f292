// Plans what a job's steward appends (rules 7 and 8): items that are undecided and that no live
// record covers. Pure.
//
// Submitting, recovering lost work and retrying failed items are thus one mechanism. Parts are
// appended incrementally, because only the first items reveal how long an item takes.
import { uncovered } from '../../../../lib/collections/uncovered-ranges.ts';
import type { InputBatch } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { timingsMax, type PartTiming } from '../load/item-times.ts';
import type { GroupLoad, JobLoad } from '../load/group-load.ts';
import { countSpanItems, type RoundSpan } from '../spans.ts';
import { nextPartSize, batchEnd } from './part-sizing.ts';

export interface AppendPlanInputs
  extends Pick<GroupLoad, 'workers' | 'rttMs'>, Pick<JobLoad, 'undecided' | 'partItemsMin'> {
  /** The batches that hold the undecided items, in ascending order. */
  readonly batches: readonly InputBatch[];
  /** The ranges of all records that are not lost, in any order. */
  readonly queued: readonly Range[];
  /** How many of those are unclaimed. */
  readonly waiting: number;
  readonly recent: readonly PartTiming[];
  /** The size of a part while nothing is measured. Default 1. */
  readonly unmeasuredItems?: number;
  /** Default `partTargetMs`. */
  readonly partMs?: number;
}

export interface PlannedPart extends RoundSpan {
  readonly hasFailed: boolean;
}

/**
 * Items that have failed go into small parts, so that others need not wait for them, or be run
 * again with them.
 */
const retryItems = 8;
const rangesPerAppendMax = 1_024;

const partsAheadMin = 8;
/**
 * How many parts should be waiting, so that no core idles between two checks of the steward. Until
 * `timingsMax` parts have been measured, their size is still a guess, so a single worker gets
 * fewer: early parts are short, and later ones are not.
 */
export const partsAhead = (workers: number, measured: number) =>
  Math.min(
    rangesPerAppendMax,
    Math.max(measured < timingsMax ? 1 : partsAheadMin, 4 * Math.max(1, workers)),
  );

/**
 * Appends nothing while at least half of the target number of parts is waiting, so that appends
 * come in batches.
 */
export function planAppends(inputs: AppendPlanInputs): PlannedPart[] {
  const { batches, waiting, workers, rttMs, recent, partMs, partItemsMin } = inputs;
  const { unmeasuredItems = 1 } = inputs;
  const ahead = partsAhead(workers, recent.length);
  if (2 * waiting >= ahead) return [];
  const open = uncovered(inputs.undecided, inputs.queued);
  let remaining = countSpanItems(open);
  const parts: PlannedPart[] = [];
  for (const { range, round, failedBy, votes } of open) {
    let first = range[0];
    while (first < range[1] && waiting + parts.length < ahead) {
      const timed = nextPartSize(recent, remaining, workers, rttMs, partMs);
      const sized = recent.length === 0 ? unmeasuredItems : Math.max(timed, partItemsMin);
      const items = failedBy.length > 0 ? Math.min(sized, retryItems) : sized;
      const end =
        votes === undefined
          ? Math.min(range[1], first + items, Math.max(first + 1, batchEnd(batches, first)))
          : range[1];
      parts.push({ range: [first, end], round, hasFailed: failedBy.length > 0 });
      remaining -= end - first;
      first = end;
    }
  }
  return parts;
}
