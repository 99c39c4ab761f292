import { expect, it } from 'vitest';
import { storeId } from '../../../../lib/ids.ts';
import { copiesMax } from '../../../../protocol/limits.ts';
import { hexNumber, someActor, someIdentity, someObject } from '../../../testing/fake-jobs.ts';
import type { Holding } from '../holdings/slot-types.ts';
import { createEvictionPolicy } from './eviction-policy.ts';

const object = someObject(1);
const held = (n: number, k: number, index: number, status: Holding['status'] = 'alive') => {
  const identity = someIdentity(n);
  return {
    peer: someActor(identity),
    identity,
    store: storeId(hexNumber(n, 32)),
    status,
    k,
    index,
  };
};
const policyAt = ({ store }: Holding, all: Holding[]) => createEvictionPolicy(() => all, store);
const keepers = (all: Holding[]) =>
  all.filter((own) => !policyAt(own, all).isSurplus({ object, k: own.k, index: own.index })).length;

it('counts an object as readable elsewhere only with k slices in other live stores', () => {
  const own = held(0, 2, 0);
  const readable = (last: Holding) => policyAt(own, [own, held(1, 2, 1), last]).readable(object);
  const lasts = [held(2, 2, 2), held(2, 2, 2, 'suspect'), held(2, 2, 1)];
  expect(lasts.map(readable)).toEqual([true, false, false]);
});

it('leaves one holder of each slice and enough plain copies when all stores evict at once', () => {
  expect(keepers([held(0, 2, 0), held(1, 2, 0), held(2, 2, 0), held(3, 2, 1)])).toBe(2);
  expect(keepers(Array.from({ length: copiesMax + 2 }, (_, n) => held(n, 1, 0)))).toBe(copiesMax);
});

it('gives up a coding only when another one can lose two slices', () => {
  const all = [held(9, 1, 0), ...[0, 1, 2, 3].map((n) => held(n, 2, n))];
  expect([keepers(all), keepers(all.slice(0, -1))]).toEqual([4, 4]);
});
