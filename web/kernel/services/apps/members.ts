// Who should keep an app: so many different people as its owner wants, whose machines are free.
import type { IdentityId, PeerId } from '../../lib/ids.ts';
import type { Member } from '../../protocol/contracts/membership.ts';

export interface Membership {
  readonly self: PeerId;
  readonly members: readonly PeerId[];
  readonly replicas: number;
  readonly people: readonly Member[];
  /** Who has said lately that they do not keep it. */
  readonly refused: ReadonlySet<PeerId>;
  /** Members that want to leave, or no longer answer for the app. */
  readonly leaving?: readonly PeerId[];
  /** Members on which the app does not run. They still keep the log until somebody replaces them. */
  readonly unfit?: readonly PeerId[];
}

export type Change = { readonly remove: PeerId } | { readonly invite: PeerId };

const isAlive = (member: Member | undefined) => member?.status === 'alive';
/** Work may run there. A copy that may not run the app still keeps the log. */
export const isFree = (member: Member | undefined) => isAlive(member) && (member!.offer?.sandbox.workersAllowed ?? 0) > 0;

/** The next thing that the primary should change; undefined if all is well, or nobody better is there. */
export function nextChange({ self, members, replicas, people, refused, leaving = [], unfit = [] }: Membership): Change | undefined {
  const known = new Map(people.map((member) => [member.peer, member]));
  const others = members.filter((peer) => peer !== self);
  const gone = others.find((peer) => !isAlive(known.get(peer)) || leaving.includes(peer));
  if (gone !== undefined) return { remove: gone };
  const busy = [...others, self].find((peer) => !isFree(known.get(peer)) || unfit.includes(peer));
  // A primary that is busy hands over first, and is then removed by the next.
  if (members.length > replicas) return busy === self ? undefined : { remove: busy ?? others.at(-1)! };
  const keepers = new Set(members.map((peer) => known.get(peer)?.identity));
  const fresh = people.find((one) => isFree(one) && !keepers.has(one.identity) && !refused.has(one.peer));
  return fresh !== undefined && (members.length < replicas || busy !== undefined) ? { invite: fresh.peer } : undefined;
}

/** Whom to ask when an app begins: one tab of each person, those who are free first asked. */
export function firstMembers(people: readonly Member[], refused: ReadonlySet<PeerId>): PeerId[] {
  const seen = new Set<IdentityId>();
  return people
    .filter((one) => isFree(one) && !refused.has(one.peer))
    .filter(({ identity }) => !seen.has(identity) && seen.add(identity))
    .map(({ peer }) => peer);
}
