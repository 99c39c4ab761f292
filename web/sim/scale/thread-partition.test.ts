// How tabs are assigned to shards, and how shards exchange values.
import { expect, test } from 'vitest';
import { allGather, oneShard, shardsOfTabs, type SimShards } from './thread-partition.ts';

test('tabs are assigned to shards one group at a time, in start order', () => {
  const startMs = [50, 10, 40, 20, 30, 60, 60];
  expect(shardsOfTabs(startMs, 2, 2)).toEqual([0, 0, 1, 0, 1, 0, 1]);
  expect(shardsOfTabs(startMs, 2, 1)).toEqual([0, 0, 0, 0, 0, 0, 0]);
});

test('allGather returns values in shard order, and throws if shards are at different barriers', () => {
  let said: Uint8Array<ArrayBuffer> = new Uint8Array();
  const first: SimShards = { index: 0, count: 2, exchange: (mine) => [(said = mine), said] };
  const second: SimShards = { index: 1, count: 2, exchange: (mine) => [said, mine] };
  expect(allGather(oneShard, 'alone', 'mine')).toEqual(['mine']);
  allGather(first, 'sums', { sum: 1 });
  expect(allGather(second, 'sums', { sum: 2 })).toEqual([{ sum: 1 }, { sum: 2 }]);
  expect(() => allGather(second, 'hashes', '')).toThrow('at "sums"');
});
