import { expect, test } from 'vitest';
import { eventId } from '../../lib/ids.ts';
import { countItems } from '../../lib/collections/range-list.ts';
import {
  planShard,
  type GroupLoad,
  type JobLoad,
  type LeaseLoad,
  type Requester,
} from './planner.ts';

const lease = eventId('1'.repeat(64));
const idle: Requester = { workers: 10, leases: [], deliveredItems: 1e6 };

const jobWith = (items: number, changes: Partial<JobLoad> = {}): JobLoad => ({
  free: items === 0 ? [] : [{ range: [0, items], round: 0 }],
  freeItems: items,
  undecidedItems: items,
  itemMs: 999,
  stalledMs: 0,
  eventsLeft: 100_000,
  affordableItems: Infinity,
  maySpeculate: true,
  others: [],
  ...changes,
});

/** A group of ten workers, each of which has started one of its `items`. */
const holding = (items: number, changes: Partial<LeaseLoad> = {}): GroupLoad => ({
  workers: 10,
  leases: [
    {
      lease,
      round: 0,
      pending: [[0, items]],
      unstarted: items > 10 ? [[10, items]] : [],
      ageMs: 0,
      stalledMs: 0,
      ...changes,
    },
  ],
});

test.each<[string, JobLoad, Partial<Requester>, number]>([
  [
    'one item per worker until an item has been measured',
    jobWith(10_000, { itemMs: null }),
    {},
    10,
  ],
  ['at most a minute of work', jobWith(10_000), {}, 600],
  ['its share of half the remaining work', jobWith(1_000, { others: [holding(10)] }), {}, 250],
  ['at least ten seconds of work', jobWith(120), {}, 100],
  ['at most twice what it has delivered', jobWith(10_000), { deliveredItems: 70 }, 140],
  ['more when the root ledger is nearly full', jobWith(10_000, { eventsLeft: 160 }), {}, 1_000],
  ["no more than the job's total time allows", jobWith(10_000, { affordableItems: 7 }), {}, 7],
  ['nothing while it has enough work', jobWith(10_000), holding(200), 0],
  ['no item that has failed there', jobWith(50), { failed: new Map([[0, [[0, 45]]]]) }, 5],
])('a group gets %s', (_name, job, requester, items) => {
  expect(countItems(planShard(job, { ...idle, ...requester })?.ranges ?? [])).toBe(items);
});

test('an idle group steals the last unstarted items of the longest backlog', () => {
  expect(planShard(jobWith(0, { others: [holding(110), holding(210)] }), idle)).toEqual({
    round: 0,
    ranges: [[110, 210]],
    stolenFrom: lease,
  });
});

test('a short backlog is not stolen', () => {
  expect(planShard(jobWith(0, { others: [holding(30)] }), idle)).toBeUndefined();
});

test('items that a group does not start are stolen, less often the longer the job stalls', () => {
  const blocked = {
    itemMs: null,
    others: [holding(3, { unstarted: [[0, 3]], stalledMs: 30_000 })],
  };
  expect(planShard(jobWith(0, blocked), idle)).toEqual({
    round: 0,
    ranges: [[0, 3]],
    stolenFrom: lease,
  });
  expect(planShard(jobWith(0, { ...blocked, stalledMs: 600_000 }), idle)).toBeUndefined();
});

test('stragglers are repeated once, unless they have checkpoints', () => {
  const straggler = holding(3, { stalledMs: 30_000 });
  expect(planShard(jobWith(0, { others: [straggler] }), idle)).toEqual({
    round: 0,
    ranges: [[0, 3]],
  });
  expect(planShard(jobWith(0, { others: [straggler, holding(3)] }), idle)).toBeUndefined();
  expect(planShard(jobWith(0, { others: [straggler], maySpeculate: false }), idle)).toBeUndefined();
});
