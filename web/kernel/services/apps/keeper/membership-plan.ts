// Plans an app's membership changes. The goal is as many distinct, available donors as the owner
// asked for, including a store node if there is one.
//
// An absent member is removed only after it has been replaced. Otherwise the last tab to close at
// night would be the only member.
import type { IdentityId, PeerId } from '../../../../lib/ids.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import { isSameIdentity } from '../registry/registered-app.ts';

/**
 * 'absent': does not respond, but may return with its log. 'unfit': has the log, but cannot run the
 * app now. 'store': never runs it.
 */
export type VoterStatus = 'fit' | 'unfit' | 'absent' | 'leaving' | 'store';

export interface Voter {
  readonly peer: PeerId;
  readonly status: VoterStatus;
}

export interface ClusterState {
  readonly self: PeerId;
  readonly voters: readonly Voter[];
  readonly replicas: number;
  readonly groupMembers: readonly Member[];
  readonly storeNodes: readonly PeerId[];
  /** Peers that recently refused to keep the app. */
  readonly refused: ReadonlySet<PeerId>;
}

export type MembershipChange = { readonly remove: PeerId } | { readonly invite: PeerId };

/** With fewer replicas, a store node would leave no donor to fail over to. */
export const replicasWithStoreMin = 3;

/**
 * Whether the member allows computing now. A replica that may not run the app still stores the log.
 */
export const isAvailableDonor = (member: Member | undefined) =>
  member?.status === 'alive' && (member.offer?.sandbox.workersAllowed ?? 0) > 0;

/**
 * The leader's next membership change; undefined if none is needed or no better candidate exists.
 * An absent member is removed only once it has been replaced. Otherwise the last tab to close at
 * night would be the only member, and the others could not continue without it.
 */
export function nextMembershipChange({
  self,
  voters,
  replicas,
  groupMembers,
  storeNodes,
  refused,
}: ClusterState): MembershipChange | undefined {
  const others = voters.filter(({ peer }) => peer !== self);
  const withStatus = (status: VoterStatus, among: readonly Voter[] = others) =>
    among.filter((voter) => voter.status === status).map(({ peer }) => peer);
  const [absent, [leaving], stores] = [
    withStatus('absent'),
    withStatus('leaving'),
    withStatus('store', voters),
  ];
  const present = voters.filter(({ status }) => status !== 'absent').map(({ peer }) => peer);
  // The remaining members must be a majority.
  if (leaving !== undefined)
    return {
      remove: 2 * (present.length - 1) > voters.length - 1 ? leaving : (absent[0] ?? leaving),
    };
  const superseded = absent.find((peer) => present.some((one) => isSameIdentity(one, peer)));
  const spareStore =
    stores.length > (replicas < replicasWithStoreMin ? 0 : 1)
      ? stores.find((peer) => peer !== self)
      : undefined;
  if ((superseded ?? spareStore) !== undefined) return { remove: (superseded ?? spareStore)! };
  const worst = [...absent, ...withStatus('unfit'), ...withStatus('unfit', voters)][0];
  if (voters.length > replicas) {
    const remove = worst ?? withStatus('fit').at(-1);
    // An unfit leader first transfers leadership, and is then removed by its successor.
    return remove === undefined || remove === self ? undefined : { remove };
  }
  const isNew = (peer: PeerId) =>
    !refused.has(peer) &&
    !voters.some((one) => one.peer === peer) &&
    !present.some((one) => isSameIdentity(one, peer));
  const needsDonor = voters.length < replicas || worst !== undefined;
  const donor = needsDonor
    ? groupMembers.find((one) => isAvailableDonor(one) && isNew(one.peer))?.peer
    : undefined;
  const invite =
    donor ??
    (stores.length === 0 && replicas >= replicasWithStoreMin ? storeNodes.find(isNew) : undefined);
  return invite === undefined ? undefined : { invite };
}

/** Candidates for a new app's members: one available tab per identity. */
export function initialMemberCandidates(
  groupMembers: readonly Member[],
  refused: ReadonlySet<PeerId>,
): PeerId[] {
  const seen = new Set<IdentityId>();
  return groupMembers
    .filter((one) => isAvailableDonor(one) && !refused.has(one.peer))
    .filter(({ identity }) => !seen.has(identity) && seen.add(identity))
    .map(({ peer }) => peer);
}
