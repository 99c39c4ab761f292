import { expect, test } from 'vitest';
import { identityId, jobId } from '../../../lib/ids.ts';
import type { Limits, ResourceState } from '../../../protocol/contracts/resources.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { ReasonCode } from '../../../protocol/donors/idle-reasons.ts';
import { someGroup } from '../../../testing/fake-jobs.ts';
import { fakeResourceState } from '../../../testing/fake-resources.ts';
import { exclusionOf, type ExclusionFacts } from './exclusion-reason.ts';

const [me, stranger] = ['a', 'b'].map((digit) => identityId(digit.repeat(64))) as [never, never];
const manifest = {
  submitter: stranger,
  memoryMiB: 256,
  input: { kind: 'range' },
} as unknown as JobManifest;
const idle = fakeResourceState();
const held = (code: ReasonCode): ResourceState => ({
  ...idle,
  state: 'constrained',
  workersAllowed: 0,
  reason: { code, sentence: '' },
});
const facts: ExclusionFacts = {
  self: me,
  job: { id: jobId('d'.repeat(64)), home: someGroup(0), manifest },
  hasWork: true,
  resources: idle,
  backoff: undefined,
  others: 0,
  claimable: 0,
};
const of = (change: Partial<ExclusionFacts>) => exclusionOf({ ...facts, ...change });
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
  expect(of({ backoff: 'unloadable', others: 1 })).toBe('unloadable');
  expect(of({ others: 1, claimable: 1 })).toBe('other-jobs');
  expect(of({ claimable: 1 })).toBe('about-to');
  expect(of({})).toBe('none-free');
  expect(of({ hasWork: false })).toBe('nothing-wanted');
});

test('a tab that has just started reports an unknown job or that it is starting', () => {
  expect(of({ job: undefined })).toBe('not-known');
  expect(of({ resources: undefined })).toBe('starting');
});
