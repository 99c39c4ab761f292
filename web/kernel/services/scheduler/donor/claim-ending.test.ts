import { expect, test } from 'vitest';
import { claimEndingOf, type PartOutcome } from './claim-ending.ts';

const incomplete = {
  kind: 'incomplete',
  wasInterrupted: false,
  hasFailures: false,
  othersMayRetry: true,
} as const;
const failed = { ...incomplete, hasFailures: true };

test('the record of a part with nothing left to compute is deleted', () => {
  expect(claimEndingOf({ kind: 'exhausted' })).toEqual({ how: 'done', avoidMs: 0 });
});

test.each<[string, number, PartOutcome]>([
  ['never started', 0, { kind: 'declined' }],
  ['was interrupted', 0, { ...incomplete, wasInterrupted: true }],
  ['was interrupted after a failure', 0, { ...failed, wasInterrupted: true }],
  ['has failures that no other donor can retry', 0, { ...failed, othersMayRetry: false }],
  ['has failures that another donor can retry', 3_000, failed],
  ['broke off by itself', 1_000, incomplete],
  ['could not be run', 1_000, { kind: 'error' }],
  ['was shed', 3_000, { kind: 'shed' }],
  ['suits other donors better', 3_000, { kind: 'deferred', reason: 'too-long' }],
  ['needs another vote', 30_000, { kind: 'deferred', reason: 'awaiting-votes' }],
])('a part that %s is released, and avoided for %i ms', (_, avoidMs, outcome) => {
  expect(claimEndingOf(outcome)).toEqual({ how: 'release', avoidMs });
});
