import { expect, it } from 'vitest';
import { evictOldest } from './evict-oldest.ts';

it('evicts the oldest entries, and only the excess', () => {
  const kept = new Set([1, 2, 3, 4]);
  evictOldest(kept, 4);
  expect([...kept]).toEqual([1, 2, 3, 4]);
  evictOldest(kept, 2);
  expect([...kept]).toEqual([3, 4]);
  const map = new Map([['a', 1]]).set('b', 2).set('a', 3);
  evictOldest(map, 1);
  expect([...map.keys()]).toEqual(['b']);
});
