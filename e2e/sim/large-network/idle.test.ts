// The traffic of an idle group, which a donor's connection carries all day.
import { expect, it } from 'vitest';
import { soakTest } from '../../harness/soak-test.ts';
import { submitScaleJob } from './workload.ts';
import { scalePlanOf, type ScaleOptions, plainJob } from './plan.ts';
import { ScaleWorld } from './world.ts';
import { fetchDecidedSpans, simJobsOf } from '../drivers/workload.ts';
import type { SimJob } from '../scenario/sim-job.ts';
import { itemScriptOf } from '../scenario/item-scripts.ts';

/** From the first join until all links are up and all members know each other. */
const settleMs = 20_000;
const idleMs = 30_000;

/** Forms a group, and measures what each member sends per second from then on. */
async function idleGroup(options: ScaleOptions, jobs: readonly SimJob[] = []) {
  const plan = scalePlanOf(options);
  const world = new ScaleWorld(options, plan, itemScriptOf(jobs));
  for (const tab of world.tabs)
    world.clock.after(plan.startMs[tab.number]!, () => void world.start(tab));
  await world.clock.advance(settleMs);
  const rates = async (ms: number) => {
    const before = { messages: world.traffic.messages, bytes: world.traffic.bytes };
    await world.clock.advance(ms);
    const rate = (now: number, then: number) => (now - then) / options.peers / (ms / 1_000);
    return {
      messages: rate(world.traffic.messages, before.messages),
      bytes: rate(world.traffic.bytes, before.bytes),
    };
  };
  return { world, rates };
}

it('a member of an idle group of twenty sends at most 100 bytes and one message a second', async () => {
  const { world, rates } = await idleGroup({
    seed: 'idle',
    peers: 20,
    groups: 1,
    churn: 0,
    jobs: 0,
    lossShare: 0,
  });
  const { messages, bytes } = await rates(idleMs);
  console.log(
    `idle in a group of 20: each sends ${messages.toFixed(1)} messages and ${bytes.toFixed(0)} bytes a second`,
  );
  expect(world.violations.list).toEqual([]);
  expect(messages).toBeLessThan(1);
  expect(messages).toBeGreaterThan(0.2);
  expect(bytes).toBeLessThan(100);
});

soakTest('eighty ended jobs add little idle traffic', async () => {
  const plans = Array.from({ length: 80 }, (_, number) => ({
    ...plainJob,
    atMs: 0,
    submitter: number % 3,
    items: 4,
    itemMs: 20,
  }));
  const jobs = simJobsOf('eighty', plans);
  const { world, rates } = await idleGroup(
    { seed: 'eighty', peers: 3, groups: 1, churn: 0, jobs: 0, lossShare: 0 },
    jobs,
  );
  const withNone = await rates(2 * idleMs);
  for (const job of jobs) void submitScaleJob(world, job);
  const { bus } = world.live[0]!.process!.kernel;
  const isDone = async ({ id, plan }: SimJob) =>
    id !== undefined &&
    (await fetchDecidedSpans(bus, id))?.reduce(
      (items, { range }) => items + range[1] - range[0],
      0,
    ) === plan.items;
  for (let waits = 0; !(await Promise.all(jobs.map(isDone))).every(Boolean); waits++) {
    expect(waits).toBeLessThan(120);
    await world.clock.advance(1_000);
  }
  // Wait until the last events are replicated, stored and cleaned up.
  await world.clock.advance(settleMs);
  const withJobs = await rates(2 * idleMs);
  console.log(
    `idle with none and with 80 ended jobs: each sends ${withNone.bytes.toFixed(0)} and ${withJobs.bytes.toFixed(0)} bytes a second`,
  );
  expect(world.violations.list).toEqual([]);
  expect(withJobs.bytes).toBeLessThan(1.25 * withNone.bytes);
});
