import { expect, test } from 'vitest';
import { groupId, identityId, jobId } from '../../lib/ids.ts';
import type { ClockRelationOfJob, JobSummary } from '../../protocol/contracts/ledger.ts';
import {
  eventsPerKindMax,
  withConcurrency,
  withEvent,
  type NetworkHistory,
} from './network-history.ts';

const [own, other] = [groupId('a'.repeat(32)), groupId('b'.repeat(32))];
const job = jobId('c'.repeat(64));
const opened: NetworkHistory = [{ kind: 'entered', group: own, at: 100_000 }];
const viewpoint = {
  group: own,
  jobs: [{ id: job, manifest: { name: 'triple' } } as JobSummary],
  now: 500_000,
  clockAheadMs: 0,
};

/** A member's report, whose steps alternate between concurrent and merged. */
const report = (...times: number[]): ClockRelationOfJob[] => [
  {
    group: other,
    job,
    relation: 'equal',
    ours: 1,
    theirs: 1,
    mergedEvents: 0,
    lastMergeAt: null,
    words: '',
    history: times.map((since, i) => ({ relation: i % 2 === 0 ? 'concurrent' : 'ahead', since })),
  },
];

test('a flood of one kind of event displaces only the oldest of that kind', () => {
  let history = opened;
  for (let i = 1; i <= 500; i++)
    history = withEvent(history, {
      kind: 'joined',
      identity: identityId('1'.repeat(64)),
      at: 100_000 + i,
    });
  expect(history).toHaveLength(eventsPerKindMax + 1);
  expect([history[0]!.at, history.at(-1)]).toEqual([100_500, opened[0]]);
});

test('a divergence is one event, however often and by whom it is reported', () => {
  const diverged = withConcurrency(opened, report(200_000), viewpoint);
  expect(diverged[0]).toMatchObject({ kind: 'concurrent', other, at: 200_000, mergedAt: null });
  const merged = withConcurrency(diverged, report(200_400, 201_000), viewpoint);
  expect(merged).toEqual([{ ...diverged[0], mergedAt: 201_000 }, ...opened]);
  expect(withConcurrency(merged, report(200_000, 202_000), viewpoint)).toBe(merged);
});

test('reports of unknown jobs, of the future, or from before this tab are ignored', () => {
  expect(withConcurrency(opened, report(200_000), { ...viewpoint, jobs: [] })).toBe(opened);
  expect(withConcurrency(opened, report(50_000, 51_000, 1e300), viewpoint)).toBe(opened);
});
