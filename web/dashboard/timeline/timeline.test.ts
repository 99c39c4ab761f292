import { expect, test } from 'vitest';
import { alignedParts, type Interval } from '../../data/timing/intervals.ts';
import { eventId, groupId, identityId, peerId } from '../../lib/ids.ts';
import type { LeaseChange } from '../../protocol/contracts/ledger-shards.ts';
import { busyCores, groupIdleShare, lanesOf, ticksOf } from './lane-layout.ts';
import {
  leaseTasks,
  partTasks as tasksOf,
  serialMs,
  markStragglers,
  tasksSince,
  type Task,
} from '../sources/timeline-tasks.ts';

const bounds = { start: 0, end: 10_000 };
const part = (donor: string, at: number, tookMs = 1_000) => ({
  by: identityId(donor.repeat(64)),
  at,
  tookMs,
  range: [0, 1] as [number, number],
  partial: false,
});
const partTasks = (parts: ReturnType<typeof part>[], within: Interval) =>
  tasksOf(alignedParts(parts, within));
const drawn = (tasks: readonly Task[]) =>
  tasks.map(({ state, start, end }) => `${state} ${start}-${end}`);

test('a wrong clock shifts only its own donor, and keeps durations and gaps', () => {
  const parts = [
    part('a', 5_000),
    part('b', -60_000),
    part('b', -57_000),
    part('c', 90_000),
    part('c', 92_000),
  ];
  expect(drawn(partTasks(parts, bounds))).toEqual([
    'computing 4000-5000',
    'computing 0-1000',
    'computing 3000-4000',
    'computing 7000-8000',
    'computing 9000-10000',
  ]);
});

test('a lease is drawn as its deliveries and its rest, in any order of arrival', () => {
  const ids = {
    event: eventId('1'.repeat(64)),
    lease: eventId('1'.repeat(64)),
    by: peerId(`${'2'.repeat(32)}-${'2'.repeat(16)}`),
  };
  const group = groupId('3'.repeat(32));
  const changes: LeaseChange[] = [
    {
      ...ids,
      kind: 'delivered',
      at: 4_000,
      ranges: [[0, 4]],
      group,
      round: 0,
      tookMs: 8_000,
      failed: [],
    },
    { ...ids, kind: 'leased', at: 1_000, ranges: [[0, 10]], group },
    { ...ids, kind: 'revoked', at: 2_000, ranges: [[8, 10]] },
  ];
  expect(drawn(leaseTasks(changes, bounds))).toEqual(['computing 1000-4000', 'running 4000-10000']);
  expect(serialMs(leaseTasks(changes, bounds), 4, 2)).toBe(4_000);
  changes.push({ ...ids, kind: 'revoked', at: 6_000, ranges: [[4, 8]] });
  expect(drawn(leaseTasks(changes, bounds))).toEqual(['computing 1000-4000', 'revoked 4000-6000']);
});

test('surplus work does not raise the speed-up', () => {
  expect(serialMs(partTasks([part('a', 1_000), part('b', 1_000)], bounds), 1, 1)).toBe(1_000);
});

test('computes busy cores, idle time and stragglers', () => {
  const tasks = partTasks(
    [part('a', 1_000), part('a', 2_000), part('a', 4_000, 4_000), part('a', 9_000)],
    bounds,
  );
  expect(lanesOf(tasks).map((lane) => groupIdleShare(lane, bounds))).toEqual([0.5]);
  expect(busyCores(tasks, bounds, 5)).toEqual([2, 1, 0, 0, 0.5]);
  expect(markStragglers(tasks, 1).map(({ state }) => state)).toEqual([
    'computing',
    'computing',
    'straggler',
    'computing',
  ]);
});

test('a clipped task still counts as one busy core', () => {
  expect(
    tasksSince(partTasks([part('a', 1_000), part('a', 6_000, 4_000)], bounds), 5_000),
  ).toMatchObject([{ start: 5_000, cpuMs: 1_000 }]);
});

test('ticks are round times', () => {
  expect(ticksOf(400_000).map(({ label }) => label)).toEqual(['0', '2 min', '4 min', '6 min']);
});
