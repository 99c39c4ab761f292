import { expect, test } from 'vitest';
import { jobId, type IdentityId } from '../../../lib/ids.ts';
import type { JobOffer } from '../../../protocol/contracts/shards.ts';
import { hexNumber, someIdentity } from '../../testing/fake-jobs.ts';
import { inFairOrder, SubmitterTurns, turnMs } from './offer-order.ts';

const stepMs = 10_000;
const placesPerGroup = 4;
const usual = { priority: 0, createdAt: 0, undecidedItems: 1 };

/**
 * Lets each group serve its first offers. Returns the longest time that an honest submitter went
 * unserved.
 */
function longestWaitMs({ submitters = 20, groups = 1, liars = 0 }): number {
  const turns = Array.from({ length: groups }, () => new SubmitterTurns());
  const servedAt = new Map<IdentityId, number>();
  let longestMs = 0;
  for (let now = 0; now < 40 * turnMs; now += stepMs) {
    const offers = Array.from({ length: submitters }, (_, n): JobOffer => {
      const submitter = someIdentity(n);
      const waitedMs = n < liars ? 1e9 : now - (servedAt.get(submitter) ?? 0);
      if (n >= liars) longestMs = Math.max(longestMs, waitedMs);
      return { job: jobId(hexNumber(n)), submitter, ...usual, waitedMs };
    });
    for (const [group, own] of turns.entries()) {
      const chosen = own.order(offers, `group ${group}`, now).slice(0, placesPerGroup);
      own.onChosen(offers, (one) => chosen.some(({ submitter }) => submitter === one), now);
      for (const { submitter } of chosen) servedAt.set(submitter, now);
    }
  }
  return longestMs;
}

test.each([
  ['on one group', {}, 4],
  ['on one group, though some claim to have waited for days', { liars: 8 }, 4],
  ['on ten groups', { groups: 10 }, 2],
])('twenty submitters %s wait only for a few turns', (_name, network, turns) => {
  expect(longestWaitMs(network)).toBeLessThanOrEqual(turns * turnMs + stepMs);
});

test('a group does not change submitters during their turn', () => {
  const turns = new SubmitterTurns();
  const offerOf = (n: number, waitedMs: number): JobOffer => {
    const submitter = someIdentity(n);
    return { job: jobId(hexNumber(n)), submitter, ...usual, waitedMs };
  };
  const [served, waiting] = [offerOf(1, 0), offerOf(2, 1e9)];
  turns.onChosen([served, waiting], (one) => one === served.submitter, 0);
  const firstAt = (now: number) => turns.order([served, waiting], 'group', now)[0];
  expect([firstAt(turnMs - 1), firstAt(turnMs)]).toEqual([served, waiting]);
});

test("a submitter's jobs go by priority, then by size, and similar ones by age", () => {
  const offers = [
    { undecidedItems: 900 },
    { undecidedItems: 500 },
    { undecidedItems: 10 },
    { undecidedItems: 5_000, priority: 1 },
  ].map((offer, n): JobOffer => {
    const job = jobId(hexNumber(n));
    return { job, submitter: someIdentity(1), ...usual, createdAt: n, waitedMs: 0, ...offer };
  });
  const sizes = inFairOrder(offers, 'group').map(({ undecidedItems }) => undecidedItems);
  expect(sizes).toEqual([5_000, 10, 900, 500]);
});
