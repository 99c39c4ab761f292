import { expect, it } from 'vitest';
import { identityId, makePeerId } from '../../../lib/ids.ts';
import type { MemberStatus, JobStatus } from '../../../client/api/types.ts';
import {
  memberActivityOf,
  formatItemHistory,
  hasNoWorkers,
  formatQueueStatus,
} from './group-status-format.ts';

const identity = identityId('1'.repeat(64));
const member: MemberStatus = {
  peer: makePeerId(identity, new Uint8Array(8)),
  identity,
  name: 'teal-heron',
  self: false,
  answered: true,
  allocated: true,
  claimed: 0,
  runs: [],
  reason: 'It works on other jobs.',
};
const status: JobStatus = {
  members: [member],
  constraints: [],
  message: '',
  waiting: 3,
  claimed: 0,
  leasedItems: 0,
};
const runs = [
  { range: [0, 20] as const, items: 20, finished: 4 },
  { range: [20, 40] as const, items: 20, finished: 10 },
];

it('describes a member that is running parts, holding parts, idle or silent', () => {
  expect(memberActivityOf({ ...member, runs, claimed: 3 })).toEqual({
    tone: 'tide',
    word: 'runs 2 parts',
    more: '14 of 40 items done, 1 more part claimed ahead',
  });
  expect(memberActivityOf({ ...member, claimed: 1, reason: '' }).word).toBe('has 1 part');
  expect(memberActivityOf(member)).toEqual({
    tone: 'mute',
    word: 'nothing',
    more: 'It works on other jobs.',
  });
  expect(
    memberActivityOf({ ...member, answered: false, reason: 'It has not answered.' }),
  ).toMatchObject({ tone: 'coral', word: 'silent' });
});

it('summarises the queue', () => {
  expect(formatQueueStatus(status)).toBe(
    "No member is working on the job. 3 parts wait in this group's queue, 0 are claimed.",
  );
  expect(formatQueueStatus({ ...status, claimed: 2 })).toMatch(
    /^The members that hold parts are not responding\./,
  );
  expect(formatQueueStatus({ ...status, leasedItems: 7 })).toMatch(
    /^No member of this group is working on the job\./,
  );
  expect(
    formatQueueStatus({
      ...status,
      members: [{ ...member, claimed: 2, reason: '' }, member],
      waiting: 1,
      claimed: 1,
      leasedItems: 200,
    }),
  ).toBe(
    "1 of 2 members is working on the job. 1 part waits in this group's queue, 1 is claimed. 200 items are leased to other groups.",
  );
});

it('a member whose parts are paused is not working, and says why', () => {
  const paused = { ...member, claimed: 1, reason: 'It is in use.' };
  expect(memberActivityOf(paused)).toMatchObject({ word: '1 part on hold', more: 'It is in use.' });
  expect(formatQueueStatus({ ...status, members: [paused], claimed: 1 })).toMatch(
    /^No member is working/,
  );
});

it('a job has no workers only if nothing is claimed or leased', () => {
  expect(hasNoWorkers(status)).toBe(true);
  expect(hasNoWorkers({ ...status, claimed: 1 })).toBe(false);
  expect(hasNoWorkers({ ...status, leasedItems: 5 })).toBe(false);
  expect(hasNoWorkers({ ...status, homeGroup: 'Elm' })).toBe(false);
  expect(hasNoWorkers({ ...status, members: [{ ...member, claimed: 1 }] })).toBe(false);
});

it('lists the donors of a long item', () => {
  const with_ = (name: string, minutes: number) => ({
    identity: member.identity,
    name,
    ms: minutes * 60_000,
  });
  expect(
    formatItemHistory({ item: 3, runs: [with_('quiet-otter', 12), with_('brief-crow', 40)] }),
  ).toBe('Item 3 so far: 12 min with quiet-otter, 40 min with brief-crow.');
});
