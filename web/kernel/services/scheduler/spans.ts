// Spans are ranges of undecided items with their round, in ascending order and without overlaps.
import { uncovered } from '../../../lib/collections/uncovered-ranges.ts';
import type { EventId, IdentityId } from '../../../lib/ids.ts';
import type { PartVotes } from '../../../protocol/jobs/votes.ts';
import type { Range } from '../../../protocol/schemas.ts';

export interface RoundSpan {
  readonly range: Range;
  readonly round: number;
  readonly shard?: EventId | undefined;
  /** Set if a donor has voted on exactly these items, which then stay together (rule 14). */
  readonly votes?: PartVotes | undefined;
}

export interface UndecidedRange extends RoundSpan {
  readonly failedBy: readonly IdentityId[];
}

export const rangesOf = (spans: readonly { readonly range: Range }[]): Range[] =>
  spans.map(({ range }) => range);

/** Whether a record's part was split (rule 14). The resulting ranges need their own records. */
export const wasSplit = ([first, end]: Range, undecided: readonly UndecidedRange[]): boolean =>
  undecided.some(
    ({ range, votes }) =>
      votes?.split && first <= range[0] && range[1] <= end && range[1] - range[0] < end - first,
  );

/**
 * The item at which to end, so that `keep` items of `ranges` (in ascending order, without overlaps)
 * come before it.
 */
export function endAfter(ranges: readonly Range[], keep: number): number {
  let rest = keep;
  for (const [first, end] of ranges) {
    if (rest < end - first) return first + rest;
    rest -= end - first;
  }
  return ranges.at(-1)![1];
}

/** The spans before item `at`; below, the spans from it on. */
export const spansBefore = <T extends RoundSpan>(spans: readonly T[], at: number): T[] =>
  uncovered(spans, [[at, Infinity]]);
export const spansFrom = <T extends RoundSpan>(spans: readonly T[], at: number): T[] =>
  uncovered(spans, [[0, at]]);
export const countSpanItems = (spans: readonly { readonly range: Range }[]) =>
  spans.reduce((sum, { range: [first, end] }) => sum + end - first, 0);

/**
 * Splits the spans into about `count` parts, grouped by round, because one append has one round.
 */
export function splitIntoParts(
  spans: readonly RoundSpan[],
  count: number,
): Map<number, [number, number][]> {
  const size = Math.max(1, Math.ceil(countSpanItems(spans) / count));
  const byRound = new Map<number, [number, number][]>();
  for (const { range, round } of spans) {
    const ranges = byRound.get(round) ?? [];
    byRound.set(round, ranges);
    for (let first = range[0]; first < range[1]; first += size)
      ranges.push([first, Math.min(first + size, range[1])]);
  }
  return byRound;
}
