// Chooses the holders of a record (rule 2). The appender chooses them once, and the record names
// them for as long as it exists.
import type { IdentityId, StoreId } from '../../../../lib/ids.ts';
import { rankByRendezvous } from '../../../../lib/distributed/rendezvous-hashing.ts';
import { holdersMax } from '../../../../protocol/limits.ts';

/**
 * How many copies a small record gets with up to four stores. With three, one may leave and there
 * is still a majority.
 */
const copies = 3;
/** From this many stores on a record is coded, and two slices restore it. */
const codedFrom = 5;

export interface HolderCandidate {
  readonly store: StoreId;
  readonly identity: IdentityId;
  /** Whether it donates and its store is durable. */
  readonly storesData: boolean;
  readonly durable: boolean;
}

/** More than half of the holders, so that any two majorities have a holder in common. */
export const majorityOf = (holders: number) => Math.floor(holders / 2) + 1;

/** k for this many holders, never more than a majority. */
export const slicesNeeded = (holders: number) => (holders >= codedFrom ? 2 : 1);

/**
 * Chooses stores of distinct identities, in rendezvous order for `key`, donors first. With five or
 * more donors, up to six stores get a coded slice each; with fewer, three get a copy each. Two
 * donors are joined by another durable store if there is one, because a majority of two is both. A
 * lone donor is not, because a visitor may leave at any time. Without donors any durable store will
 * do, and a lone tab without one uses its own.
 */
export function chooseHolders(key: string, candidates: readonly HolderCandidate[]): StoreId[] {
  const distinct = (among: readonly HolderCandidate[], without: readonly HolderCandidate[]) => {
    const seen = new Set(without.map(({ identity }) => identity));
    const byStore = new Map(among.map((candidate) => [candidate.store, candidate]));
    return rankByRendezvous(key, [...byStore.keys()])
      .map((store) => byStore.get(store)!)
      .filter(({ identity }) => !seen.has(identity) && seen.add(identity));
  };
  const keepers = distinct(
    candidates.filter(({ storesData }) => storesData),
    [],
  );
  let chosen = keepers;
  if (keepers.length !== 1 && keepers.length < copies) {
    chosen = [
      ...keepers,
      ...distinct(
        candidates.filter(({ storesData, durable }) => durable && !storesData),
        keepers,
      ),
    ];
  }
  if (chosen.length === 0) chosen = distinct(candidates, []).slice(0, 1);
  return chosen
    .slice(0, keepers.length >= codedFrom ? holdersMax : copies)
    .map(({ store }) => store);
}
