import { expect, test } from 'vitest';
import { itemsTooLongHere, withoutItems } from './long-item-filter.ts';

test('defers only items that ran for longer than the machine stays idle', () => {
  const long = [
    { item: 3, times: 3, ranMs: 60_000 },
    { item: 7, times: 4, ranMs: 20_000 },
  ];
  expect(itemsTooLongHere(long, 30)).toEqual([3]);
  expect(itemsTooLongHere(long, 61)).toEqual([]);
  expect(itemsTooLongHere(long, 5)).toEqual([3, 7]);
  // A machine whose idle time is still unknown may be the right one.
  expect(itemsTooLongHere(long, undefined)).toEqual([]);
});

test('removes deferred items from the spans to run', () => {
  const spans = [
    { range: [0, 5] as const, round: 0 },
    { range: [7, 8] as const, round: 1 },
  ];
  expect(withoutItems(spans, [])).toEqual(spans);
  expect(withoutItems(spans, [0, 3, 7])).toEqual([
    { range: [1, 3], round: 0 },
    { range: [4, 5], round: 0 },
  ]);
});
