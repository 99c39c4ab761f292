// Measures an object's redundancy: how many identities hold a distinct slice, and how likely it is
// to be unreadable.
import type { Holding } from './slot-types.ts';

/** The assumed probability that a holder is offline. */
export const offlineProbability = 0.3;

/**
 * Under the coding `k`, the largest number of identities that can each be assigned a distinct index
 * that they hold (a maximum matching). Two stores of one identity count once, as do two identities
 * with the same slice. For k = 1 every copy counts.
 */
export function distinctHoldersOf(holdings: readonly Holding[], k: number): number {
  const indexesOf = new Map<string, Set<number>>();
  for (const { identity, k: of, index } of holdings) {
    if (of !== k) continue;
    const indexes = indexesOf.get(identity);
    if (indexes === undefined) indexesOf.set(identity, new Set([index]));
    else indexes.add(index);
  }
  return k === 1 ? indexesOf.size : maximumMatching(indexesOf).size;
}

/**
 * Who gets which index, found by augmenting paths (Kuhn's algorithm); there are at most 16 indexes.
 * The result does not depend on the order of the input.
 */
export function maximumMatching(
  indexesOf: ReadonlyMap<string, ReadonlySet<number>>,
): Map<number, string> {
  const assigned = new Map<number, string>();
  const assign = (identity: string, tried: Set<number>): boolean => {
    for (const index of [...(indexesOf.get(identity) ?? [])].toSorted((a, b) => a - b)) {
      if (tried.has(index)) continue;
      tried.add(index);
      const other = assigned.get(index);
      if (other !== undefined && !assign(other, tried)) continue;
      assigned.set(index, identity);
      return true;
    }
    return false;
  };
  for (const identity of [...indexesOf.keys()].toSorted()) assign(identity, new Set());
  return assigned;
}

export interface ObjectHealth {
  readonly k: number;
  /**
   * Identities with a distinct slice, suspected ones included, under the coding with the most to
   * spare.
   */
  readonly held: number;
  /** Those of them that are not suspected. */
  readonly online: number;
  /** Announced slots of any coding. */
  readonly placed: number;
}

/**
 * Picks the coding with the most slices to spare, the smaller k on a tie, and `k` if nothing is
 * held.
 */
export function objectHealthOf(holdings: readonly Holding[], k: number): ObjectHealth {
  const alive = holdings.filter(({ status }) => status === 'alive');
  let best: ObjectHealth = { k, held: 0, online: 0, placed: holdings.length };
  for (const of of [...new Set(holdings.map((holding) => holding.k))].toSorted((a, b) => a - b)) {
    const held = distinctHoldersOf(holdings, of);
    if (best.held > 0 && held - of <= best.held - best.k) continue;
    best = { ...best, k: of, held, online: distinctHoldersOf(alive, of) };
  }
  return best;
}

/**
 * The probability that fewer than k of `held` holders are online, if each is offline with
 * probability `offlineProbability` (a binomial tail).
 */
export function lossEstimate(held: number, k: number): number {
  if (held < k) return 1;
  let sum = 0;
  let choose = 1;
  for (let here = 0; here < k; here++) {
    sum += choose * (1 - offlineProbability) ** here * offlineProbability ** (held - here);
    choose = (choose * (held - here)) / (here + 1);
  }
  return Math.min(1, sum);
}

/** How many complete copies of an object `identities` hold that have one slice each. */
export const copiesOf = (identities: number, k: number) => Math.floor(identities / k);

type GroupHealth = Readonly<Record<'k' | 'n' | 'held' | 'online' | 'lossEstimate', number>>;

/**
 * Combines the health in this group with that in another that can read the object. Full copies add
 * up; slices do not, because both groups may hold the same ones.
 */
export function combineGroupHealth(here: GroupHealth, there: GroupHealth): GroupHealth {
  if (here.online < here.k) return there;
  const lost = here.lossEstimate * there.lossEstimate;
  if (here.k > 1 || there.k > 1)
    return { ...(here.lossEstimate < there.lossEstimate ? here : there), lossEstimate: lost };
  const held = here.held + there.held;
  return {
    k: 1,
    n: Math.max(there.n, held),
    held,
    online: here.online + there.online,
    lossEstimate: lost,
  };
}
