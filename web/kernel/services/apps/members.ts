// Who should keep an app: so many different people as its owner wants, whose machines are free, and a store node if there is one.
import type { IdentityId, PeerId } from '../../lib/ids.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import { isSameIdentity } from './known.ts';

/** 'absent': does not answer, but may come back with its log. 'unfit': keeps the log, but cannot run the app now. 'store': never runs it. */
export type VoterStatus = 'fit' | 'unfit' | 'absent' | 'leaving' | 'store';

export interface Voter {
  readonly peer: PeerId;
  readonly status: VoterStatus;
}

export interface Membership {
  readonly self: PeerId;
  readonly voters: readonly Voter[];
  readonly replicas: number;
  readonly people: readonly Member[];
  readonly storeNodes: readonly PeerId[];
  /** Who has said lately that they do not keep it. */
  readonly refused: ReadonlySet<PeerId>;
}

export type Change = { readonly remove: PeerId } | { readonly invite: PeerId };

/** With fewer replicas a store node would leave nobody to take over. */
export const replicasWithStoreMin = 3;

/** Work may run there. A copy that may not run the app still keeps the log. */
export const isFree = (member: Member | undefined) => member?.status === 'alive' && (member.offer?.sandbox.workersAllowed ?? 0) > 0;

/**
 * The next thing that the leader should change; undefined if all is well, or nobody better is there. An absent member is removed only once it has
 * been replaced: else the last tab to close at night would be the only member, and the others could not go on without it.
 */
export function nextChange({ self, voters, replicas, people, storeNodes, refused }: Membership): Change | undefined {
  const others = voters.filter(({ peer }) => peer !== self);
  const having = (status: VoterStatus, among: readonly Voter[] = others) =>
    among.filter((voter) => voter.status === status).map(({ peer }) => peer);
  const [absent, [leaving], stores] = [having('absent'), having('leaving'), having('store', voters)];
  const present = voters.filter(({ status }) => status !== 'absent').map(({ peer }) => peer);
  // Those who stay must be a majority.
  if (leaving !== undefined) return { remove: 2 * (present.length - 1) > voters.length - 1 ? leaving : (absent[0] ?? leaving) };
  const superseded = absent.find((peer) => present.some((one) => isSameIdentity(one, peer)));
  const spareStore = stores.length > (replicas < replicasWithStoreMin ? 0 : 1) ? stores.find((peer) => peer !== self) : undefined;
  if ((superseded ?? spareStore) !== undefined) return { remove: (superseded ?? spareStore)! };
  const worst = [...absent, ...having('unfit'), ...having('unfit', voters)][0];
  if (voters.length > replicas) {
    const remove = worst ?? having('fit').at(-1);
    // A leader that is unfit hands over first, and is then removed by the next.
    return remove === undefined || remove === self ? undefined : { remove };
  }
  const isNew = (peer: PeerId) =>
    !refused.has(peer) && !voters.some((one) => one.peer === peer) && !present.some((one) => isSameIdentity(one, peer));
  const needsDonor = voters.length < replicas || worst !== undefined;
  const donor = needsDonor ? people.find((one) => isFree(one) && isNew(one.peer))?.peer : undefined;
  const invite = donor ?? (stores.length === 0 && replicas >= replicasWithStoreMin ? storeNodes.find(isNew) : undefined);
  return invite === undefined ? undefined : { invite };
}

/** Whom to ask when an app begins: one tab of each person, those who are free first asked. */
export function firstMembers(people: readonly Member[], refused: ReadonlySet<PeerId>): PeerId[] {
  const seen = new Set<IdentityId>();
  return people
    .filter((one) => isFree(one) && !refused.has(one.peer))
    .filter(({ identity }) => !seen.has(identity) && seen.add(identity))
    .map(({ peer }) => peer);
}
