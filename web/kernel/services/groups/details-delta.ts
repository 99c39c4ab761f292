// Computes and applies deltas between versions of a group's details, which change often but only
// slightly. Pure.
import {
  groupMembersMax,
  type DetailsChange,
  type GroupDetails,
  type RemotePeer,
} from '../../../protocol/contracts/groups.ts';

/** The delta from `of`, which has version `version`, to `now`. */
export function diffDetails(version: string, of: GroupDetails, now: GroupDetails): DetailsChange {
  const before = new Map(of.members.map((member) => [member.peer, member]));
  const after = new Set(now.members.map(({ peer }) => peer));
  return {
    of: version,
    gone: of.members.filter(({ peer }) => !after.has(peer)).map(({ peer }) => peer),
    came: now.members.filter((member) => !isSame(before.get(member.peer), member)),
    answersFor: isSameJson(of.answersFor, now.answersFor) ? null : now.answersFor,
    neighbours: isSameJson(of.neighbours, now.neighbours) ? null : now.neighbours,
  };
}

/**
 * Applies a delta to `details`, which must be its base version. Sorts members by id, as their own
 * group does. Undefined if the result exceeds the group size, so that a chain of deltas cannot grow
 * without bound.
 */
export function applyDetailsChange(
  { gone, came, answersFor, neighbours }: DetailsChange,
  details: GroupDetails,
): GroupDetails | undefined {
  const members = new Map(details.members.map((member) => [member.peer, member]));
  for (const peer of gone) members.delete(peer);
  for (const member of came) members.set(member.peer, member);
  if (members.size > groupMembersMax) return undefined;
  return {
    answersFor: answersFor ?? details.answersFor,
    members: [...members.values()].toSorted((a, b) => (a.peer < b.peer ? -1 : 1)),
    neighbours: neighbours ?? details.neighbours,
  };
}

const isSame = (a: RemotePeer | undefined, b: RemotePeer) =>
  a !== undefined && a.identity === b.identity && a.store === b.store;
const isSameJson = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);
