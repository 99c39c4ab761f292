// Decides which groups of a network are neighbours. The groups lie on two rings, one ordered by the
// first half of their ids and one by the second half; the two orders are as good as random to each
// other. A group's neighbours are the next and the previous group on both rings. So a group has at
// most four neighbours, the relation is mutual, each ring alone connects all groups, and a group
// that comes or goes changes the neighbours of at most four others. Two random cycles make an
// expander, so the farthest group is O(log groups) away (Law and Siu 2003, "Distributed
// construction of random expanders").
import type { GroupId, PeerId } from '../ids.ts';
import { rankByRendezvous } from './rendezvous-hashing.ts';

const idHalf = 16;
const swapHalves = (group: string) => group.slice(idHalf) + group.slice(0, idHalf);

export class GroupRings {
  /** Both sorted. The second ring holds ids with their halves swapped. */
  readonly #rings: readonly [string[], string[]] = [[], []];

  get size(): number {
    return this.#rings[0].length;
  }

  /** Does nothing if the group is already there; `remove` does nothing if it is not. */
  add(group: GroupId): void {
    for (const [ring, key] of this.#ringKeys(group)) {
      const at = lowerBound(ring, key);
      if (ring[at] !== key) ring.splice(at, 0, key);
    }
  }

  remove(group: GroupId): void {
    for (const [ring, key] of this.#ringKeys(group)) {
      const at = lowerBound(ring, key);
      if (ring[at] === key) ring.splice(at, 1);
    }
  }

  /**
   * At most four groups, without duplicates and without `group` itself; none if `group` is not on
   * the rings.
   */
  neighboursOf(group: GroupId): GroupId[] {
    const found = new Set<GroupId>();
    for (const [ring, key, idOf] of this.#ringKeys(group)) {
      const at = lowerBound(ring, key);
      if (ring[at] !== key) return [];
      for (const step of [1, ring.length - 1]) found.add(idOf(ring[(at + step) % ring.length]!));
    }
    found.delete(group);
    return [...found];
  }

  #ringKeys(group: GroupId) {
    const [first, second] = this.#rings;
    return [
      [first, group, (key: string) => key as GroupId],
      [second, swapHalves(group), (key: string) => swapHalves(key) as GroupId],
    ] as const;
  }
}

/** The index of `key` in a sorted list, or where it would be inserted. */
function lowerBound(sorted: readonly string[], key: string): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * The order in which members of either group should keep links to the other group. Everyone who
 * knows the same members gets the same order.
 */
export function bridgeOrder(a: GroupId, b: GroupId, members: readonly PeerId[]): PeerId[] {
  return rankByRendezvous(a < b ? `bridge ${a} ${b}` : `bridge ${b} ${a}`, members);
}
