import { expect, it } from 'vitest';
import { jobsHeadingOf } from './heading.ts';

it('counts running and waiting jobs, and is neutral while loading', () =>
  expect(
    [null, [], ['done'], ['running', 'queued'], ['queued'], ['queued', 'queued', 'paused']].map(
      (mine) => jobsHeadingOf(mine as never),
    ),
  ).toEqual([
    'Your jobs',
    'You have no jobs yet',
    'None of your jobs is running',
    'One of your jobs is running',
    'One of your jobs is waiting for an idle machine',
    '2 of your jobs are waiting for idle machines',
  ]));
