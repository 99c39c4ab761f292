import { expect, test } from 'vitest';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { sortJobs, filterJobsByName } from './sort-and-filter.ts';

const job = (name: string, state: JobSummary['state'], createdAt: number, priority = 0) =>
  ({ id: name, state, priority, manifest: { name, createdAt } }) as JobSummary;
const names = (jobs: readonly JobSummary[]) => jobs.map(({ manifest }) => manifest.name);

test('active jobs come first, in scheduling order, whatever their age', () => {
  const jobs = [
    job('done last', 'done', 9),
    job('second in the queue', 'queued', 8),
    job('failed before', 'failed', 7),
    job('urgent', 'queued', 6, 5),
    job('resting', 'paused', 5),
    job('first in the queue', 'queued', 4),
    job('cancelled', 'cancelled', 3),
    job('at work', 'running', 1),
  ];
  expect(names(sortJobs(jobs))).toEqual([
    'at work',
    'urgent',
    'first in the queue',
    'second in the queue',
    'resting',
    'done last',
    'failed before',
    'cancelled',
  ]);
});

test('the filter matches the words of a name in any order and case', () => {
  const jobs = [
    job('Sweep of beta, 3rd', 'done', 1),
    job('sweep of gamma', 'done', 2),
    job('primes', 'done', 3),
  ];
  expect(names(filterJobsByName(jobs, 'beta SWEEP'))).toEqual(['Sweep of beta, 3rd']);
  expect(names(filterJobsByName(jobs, '  '))).toEqual(names(jobs));
  expect(filterJobsByName(jobs, 'delta')).toEqual([]);
});
