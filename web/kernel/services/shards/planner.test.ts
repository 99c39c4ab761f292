import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eventId } from '../../../lib/ids.ts';
import { countItems } from '../../../lib/collections/range-list.ts';
import { shardsPerGroupMax } from '../../../protocol/jobs/shard.ts';
import { runScenario } from '../../testing/scheduling/run-scenario.ts';
import { ShardScript } from '../../testing/scheduling/shard-script.ts';
import {
  planShards,
  type GroupLeases,
  type JobBacklog,
  type LeaseLoad,
  type Requester,
} from './planner.ts';

const lease = eventId('1'.repeat(64));
const idle: Requester = { workers: 10, leases: [], deliveredItems: 1e6 };

const planShard = (job: JobBacklog, requester: Requester) => planShards(job, requester)[0];

const jobWith = (items: number, changes: Partial<JobBacklog> = {}): JobBacklog => ({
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
const holding = (items: number, changes: Partial<LeaseLoad> = {}): GroupLeases => ({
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

test.each<[string, JobBacklog, Partial<Requester>, number]>([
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
    reason: 'stolen',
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
    reason: 'stolen',
    stolenFrom: lease,
  });
  expect(planShard(jobWith(0, { ...blocked, stalledMs: 600_000 }), idle)).toBeUndefined();
});

test('the items of a stalled group are repeated once, unless they have checkpoints', () => {
  const straggler = holding(3, { stalledMs: 30_000 });
  expect(planShard(jobWith(0, { others: [straggler] }), idle)).toEqual({
    round: 0,
    ranges: [[0, 3]],
    reason: 'stalled',
  });
  expect(planShard(jobWith(0, { others: [straggler, holding(3)] }), idle)).toBeUndefined();
  expect(planShard(jobWith(0, { others: [straggler], maySpeculate: false }), idle)).toBeUndefined();
});

/** A group whose donors take these seconds per item, and run items 0, 1, … */
const running = (...seconds: number[]): GroupLeases => ({
  ...holding(seconds.length),
  tail: {
    stragglers: seconds.map((each, item) => ({
      range: [item, item + 1],
      itemMs: 1_000 * each,
      partMs: 1_000 * each,
      progress: 0,
    })),
    spareMs: [],
  },
});

test.each<[string, GroupLeases[], number[], [number, number][]]>([
  ['the slowest runs, one for each faster worker', [running(20, 60, 40)], [5, 10], [[1, 3]]],
  ['nothing for workers that are no faster', [running(20, 60)], [10, 20], [[1, 2]]],
  ['nothing that is done before it could be delivered', [running(4)], [1], []],
  ['nothing that a third group runs fast enough', [running(60), running(10)], [10], []],
  ['nothing that a third group is about to start', [running(60), holding(1)], [10], []],
  ['an item that two groups run slowly', [running(60), running(30)], [10, 10], [[0, 1]]],
  ['no item that three groups have', [running(60), running(60), running(60)], [10], []],
])('at the end of a job, an idle group copies %s', (_name, others, seconds, ranges) => {
  const tail = { stragglers: [], spareMs: seconds.map((each) => 1_000 * each) };
  expect(planShard(jobWith(0, { others }), { ...idle, tail })?.ranges ?? []).toEqual(ranges);
});

test('a group holds a limited number of shards', () => {
  const free = Array.from({ length: 300 }, (_, round) => ({
    range: [round, round + 1] as const,
    round,
  }));
  const plans = planShards(jobWith(300, { free }), { ...idle, ...holding(1), workers: 400 });
  expect(plans).toHaveLength(shardsPerGroupMax - 1);
});

test('open jobs are sharded as open-jobs.txt says', async () => {
  const path = join(import.meta.dirname, 'open-jobs.txt');
  await expect(runScenario(readFileSync(path, 'utf8'), ShardScript)).toMatchFileSnapshot(path);
});
