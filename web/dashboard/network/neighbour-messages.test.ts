import { describe, expect, it } from 'vitest';
import type { Neighbour } from '../../protocol/contracts/groups.ts';
import type { ClockRelationOfJob } from '../../protocol/contracts/ledger.ts';
import { groupId, jobId, makePeerId } from '../../lib/ids.ts';
import { identityId } from '../../lib/ids.ts';
import {
  describeNeighbourLoad,
  describeNeighbour,
  reachabilityOf,
  withRelations,
  type LedgerRelations,
} from './neighbour-messages.ts';

const peer = (digit: string) => makePeerId(identityId(digit.repeat(64)), new Uint8Array(8));
const neighbour: Neighbour = {
  group: groupId('b'.repeat(32)),
  name: 'tern-07',
  answersFor: [],
  members: [{ peer: peer('1'), identity: identityId('1'.repeat(64)), store: null }],
  states: ['idle'],
  bridges: [
    { here: peer('2'), there: peer('1'), since: 0 },
    { here: peer('2'), there: peer('3'), since: 0 },
  ],
  up: true,
  heardMsAgo: 100,
  spareWorkers: 1,
  waitingParts: 3,
};
const relation: ClockRelationOfJob = {
  group: neighbour.group,
  job: jobId('c'.repeat(64)),
  relation: 'equal',
  ours: 10,
  theirs: 10,
  mergedEvents: 4,
  lastMergeAt: 1,
  history: [],
  words: '',
};

describe('a neighbour’s description', () => {
  it('gives its bridges, or the time since it was cut off', () => {
    expect(describeNeighbour(neighbour, 0)).toBe('1 tab, reached over 1 bridge.');
    expect(describeNeighbour({ ...neighbour, up: false, heardMsAgo: 25_000 }, 5_000)).toBe(
      'Cut off: last contact 30 s ago. Both groups continue independently.',
    );
    expect(describeNeighbour({ ...neighbour, heardMsAgo: null }, 0)).toBe(
      'No member has reached this group yet.',
    );
    expect(reachabilityOf({ up: false, heardMsAgo: 25_000 }).word).toBe('cut off');
    expect(reachabilityOf({ up: false, heardMsAgo: null }).word).toBe('not reached yet');
  });

  it('gives its queued parts and spare cores', () => {
    expect(describeNeighbourLoad(neighbour)).toBe('3 parts are queued there; 1 core is spare.');
    expect(describeNeighbourLoad({ spareWorkers: 0, waitingParts: 0 })).toBe(
      'Nothing is queued there; no core is spare.',
    );
  });
});

describe('a job’s description', () => {
  it('retains the most recent relation, even after all members have left', () => {
    const later = { ...relation, theirs: 12, relation: 'behind' as const };
    const elsewhere = { ...relation, group: groupId('d'.repeat(32)) };
    const all = [[relation, elsewhere], [later], [relation], []].reduce<LedgerRelations>(
      withRelations,
      new Map(),
    );
    expect([...all.values()]).toEqual([elsewhere, later]);
  });
});
