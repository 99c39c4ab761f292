import { expect, test } from 'vitest';
import { RunningNetwork } from './testing/running-network.ts';

test('a program that awaits a job is told once that no donor is online', async () => {
  const network = await RunningNetwork.open('nobody', 0);
  const net = await network.inNode();
  const spec = { code: 'export default (n) => n * n', inputs: { items: [2, 3] } };
  const early = await net.submit({ ...spec, name: 'Early' });
  const late = await net.submit({ ...spec, name: 'Late' });
  const values = early.values();
  await network.advance(60_000);
  expect(network.waits).toEqual(['Early: Waiting for a donor to join.']);

  const done = late.done;
  expect(network.waits.slice(1)).toEqual(['Late: Waiting for a donor to join.']);
  await network.addDonor();
  expect([await values, await done]).toEqual([[4, 9], 'done']);
});

test('a job that stalls again for the same reason is reported again', async () => {
  const network = await RunningNetwork.open('again', 0);
  const net = await network.inNode();
  const job = await net.submit({ code: 'export default (n) => n', inputs: { items: [1] } });
  const done = job.done;
  await network.advance(30_000);
  await job.pause();
  await network.advance(5_000);
  await job.resume();
  await network.advance(30_000);
  expect(network.waits).toEqual(Array(2).fill(`${job.name}: Waiting for a donor to join.`));
  await job.cancel();
  expect(await done).toBe('cancelled');
});
