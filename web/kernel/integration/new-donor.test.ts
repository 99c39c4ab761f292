// How soon a donor that joins a running job commits its first results. Uses full kernels.
import { expect, test } from 'vitest';
import { unwrap } from '../../lib/outcome.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { TestGroup, type TestPeer } from '../testing/test-group.ts';

const itemMs = 50;

async function groupWithJob(seed: string) {
  const group = new TestGroup({ seed, script: () => ({ ms: itemMs, value: 1 }) });
  const submitter = await group.start('sue');
  const keeper = await group.start('kay');
  await group.donate(keeper);
  await group.joined([submitter, keeper], 1);
  const job = await group.submit(submitter, 100_000);
  const contributed = async ({ kernel }: TestPeer) =>
    unwrap(await group.clock.finish(kernel.bus.ask(schedulerContract.getState, {}))).body;
  return { group, submitter, keeper, job, contributed };
}

test('a new donor commits the finished items of its first part early, and every item once', async () => {
  const { group, submitter, job, contributed } = await groupWithJob('first part');
  // Long enough for parts to grow to one second.
  await group.clock.advance(10_000);
  const donor = await group.start('dan');
  await group.donate(donor);
  await group.clock.until(
    async () => (await contributed(donor)).running > 0,
    10_000,
    'a part that runs',
  );
  const began = group.clock.now();
  await group.clock.until(
    async () => (await contributed(donor)).partsDone === 1,
    10_000,
    'something handed in',
  );
  const tookMs = group.clock.now() - began;
  const early = (await contributed(donor)).itemsDone;
  expect(early).toBeGreaterThan(0);
  expect(early * itemMs).toBeLessThan(500);
  expect(tookMs).toBeLessThan(500);
  // The rest of that part does not become a new part, and later parts are committed in full.
  await group.clock.until(
    async () => (await contributed(donor)).partsDone === 2,
    10_000,
    'a second part',
  );
  expect((await contributed(donor)).itemsDone * itemMs).toBeGreaterThan(1_000);
  const told = unwrap(
    await group.clock.finish(submitter.kernel.bus.ask(ledgerContract.getFold, { job })),
  ).body;
  expect(told.surplusItems).toBe(0);
});
