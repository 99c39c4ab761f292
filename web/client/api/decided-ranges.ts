// Range arithmetic over a job's decided (committed or failed) items.
import type { Span } from './types.ts';
import { takeFirst } from '../../lib/collections/range-list.ts';

type Range = Span['range'];

export const decidedRanges = (spans: readonly Span[]): Range[] =>
  spans
    .filter(({ state }) => state === 'committed' || state === 'failed')
    .map(({ range }) => range);

/** The decided items as a list: row r is item `itemAt(r)`. */
export interface DecidedRows {
  readonly count: number;
  itemAt(row: number): number;
}

export function decidedRows(ranges: readonly Range[]): DecidedRows {
  const ends: number[] = [];
  let count = 0;
  for (const [first, end] of ranges) ends.push((count += end - first));
  return {
    count,
    itemAt: (row) => {
      let [low, high] = [0, ends.length - 1];
      while (low < high) {
        const middle = (low + high) >> 1;
        if (ends[middle]! > row) high = middle;
        else low = middle + 1;
      }
      const [first, end] = ranges[low] ?? [0, 0];
      return Math.min(end - 1, first + row - (low === 0 ? 0 : ends[low - 1]!));
    },
  };
}

/** The first `size` failed items, in order. */
export function failedRanges(spans: readonly Span[], size: number): Range[] {
  return takeFirst(decidedRanges(spans.filter(({ state }) => state === 'failed')), size);
}
