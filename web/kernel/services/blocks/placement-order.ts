// Ranks members as holders of a new slot, and as sources of a read.
import type { IdentityId, PeerId } from '../../../lib/ids.ts';
import { orderByRendezvous } from '../../../lib/distributed/rendezvous-hashing.ts';
import { storesForOthers, type Member } from '../../../protocol/contracts/membership.ts';

/** The leader tab of a store. */
export type StoreMember = Member & { readonly store: NonNullable<Member['store']> };

export const hasStore = (member: Member): member is StoreMember => member.store !== null;

/**
 * Candidate holders, best first: the owner's store, then consenting stores in rendezvous order for
 * `key`, weighted by free space. One store for each identity, and none of `without`.
 */
export function placementOrder(
  key: string,
  members: readonly Member[],
  without: ReadonlySet<IdentityId>,
  owner?: IdentityId,
): StoreMember[] {
  const eligible = members
    .filter(hasStore)
    .filter(
      (member) =>
        member.status === 'alive' &&
        !without.has(member.identity) &&
        (storesForOthers(member) || member.identity === owner),
    );
  const freeMiB = ({ offer }: StoreMember) =>
    offer === null
      ? 1
      : Math.max(
          1,
          offer.storage.allowedMiB - offer.storage.usedMiB + (offer.storage.evictableMiB ?? 0),
        );
  const ordered = orderByRendezvous(key, eligible, ({ store }) => store, freeMiB);
  const seen = new Set<IdentityId>();
  return [...ordered.filter(({ identity }) => identity === owner), ...ordered].filter(
    ({ identity }) => !seen.has(identity) && seen.add(identity),
  );
}

/** The assumed round trip to a member without a direct link. */
const relayedMs = 500;

/**
 * Whom to read from, best first: honest so far, alive, least busy with our requests, directly linked,
 * and then nearest, or first by `rankOf`.
 */
export function readOrder(
  members: readonly Member[],
  loadOf: (peer: PeerId) => number,
  forged: ReadonlySet<IdentityId>,
  rankOf?: (peer: PeerId) => number,
): Member[] {
  const cost = (member: Member) => [
    forged.has(member.identity) ? 1 : 0,
    member.status === 'alive' ? 0 : 1,
    loadOf(member.peer),
    member.rttMs === null ? relayedMs : (rankOf?.(member.peer) ?? member.rttMs),
  ];
  return members
    .map((member) => ({ member, cost: cost(member) }))
    .toSorted((a, b) => {
      const at = a.cost.findIndex((value, i) => value !== b.cost[i]);
      return at < 0 ? (a.member.peer < b.member.peer ? -1 : 1) : a.cost[at]! - b.cost[at]!;
    })
    .map(({ member }) => member);
}
