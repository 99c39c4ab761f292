// Checks what a long-lived connection, such as a gateway's, keeps in memory of the jobs that it has
// run.
import { queryObjects } from 'node:v8';
import { expect, test, vi } from 'vitest';
import type { Job, Lull } from '../api/types.ts';
import { AppendQueue } from '../sdk/jobs/append-queue.ts';
import { JobHandle } from '../sdk/jobs/job-handle.ts';
import { RemoteJob } from '../sdk/remote/remote-job.ts';
import { ResultReader } from '../sdk/results/result-reader.ts';
import { RunningNetwork } from './testing/running-network.ts';

vi.mock('../../protocol/limits.ts', async (original) => ({
  ...(await original<object>()),
  jobsPerIdentityMax: 4,
  recentJobsMax: 1,
}));

/** Counts the instances that survive a garbage collection, beyond those that exist now. */
function counterOf(type: new (...args: never[]) => object): () => number {
  const count = () => queryObjects(type, { format: 'count' });
  const before = count();
  return () => count() - before;
}

async function runOpenJob(net: Lull): Promise<Job> {
  const code = 'export default (n) => n * n';
  const job = await net.submit({
    name: 'squares',
    code,
    inputs: { items: [2] },
    open: true,
    autoRelease: true,
  });
  await job.append([3]);
  await job.close();
  expect(await job.values()).toEqual([4, 9]);
  return job;
}

test('archived jobs lose their readers and appends, and can be read again', async () => {
  const network = await RunningNetwork.open('archived', 1);
  const net = await network.inNode();
  const counters = [ResultReader, AppendQueue].map(counterOf);
  const oldest = await runOpenJob(net);
  for (let n = 0; n < 3; n++) await runOpenJob(net);
  await network.advance(60_000);
  expect(counters.map((count) => count())).toEqual([1, 1]);
  expect(await oldest.values()).toEqual([4, 9]);
});

test('evicted jobs leave the connection, and a handle that the program has kept says why', async () => {
  const network = await RunningNetwork.open('evicted', 1);
  const net = await network.inNode();
  const handles = counterOf(RemoteJob);
  const kept = await runOpenJob(net);
  for (let n = 0; n < 8; n++) await runOpenJob(net);
  await network.advance(60_000);
  expect([net.jobs().length, handles()]).toEqual([4, 4 + 1]);
  await expect(kept.values()).rejects.toThrow('removed to make room');
});

test("another identity's job leaves the connection when it is deleted", async () => {
  const network = await RunningNetwork.open('foreign', 1);
  const net = await network.inNode();
  const job = await runOpenJob(network.tabs[1]!.lull);
  const counters = [JobHandle, RemoteJob].map(counterOf);
  await net.find(job.id);
  expect(counters.map((count) => count())).toEqual([1, 1]);
  await job.delete();
  await network.advance(60_000);
  expect(counters.map((count) => count())).toEqual([0, 0]);
});
