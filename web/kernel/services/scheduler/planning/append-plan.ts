// Plans what a job's steward appends (rules 7 and 8): items that are undecided and that no live
// record covers. Pure.
//
// Submitting, recovering lost work and retrying failed items are thus one mechanism. Parts are
// appended incrementally, because only the first items reveal how long an item takes.
import type { EventId, IdentityId } from '../../../lib/ids.ts';
import type { PartVotes } from '../../../protocol/jobs/votes.ts';
import type { InputBatch } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { uncovered } from '../../../lib/collections/uncovered-ranges.ts';
import { nextPartSize, timingsMax, batchEnd, type PartTiming } from './part-sizing.ts';
import { partTargetMs } from '../../../limits.ts';

export interface UndecidedRange {
  readonly range: Range;
  readonly round: number;
  readonly failedBy: readonly IdentityId[];
  /**
   * Set if a donor has voted on exactly these items, so others must compute them together as well
   * (rule 14).
   */
  readonly votes?: PartVotes | undefined;
  readonly shard?: EventId | undefined;
}

export interface AppendPlanInputs {
  /** The batches that hold the undecided items, in ascending order. */
  readonly batches: readonly InputBatch[];
  /** In ascending order. */
  readonly undecided: readonly UndecidedRange[];
  /** The ranges of all records that are not lost, in any order. */
  readonly queued: readonly Range[];
  /** How many of those are unclaimed. */
  readonly waiting: number;
  /** How many workers all members together may run. */
  readonly workers: number;
  /** The round trip between members. */
  readonly rttMs: number;
  readonly recent: readonly PartTiming[];
  /** Default `partTargetMs`. */
  readonly partMs?: number;
  /** Smaller parts would fill the ledger before the job ends. */
  readonly partItemsMin?: number;
}

/** One call of the queue's append, which has one round. */
export interface PlannedAppend {
  readonly round: number;
  readonly ranges: Range[];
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
 * An unfinished part gets this long, plus twice the expected time of four items or of the largest
 * part that a steward makes.
 */
const overdueBaseMs = 60_000;
const overdueItems = 4;
const overdueParts = 3;

/**
 * How long a record may stay undecided, while there are workers, before it no longer counts as
 * queued (rule 7). Its holders and its owner might respond and renew for ever without making
 * progress. Appending the items again costs work, but never results.
 */
export function overdueAfterMs(
  items: number,
  itemMsMax: number,
  recent: readonly PartTiming[],
  partItemsMin = 1,
): number {
  const measured = recent.filter((one) => one.items > 0).map((one) => one.tookMs / one.items);
  const itemMs = measured.length === 0 ? itemMsMax : Math.min(itemMsMax, Math.max(...measured));
  return (
    overdueBaseMs +
    2 *
      Math.min(
        items * itemMs,
        Math.max(overdueItems * partItemsMin * itemMs, overdueParts * partTargetMs),
      )
  );
}

/** Whether a record's part was split (rule 14). The resulting ranges need their own records. */
export const wasSplit = ([first, end]: Range, undecided: readonly UndecidedRange[]): boolean =>
  undecided.some(
    ({ range, votes }) =>
      votes?.split && first <= range[0] && range[1] <= end && range[1] - range[0] < end - first,
  );

/**
 * Appends nothing while at least half of the target number of parts is waiting, so that appends
 * come in batches.
 */
export function planAppends(inputs: AppendPlanInputs): PlannedAppend[] {
  const ahead = partsAhead(inputs.workers, inputs.recent.length);
  if (2 * inputs.waiting >= ahead) return [];
  const open = uncovered(inputs.undecided, inputs.queued);
  let remaining = open.reduce((sum, { range: [first, end] }) => sum + end - first, 0);
  let appended = 0;
  const byRound = new Map<number, Range[]>();
  for (const { range, round, failedBy, votes } of open) {
    let first = range[0];
    while (first < range[1] && inputs.waiting + appended < ahead) {
      const timed = nextPartSize(
        inputs.recent,
        remaining,
        inputs.workers,
        inputs.rttMs,
        inputs.partMs,
      );
      const sized = inputs.recent.length === 0 ? timed : Math.max(timed, inputs.partItemsMin ?? 1);
      const items = failedBy.length > 0 ? Math.min(sized, retryItems) : sized;
      const end =
        votes === undefined
          ? Math.min(range[1], first + items, Math.max(first + 1, batchEnd(inputs.batches, first)))
          : range[1];
      let ranges = byRound.get(round);
      if (ranges === undefined) byRound.set(round, (ranges = []));
      ranges.push([first, end]);
      appended++;
      remaining -= end - first;
      first = end;
    }
  }
  return [...byRound].map(([round, ranges]) => ({ round, ranges }));
}
