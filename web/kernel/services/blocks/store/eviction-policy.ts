// Decides which local slots may be evicted because other stores hold enough of the object.
import type { ObjectId, StoreId } from '../../../../lib/ids.ts';
import { rendezvousRank } from '../../../../lib/distributed/rendezvous-hashing.ts';
import type { EvictionPolicy } from './eviction-order.ts';
import { distinctHoldersOf } from '../holdings/object-health.ts';
import { smallCopiesFor } from '../coding/redundancy-policy.ts';
import type { Holding, Slot } from '../holdings/slot-types.ts';

/**
 * Another coding supersedes a slot once it has this many slices more than its k, so that even two
 * simultaneous losses do no harm.
 */
const marginMin = 2;

export function createEvictionPolicy(
  holdingsOf: (object: ObjectId) => readonly Holding[],
  ownStore: StoreId | null,
): EvictionPolicy {
  const others = (object: ObjectId) =>
    holdingsOf(object).filter(({ store, status }) => store !== ownStore && status === 'alive');
  return {
    readable: (object) => {
      const holdings = others(object);
      return [...new Set(holdings.map(({ k }) => k))].some(
        (k) => distinctHoldersOf(holdings, k) >= k,
      );
    },
    isSurplus: (slot) => ownStore !== null && isSurplusSlot(slot, others(slot.object), ownStore),
  };
}

/**
 * Whether a local slot is surplus: another coding has superseded it, or higher-ranked stores hold
 * it. All stores rank alike, so of two with the same slot only one drops it, without coordination.
 * `others` are the online holders. Pure.
 */
export function isSurplusSlot(
  { object, k, index }: Slot,
  others: readonly Holding[],
  ownStore: StoreId,
): boolean {
  const superseded = [...new Set(others.map((holding) => holding.k))].some(
    (other) => other !== k && distinctHoldersOf(others, other) >= other + marginMin,
  );
  if (superseded) return true;
  const same = others.filter((holding) => holding.k === k && holding.index === index);
  const before = rendezvousRank(object, ownStore, [...new Set(same.map(({ store }) => store))]);
  return before >= (k === 1 ? smallCopiesFor(Infinity) : 1);
}
