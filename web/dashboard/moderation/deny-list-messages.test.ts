import { expect, test } from 'vitest';
import type { DeniedState } from '../../protocol/contracts/abuse.ts';
import { identityId, peerId } from '../../lib/ids.ts';
import {
  formatDenyListSummary,
  formatRefusedDenyList,
  jobDenialMessage,
} from './deny-list-messages.ts';

const job = 'a'.repeat(64);
const state = (changes: Partial<DeniedState> = {}): DeniedState => ({
  operator: identityId('f'.repeat(64)),
  version: 3,
  signedAt: Date.UTC(2026, 0, 1, 12),
  entries: [],
  access: null,
  policy: null,
  refused: [],
  reportsWaiting: 0,
  ...changes,
});
const entry = (what: 'job' | 'code' | 'identity', id: string) => ({
  what,
  id,
  reason: 'It sends spam.',
});

test('summarises the denied entries and the pending reports', () => {
  expect(formatDenyListSummary(state())).toBe('The operator of this site has denied nothing.');
  const entries = [
    entry('job', job),
    entry('job', 'b'.repeat(64)),
    entry('code', job),
    entry('identity', job),
  ];
  expect(formatDenyListSummary(state({ entries }))).toMatch(
    /has denied 2 jobs, the code of 1 program and 1 person: none of it runs .*list 3/,
  );
  expect(formatDenyListSummary(state({ entries: entries.slice(0, 1) }))).toMatch(
    'has denied 1 job: none of it',
  );
  expect(formatDenyListSummary(state({ reportsWaiting: 2 }))).toMatch(
    /2 reports of yours are waiting for the server\.$/,
  );
});

test('names the sender of the last refused list', () => {
  expect(formatRefusedDenyList(state())).toBe('');
  const refused = [
    { by: peerId(`${'ab'.repeat(16)}-${'0'.repeat(16)}`), why: 'It is not signed.', at: 0 },
  ];
  expect(formatRefusedDenyList(state({ refused }))).toBe(
    'A deny list from the tab abababab was refused. It is not signed.',
  );
  expect(formatRefusedDenyList(state({ refused: [{ ...refused[0]!, by: null }] }))).toMatch(
    'from the server',
  );
});

test('gives a reason for a denied job only', () => {
  expect(jobDenialMessage(state({ entries: [entry('job', job)] }), job)).toBe(
    'The operator of this site has denied this job: It sends spam.',
  );
  expect(jobDenialMessage(state(), job)).toBeUndefined();
  expect(jobDenialMessage(null, job)).toBeUndefined();
  expect(jobDenialMessage(state(), 'no id')).toBeUndefined();
});
