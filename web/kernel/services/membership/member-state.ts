// The state that SWIM holds for each member, and pure functions on it, including the choice of ping
// targets.
import type { IdentityId, PeerId, StoreId } from '../../../lib/ids.ts';
import type { Member, Rumour } from '../../../protocol/contracts/membership.ts';
import type { Offer } from '../../../protocol/donors/offer.ts';
import type { PeerContact } from './swim-events.ts';
import {
  unlinkedEveryRounds,
  recentlyHeardMs,
  missesBeforeBackoff,
  silentEveryRounds,
} from './swim-timing.ts';

export interface MemberState {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  store: StoreId | null;
  incarnation: number;
  status: 'alive' | 'suspect';
  offer: Offer | null;
  /** The member's incarnation when its offer was received; 0 if there is none. */
  offerIncarnation: number;
  /** The incarnation of our own offer that the member has acknowledged. */
  ackedOffer: number;
  /** The digest of the member's view of the group, from its last message. */
  view: number;
  /** Whether the peer has contacted us directly. A peer known only from gossip is not a member. */
  verified: boolean;
  linked: boolean;
  rttMs: number | null;
  readonly addedAt: number;
  heardAt: number;
  suspectAt: number;
  /** Pings missed since its last message. */
  misses: number;
  pinging: boolean;
  /** How often it has replied that it is in another group, since its last message as a member. */
  foreignReplies: number;
  /** When the last ping-req about it was sent. */
  pingReqAt: number;
}

export interface Tombstone {
  readonly identity: IdentityId;
  readonly store: StoreId | null;
  readonly incarnation: number;
  linked: boolean;
  triedAt: number;
}

export const newMemberState = (
  { peer, identity, store }: PeerContact,
  now: number,
): MemberState => ({
  peer,
  identity,
  store,
  incarnation: 0,
  status: 'alive',
  offer: null,
  offerIncarnation: 0,
  ackedOffer: 0,
  view: 0,
  verified: false,
  linked: false,
  rttMs: null,
  addedAt: now,
  heardAt: now,
  suspectAt: now,
  misses: 0,
  pinging: false,
  foreignReplies: 0,
  pingReqAt: -Infinity,
});

const memberOf = ({
  peer,
  identity,
  store,
  status,
  linked,
  rttMs,
  offer,
}: MemberState): Member => ({
  peer,
  identity,
  store,
  status,
  rttMs: linked ? rttMs : null,
  offer,
});

/** This tab first, then by peer id. */
export function membersOf(
  { peer, identity, store }: PeerContact,
  offer: Offer | null,
  members: Iterable<MemberState>,
): Member[] {
  const others = [...members]
    .filter(({ verified }) => verified)
    .toSorted((a, b) => (a.peer < b.peer ? -1 : 1));
  return [{ peer, identity, store, status: 'alive', rttMs: 0, offer }, ...others.map(memberOf)];
}

/**
 * An offer is gossiped only with the incarnation that it came with. Otherwise an old offer would
 * pass for a newer one.
 */
export const rumourOf = (
  { peer, identity, store, incarnation, status, offer, offerIncarnation }: MemberState,
  withOffer: boolean,
): Rumour => ({
  peer,
  identity,
  store,
  incarnation,
  status,
  offer: withOffer && offerIncarnation === incarnation ? offer : null,
});

export const rumourOfGone = (
  peer: PeerId,
  { identity, store, incarnation }: Tombstone,
): Rumour => ({
  peer,
  identity,
  store,
  incarnation,
  status: 'gone',
  offer: null,
});

/**
 * Whether an offer has changed in a way that others act on, and so must be disseminated
 * immediately. Changes of load spread with the regular pings.
 */
export function isSignificantOfferChange(before: Offer | null, after: Offer | null): boolean {
  if (after === null) return false;
  if (before === null) return true;
  return (
    before.state !== after.state ||
    before.sandbox.workersAllowed !== after.sandbox.workersAllowed ||
    before.storage.keeps !== after.storage.keeps ||
    before.storage.allowedMiB > 0 !== after.storage.allowedMiB > 0
  );
}

/**
 * FNV-1a, 32 bits. The XOR of these digests distinguishes two views, unless a collision is forged.
 * Periodic full syncs cover that case.
 */
export function peerDigestOf(peer: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < peer.length; i++) hash = Math.imul(hash ^ peer.charCodeAt(i), 0x01000193);
  return hash >>> 0;
}

/**
 * Selects the ping targets of a protocol period. `urgent`: all new and suspected members, but
 * long-silent ones only occasionally. `routine`: the others, those without a measured round trip
 * first, then the longest silent. Receiving a ping counts as contact, so the two members of a pair
 * take turns, and one that falls silent is soon pinged.
 */
export function selectPingTargets(
  members: Iterable<MemberState>,
  now: number,
  round: number,
  fraction: () => number,
): { urgent: readonly MemberState[]; routine: readonly MemberState[] } {
  const urgent: MemberState[] = [];
  const routine: MemberState[] = [];
  for (const member of members) {
    const { pinging, verified, misses, status, addedAt, linked } = member;
    if (pinging) continue;
    // Without a direct link, the ping goes through a relay that may not know yet that its own link
    // is dead. Members that had a link will detect that.
    const isUnlinked = verified && !linked;
    const isDue =
      misses <= (isUnlinked ? 0 : missesBeforeBackoff) ||
      (round + Math.floor(addedAt)) % (isUnlinked ? unlinkedEveryRounds : silentEveryRounds) === 0;
    if (!verified || misses > 0 || status === 'suspect') urgent.push(...(isDue ? [member] : []));
    else if (isUnmeasured(member) || now - member.heardAt >= recentlyHeardMs) routine.push(member);
  }
  const since = (member: MemberState) => (isUnmeasured(member) ? -Infinity : member.heardAt);
  return {
    urgent,
    routine: shuffled(routine, fraction).toSorted((a, b) =>
      since(a) < since(b) ? -1 : since(a) > since(b) ? 1 : 0,
    ),
  };
}

/** Adds a sample to the smoothed round-trip time. Returns true if it is the first on this link. */
export function recordRtt(member: MemberState, rttMs: number): boolean {
  if (!member.linked) return false;
  const first = member.rttMs === null;
  member.rttMs = member.rttMs === null ? rttMs : 0.8 * member.rttMs + 0.2 * rttMs;
  return first;
}

const isUnmeasured = ({ linked, rttMs }: MemberState) => linked && rttMs === null;

/** Shuffles in place (Fisher and Yates); `fraction` is uniform in [0, 1). */
export function shuffled<T>(list: T[], fraction: () => number): T[] {
  for (let i = list.length - 1; i > 0; i--) {
    const j = Math.floor(fraction() * (i + 1));
    [list[i], list[j]] = [list[j]!, list[i]!];
  }
  return list;
}
