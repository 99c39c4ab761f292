// Times on the submitter's axis, from authors whose clocks differ. Pure.
import { groupBy } from '../../lib/collections/group-by.ts';
import type { ComputedPart } from '../../protocol/contracts/ledger.ts';

/** In wall-clock milliseconds. */
export interface Interval {
  readonly start: number;
  readonly end: number;
}

export const extentOf = (intervals: readonly Interval[]): Interval => ({
  start: intervals.reduce((min, { start }) => Math.min(min, start), Infinity),
  end: intervals.reduce((max, { end }) => Math.max(max, end), -Infinity),
});

export const clampTo = ({ start, end }: Interval, at: number): number =>
  Math.max(start, Math.min(end, at));

/** Shifts each author's intervals together, by the smallest offset that puts them within `bounds`. */
export function aligned<T extends Interval & { readonly by: string }>(
  intervals: readonly T[],
  bounds: Interval,
): T[] {
  return [...groupBy(intervals, ({ by }) => by).values()].flatMap((own) => {
    const { start, end } = extentOf(own);
    const shift = Math.min(Math.max(0, bounds.start - start), bounds.end - end);
    return own.map((interval) => ({
      ...interval,
      start: clampTo(bounds, interval.start + shift),
      end: clampTo(bounds, interval.end + shift),
    }));
  });
}

type Dated = Pick<ComputedPart, 'by' | 'at' | 'tookMs'>;

export const alignedParts = <T extends Dated>(parts: readonly T[], bounds: Interval): T[] =>
  aligned(
    parts.map((part) => ({ by: part.by, start: part.at - part.tookMs, end: part.at, part })),
    bounds,
  ).map(({ part, start, end }) => ({ ...part, at: end, tookMs: end - start }));
