import { expect, test } from 'vitest';
import { objectSegmentsMax } from '../../../protocol/limits.ts';
import { nextPageBytes } from './page-size.ts';

/** `runs`: so many items of so many bytes each. */
function countPages(...runs: [items: number, bytes: number][]): number {
  const sizes = runs.flatMap(([items, bytes]) => Array.from({ length: items }, () => bytes));
  const done = { pages: 0, items: 0, bytes: 0 };
  for (; done.items < sizes.length; done.pages++) {
    const end = done.bytes + nextPageBytes(done, sizes.length - done.items);
    do done.bytes += sizes[done.items++]!;
    while (done.bytes + (sizes[done.items] ?? Infinity) <= end);
  }
  return done.pages;
}

test('a file of 100 kB has a page of its own, and small values share one', () => {
  expect(countPages([2_000, 100_000])).toBe(2_000);
  expect(countPages([10_000, 10])).toBe(1);
});

test('4 GiB fit in one object, whatever the order of small and large items', () => {
  expect(countPages([42_000, 100_000])).toBeLessThanOrEqual(objectSegmentsMax);
  expect(countPages([200_000, 2_000], [3_700, 2 ** 20])).toBeLessThanOrEqual(objectSegmentsMax);
  expect(countPages([3_700, 2 ** 20], [200_000, 2_000])).toBeLessThanOrEqual(objectSegmentsMax);
});
