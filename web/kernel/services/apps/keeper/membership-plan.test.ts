import { expect, test } from 'vitest';
import { identityId, peerId, type PeerId } from '../../../../lib/ids.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import {
  initialMemberCandidates,
  nextMembershipChange,
  type VoterStatus,
} from './membership-plan.ts';

const peerOf = (person: number, tab = 0) =>
  peerId(`${person.toString(16).padStart(32, '0')}-${tab.toString(16).padStart(16, '0')}`);
const member = (
  person: number,
  { tab = 0, workers = 1, status = 'alive' as Member['status'] } = {},
): Member => ({
  peer: peerOf(person, tab),
  identity: identityId(person.toString(16).padStart(64, '0')),
  store: null,
  status,
  rttMs: null,
  offer: {
    state: workers > 0 ? 'idle' : 'in use',
    reason: '',
    machine: { cores: 2, memoryMiB: null },
    sandbox: { workersAllowed: workers, workersRunning: 0, claimed: 0, itemsPerSecond: 0 },
    storage: { keeps: true, usedMiB: 0, allowedMiB: 0 },
  },
});
/** The voters are the donors 1, 2, ..., and the first is the leader. */
const change = (
  statuses: readonly VoterStatus[],
  groupMembers: readonly Member[],
  { refused = [] as PeerId[], storeNodes = [] as PeerId[] } = {},
) =>
  nextMembershipChange({
    self: peerOf(1),
    voters: statuses.map((status, i) => ({ peer: peerOf(i + 1), status })),
    replicas: 3,
    groupMembers,
    storeNodes,
    refused: new Set(refused),
  });

test('recruits distinct donors that are available', () => {
  const groupMembers = [
    member(1),
    member(1, { tab: 1 }),
    member(2, { workers: 0 }),
    member(3),
    member(4),
  ];
  expect(initialMemberCandidates(groupMembers, new Set([peerOf(4)]))).toEqual([
    peerOf(1),
    peerOf(3),
  ]);
  expect(change(['fit'], groupMembers)).toEqual({ invite: peerOf(3) });
  expect(change(['fit'], groupMembers, { refused: [peerOf(3), peerOf(4)] })).toBeUndefined();
});

test.each(['absent', 'unfit'] as const)(
  'a member that is %s is removed only once it has been replaced',
  (status) => {
    expect(change(['fit', status, 'fit'], [member(1), member(3)])).toBeUndefined();
    expect(change(['fit', status, 'fit'], [member(4)])).toEqual({ invite: peerOf(4) });
    expect(change(['fit', status, 'fit', 'fit'], [member(4)])).toEqual({ remove: peerOf(2) });
  },
);

test('removes a leaving member immediately, provided that a majority remains', () => {
  expect(change(['fit', 'leaving', 'fit'], [])).toEqual({ remove: peerOf(2) });
  expect(change(['fit', 'leaving', 'absent'], [])).toEqual({ remove: peerOf(3) });
});

test('replaces one donor with one store node', () => {
  const storeNodes = [peerOf(4), peerOf(5)];
  expect(change(['fit', 'fit', 'fit'], [], { storeNodes })).toEqual({ invite: peerOf(4) });
  expect(change(['fit', 'fit', 'fit', 'store'], [], { storeNodes })).toEqual({ remove: peerOf(3) });
  expect(change(['fit', 'fit', 'store'], [], { storeNodes })).toBeUndefined();
});
