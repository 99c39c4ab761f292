import { expect, test } from 'vitest';
import { RunningNetwork } from './testing/running-network.ts';

const spec = { name: 'Squares', code: 'export default (n) => n * n', inputs: { items: [2, 3] } };

test('close waits until a donor has a job that was submitted for later', async () => {
  const network = await RunningNetwork.open('night', 0);
  const net = await network.inNode();
  const job = await net.submit(spec);
  const closing = net.close();
  expect(await network.nextNotice()).toContain(`Only this process has job ${job.id}.`);
  await network.addDonor();
  await closing;
  expect(network.notices).toHaveLength(1);
});

test('close names a job that the program gave up on, but nothing cancelled or deleted', async () => {
  const network = await RunningNetwork.open('given up', 0);
  const net = await network.inNode();
  await (await net.submit(spec)).cancel();
  const job = await net.submit(spec);
  await net.deleteFile(await net.put('deleted'));
  const values = job.values().catch((error: unknown) => error);
  await net.close();
  expect(await values).toMatchObject({ code: 'aborted' });
  expect(network.notices).toEqual([
    `Closed while no other online peer had job ${job.id}, which may now be lost.`,
  ]);
});
