import { expect, test } from 'vitest';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { awaitsInput } from './job-predicates.ts';

test.each([
  ['an open job whose items are all decided', {}, true],
  ['a closed job that waits for its last checks', { open: false }, false],
  ['an open job with items left', { committed: 3 }, false],
  ['an old copy of another group’s job', { partial: true }, false],
])('whether %s waits for input', (_, change, expected) => {
  const job = { open: true, items: 9, committed: 9, failed: 0, ...change } as JobSummary;
  expect(awaitsInput(job)).toBe(expected);
});
