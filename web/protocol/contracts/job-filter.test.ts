import { expect, test } from 'vitest';
import { groupId, identityId, jobId } from '../../lib/ids.ts';
import type { JobSummary } from './ledger.ts';
import { filterReasonOf, type JobFilter } from './job-filter.ts';

const [me, friend, stranger] = ['a', 'b', 'c'].map((digit) => identityId(digit.repeat(64))) as [
  never,
  never,
  never,
];
const job = jobId('d'.repeat(64));
const [here, there] = [groupId('1'.repeat(32)), groupId('2'.repeat(32))];
const of = (submitter: string, memoryMiB?: number, home = here) =>
  ({
    id: job,
    home,
    manifest: { input: { kind: 'range' }, submitter, memoryMiB, home: here },
  }) as JobSummary;
const choice = (change: Partial<JobFilter> = {}): JobFilter => ({
  jobs: 'all',
  follow: [],
  never: [],
  memoryMiB: 512,
  ...change,
});

test('runs every job without a filter', () => {
  expect(filterReasonOf(of(stranger), choice(), me)).toBe('');
  expect(filterReasonOf(of(stranger), undefined, me)).toBe('');
});

test('the follow list admits only followed submitters and own jobs', () => {
  const followed = choice({ jobs: 'followed', follow: [friend] });
  expect(filterReasonOf(of(friend), followed, me)).toBe('');
  expect(filterReasonOf(of(me), followed, me)).toBe('');
  expect(filterReasonOf(of(stranger), followed, me)).toBe('not-chosen');
});

test('the never list excludes a submitter or a job, even if followed', () => {
  expect(filterReasonOf(of(stranger), choice({ never: [stranger] }), me)).toBe('not-chosen');
  expect(
    filterReasonOf(of(friend), choice({ never: [job], jobs: 'followed', follow: [friend] }), me),
  ).toBe('not-chosen');
  expect(filterReasonOf(of(me), choice({ never: [me] }), me)).toBe('');
});

test('the never list excludes jobs that are at home in a group or were submitted there', () => {
  expect(filterReasonOf(of(stranger), choice({ never: [there] }), me)).toBe('');
  expect(filterReasonOf(of(stranger, 0, there), choice({ never: [there] }), me)).toBe('not-chosen');
  expect(filterReasonOf(of(friend, 0, there), choice({ never: [here] }), me)).toBe('not-chosen');
  expect(filterReasonOf(of(me), choice({ never: [here] }), me)).toBe('');
});

test('excludes any job that needs more memory than allowed', () => {
  expect(filterReasonOf(of(stranger, 512), choice(), me)).toBe('');
  expect(filterReasonOf(of(stranger, 513), choice(), me)).toBe('job-memory');
  expect(filterReasonOf(of(me, 513), choice(), me)).toBe('job-memory');
});
