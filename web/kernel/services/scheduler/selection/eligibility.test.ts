import { expect, test } from 'vitest';
import { identityId, jobId } from '../../../../lib/ids.ts';
import type { Limits, ResourceState } from '../../../../protocol/contracts/resources.ts';
import type { JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import type { ReasonCode } from '../../../../protocol/donors/idle-reasons.ts';
import { someGroup } from '../../../testing/fake-jobs.ts';
import { fakeResourceState } from '../../../testing/fake-resources.ts';
import { refusalOf, type EligibilityFacts } from './eligibility.ts';

const [me, stranger] = ['a', 'b'].map((digit) => identityId(digit.repeat(64))) as [never, never];
const manifest = {
  submitter: stranger,
  memoryMiB: 256,
  redundancy: 1,
  input: { kind: 'range' },
} as unknown as JobManifest;
const idle = fakeResourceState();
const held = (code: ReasonCode): ResourceState => ({
  ...idle,
  state: 'constrained',
  workersAllowed: 0,
  reason: { code, sentence: '' },
});
const facts: EligibilityFacts = {
  self: me,
  job: { id: jobId('d'.repeat(64)), home: someGroup(0), manifest },
  hasWork: true,
  resources: idle,
  backoff: undefined,
  hasOutgrownMemory: false,
  exceedsAllowance: false,
  hasMemory: true,
  hasCommitBacklog: false,
  claimed: 0,
};
const of = (change: Partial<EligibilityFacts>) => refusalOf({ ...facts, ...change })?.code;
const limits = (change: Partial<Limits>) => fakeResourceState({ limits: change });

test('not donating takes precedence over the job filter', () => {
  expect(
    of({
      resources: {
        ...held('not-donating'),
        state: 'off',
        limits: { ...idle.limits, never: [stranger] },
      },
    }),
  ).toBe('not-donating');
});

test('the job filter and the memory limit take precedence over temporary constraints', () => {
  const never = { never: [stranger] };
  expect(of({ resources: limits(never) })).toBe('not-chosen');
  expect(of({ resources: { ...held('in-use'), limits: { ...idle.limits, ...never } } })).toBe(
    'not-chosen',
  );
  expect(of({ resources: limits({ memoryMiB: 128 }) })).toBe('job-memory');
});

test('constraints on all work take precedence over reasons specific to the job', () => {
  expect(of({ resources: held('in-use'), backoff: 'broken' })).toBe('in-use');
  expect(
    of({ resources: { ...idle, finishing: true, reason: { code: 'finishing', sentence: '' } } }),
  ).toBe('finishing');
  expect(of({ backoff: 'unloadable', hasMemory: false })).toBe('unloadable');
  expect(of({ hasWork: false })).toBe('nothing-wanted');
});

test('a tab that has just started says so', () => {
  expect(of({ resources: undefined })).toBe('starting');
});

test.each<[string, Partial<EligibilityFacts>, string | undefined]>([
  ['an idle tab', {}, undefined],
  ['a slow uplink', { hasCommitBacklog: true }, 'busy'],
  ['too little free memory', { hasMemory: false, hasCommitBacklog: true }, 'full'],
  ['a machine in use', { resources: held('in-use') }, 'unable'],
  ['a rejected donor', { job: { ...facts.job, caught: [me] }, hasWork: false }, 'excluded'],
  ['a full ledger', { job: { ...facts.job, unwritable: true } }, 'excluded'],
])('the kind of refusal for %s', (_, change, kind) => {
  expect(refusalOf({ ...facts, ...change })?.kind).toBe(kind);
});
