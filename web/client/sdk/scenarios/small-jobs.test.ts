// Among one submitter's jobs of equal priority, the small ones come first, and none starves.
import { expect, test } from 'vitest';
import { scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';
import type { JobSpec } from '../../api/types.ts';
// This module is loaded up front, because a lazy import takes real time.
import '../runtimes/python-packages.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

const python = { runtime: 'python', checkpoints: false } as const;

test.each([
  ['in a network of one group', { groups: 1, size: 3, viewers: 1 }],
  ['if all donors are in another group', { groups: 2, size: 2, viewers: 2 }],
])("a small job overtakes its submitter's older, larger job %s", async (_name, shape) => {
  const net = await TestNetwork.open('overtaking', { ...shape, script: tripleIn(1_000) });
  await net.map(1_000);
  await net.clock.advance(20_000);
  expect(await net.settle((await net.map(10)).values(), 30_000)).toEqual(tripled(10));
});

/** A submitter, and one donor. */
async function withDonor(cores: number, { loadMs = 0, itemMs = 1_000 } = {}) {
  const net = await TestNetwork.open('own jobs', { groups: 0, size: 2 });
  await net.join('submitter', false);
  const sandbox = scriptedSandbox(net.clock, (n) => ({ ms: itemMs, value: 3 * n }), { loadMs });
  await net.donate(await net.join('donor', false, { sandbox, cores: 8 }), cores);
  await net.clock.advance(10_000);
  return { net, sandbox };
}

/** An open job that makes a new call whenever one returns. */
async function startPool(net: TestNetwork, inFlight: number, options: Partial<JobSpec> = {}) {
  const job = await net.map(0, { open: true, ...options });
  await net.settle(job.append({ range: [0, inFlight] }));
  void (async () => {
    for await (const _ of job) void job.append({ range: [0, 1] });
  })();
  return job;
}

test.each([1, 4])('a small job gets its turn beside a pool on %d cores', async (cores) => {
  const { net } = await withDonor(cores);
  await startPool(net, 12);
  await net.clock.advance(3_000);
  expect(await net.settle((await net.map(20)).values(), 45_000 / cores)).toEqual(tripled(20));
});

test.each([1, 3])('two pools and a huge job all get some of %d cores', async (cores) => {
  const { net } = await withDonor(cores);
  const jobs = [await net.map(5_000), await startPool(net, 8), await startPool(net, 12)];
  await net.clock.advance(60_000 / cores);
  for (const { progress } of jobs) expect(progress.committed).toBeGreaterThan(5);
});

test('a job of one item passes a Python pool that has the interpreters of all cores', async () => {
  const { net } = await withDonor(3);
  await startPool(net, 30, python);
  await net.clock.advance(5_000);
  for (const options of [{}, python])
    expect(await net.settle((await net.map(1, options)).values(), 5_000)).toEqual([0]);
});

test("a small JavaScript job does not wait for the end of Python's turn", async () => {
  const { net, sandbox } = await withDonor(1, { loadMs: 10_000, itemMs: 200 });
  await net.map(1_000, python);
  await net.clock.advance(12_000);
  expect(await net.settle((await net.map(1)).values(), 15_000)).toEqual([0]);
  expect(sandbox.opened).toHaveLength(2);
});

test('jobs that load slowly lose little time by taking turns', async () => {
  const { net } = await withDonor(1, { loadMs: 2_000 });
  const jobs = [await net.map(500), await net.map(501)];
  await net.clock.advance(100_000);
  const [first, second] = jobs.map(({ progress }) => progress.committed);
  expect(second).toBeGreaterThan(15);
  expect(first! + second!).toBeGreaterThan(75);
});

test('a small job waits for one long item of its submitter, and not for a second', async () => {
  const { net } = await withDonor(1, { itemMs: 100_000 });
  await net.map(50);
  await net.clock.advance(10_000);
  expect(await net.settle((await net.map(1)).values(), 200_000)).toEqual([0]);
});
