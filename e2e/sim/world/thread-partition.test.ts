// How tabs are assigned to threads, and how threads exchange values.
import { expect, test } from 'vitest';
import { allGather, oneThread, threadsOfTabs, type SimThreads } from './thread-partition.ts';

test('tabs are assigned to threads one group at a time, in start order', () => {
  const startMs = [50, 10, 40, 20, 30, 60, 60];
  expect(threadsOfTabs(startMs, 2, 2)).toEqual([0, 0, 1, 0, 1, 0, 1]);
  expect(threadsOfTabs(startMs, 2, 1)).toEqual([0, 0, 0, 0, 0, 0, 0]);
});

test('allGather returns values in thread order, and throws if threads are at different barriers', () => {
  let said: Uint8Array<ArrayBuffer> = new Uint8Array();
  const first: SimThreads = { index: 0, count: 2, exchange: (mine) => [(said = mine), said] };
  const second: SimThreads = { index: 1, count: 2, exchange: (mine) => [said, mine] };
  expect(allGather(oneThread, 'alone', 'mine')).toEqual(['mine']);
  allGather(first, 'sums', { sum: 1 });
  expect(allGather(second, 'sums', { sum: 2 })).toEqual([{ sum: 1 }, { sum: 2 }]);
  expect(() => allGather(second, 'hashes', '')).toThrow('at "sums"');
});
