import { expect, test } from 'vitest';
import { jobId } from '../../../../lib/ids.ts';
import { unwrap } from '../../../../lib/outcome.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import { TestNetwork, tripleIn } from '../../testing/test-network.ts';

const shapes = [
  ['its own group', { groups: 1, size: 3, viewers: 1 }],
  ['another group', { groups: 2, size: 2, viewers: 2 }],
] as const;

test.each(shapes)(
  'the first poll of a long item in %s shows it running, and its job queued',
  async (seed, shape) => {
    const net = await TestNetwork.open(seed, { ...shape, script: tripleIn(100_000) });
    const job = await net.map(1, { limits: { itemMs: 200_000 } });
    await net.clock.advance(20_000);
    expect([job.state, job.progress.running]).toEqual(['queued', 1]);
  },
);

test.each(['pause', 'cancel'] as const)(
  'nothing of a sharded job is running after %s',
  async (stop) => {
    const net = await TestNetwork.open(stop, {
      groups: 2,
      size: 2,
      viewers: 2,
      script: tripleIn(500),
    });
    const job = await net.map(2_000);
    await net.eventually(() => job.progress.committed > 0 && job.progress.running > 10);
    await net.settle(job[stop]());
    await net.clock.advance(3_000);
    expect(job.progress.running).toBe(0);
  },
);

test('a job that no donor can run does not hold up the next one', async () => {
  const net = await TestNetwork.open('too much memory', {
    groups: 3,
    size: 2,
    viewers: 2,
    script: tripleIn(100),
  });
  await net.setLimits(net.tabs, { memoryMiB: 256 });
  const refused = await net.map(100, { limits: { memoryMiB: 1_024 } });
  await net.eventually(() => refused.progress.running > 0);
  const submittedAt = net.clock.now();
  await net.map(100);
  await net.eventually(() => net.runs > 0);
  expect(net.clock.now() - submittedAt).toBeLessThan(6_000);
});

test('the health of results counts their copies in other groups beside the submitter’s own', async () => {
  const net = await TestNetwork.open('health', {
    groups: 2,
    size: 2,
    viewers: 2,
    script: tripleIn(100),
  });
  const job = await net.map(10);
  await net.settle(job.values());
  await net.clock.advance(20_000);
  const { bus } = net.tabs[0]!.kernel;
  const query = { job: jobId(job.id), from: 0, max: 1, view: 'root' } as const;
  const id = unwrap(await net.settle(bus.ask(ledgerContract.listDecided, query))).body.spans[0]!
    .result;
  const heldBy = async (remote: boolean) =>
    unwrap(await net.settle(bus.ask(blocksContract.getHealth, { id, remote }))).body.held;
  expect([await heldBy(false), await heldBy(true)]).toEqual([1, 3]);
});
