// Set operations on lists of half-open ranges. Lists are ascending and disjoint unless stated
// otherwise.
import type { Span } from './range-map.ts';
import { uncovered } from './uncovered-ranges.ts';

export type RangeList = [first: number, end: number][];

export const countItems = (ranges: readonly Span[]): number =>
  ranges.reduce((sum, [first, end]) => sum + end - first, 0);

/** The smallest range that contains a non-empty list. */
export const hull = (ranges: readonly Span[]): [number, number] => [
  ranges[0]![0],
  ranges.at(-1)![1],
];

export const isAscending = (ranges: readonly Span[]): boolean =>
  ranges.every(([first], i) => i === 0 || first >= ranges[i - 1]![1]);

export const overlap = (a: Span, b: Span): boolean => a[0] < b[1] && b[0] < a[1];

/** Accepts ranges in any order, and merges those that overlap or touch. */
export function union(ranges: readonly Span[]): RangeList {
  const merged: RangeList = [];
  for (const [first, end] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = merged.at(-1);
    if (last !== undefined && first <= last[1]) last[1] = Math.max(last[1], end);
    else merged.push([first, end]);
  }
  return merged;
}

/** `removed` may be in any order. */
export function subtract(ranges: readonly Span[], removed: readonly Span[]): RangeList {
  const spans = ranges.map((range) => ({ range }));
  return uncovered(spans, removed).map(({ range }) => [...range]);
}

/** `others` may be in any order. */
export const intersect = (ranges: readonly Span[], others: readonly Span[]): RangeList =>
  subtract(ranges, subtract(ranges, others));

export function takeFirst(ranges: readonly Span[], items: number): RangeList {
  const taken: RangeList = [];
  let missing = items;
  for (const [first, end] of ranges) {
    if (missing <= 0) break;
    taken.push([first, Math.min(end, first + missing)]);
    missing -= end - first;
  }
  return taken;
}

export const takeLast = (ranges: readonly Span[], items: number): RangeList =>
  subtract(ranges, takeFirst(ranges, countItems(ranges) - items));
