// A job of long items does not keep the cores from another submitter. Full kernels.
import { expect, test } from 'vitest';
import { soakTest } from '../../../../e2e/harness/soak-test.ts';
import { scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';
import type { Sandbox } from '../../../platform/ports.ts';
import { TestNetwork, tripled } from '../testing/test-network.ts';

const longMs = 900_000;
const limits = { itemMs: 86_400_000 };

/** `longStarts` lists each start of a long item. */
async function networkOf(donors: number) {
  const net = await TestNetwork.open('long runs', { groups: 0, size: 24 });
  const longStarts: number[] = [];
  const [patient, hurried] = [await net.join('patient', false), await net.join('hurried', false)];
  for (let n = 0; n < donors; n++) {
    const short = scriptedSandbox(net.clock, (index) => ({ ms: 5_000, value: 3 * index }));
    const long = scriptedSandbox(net.clock, (index) => {
      longStarts.push(index);
      return { ms: longMs, value: 3 * index };
    });
    const sandbox: Sandbox = {
      warm: () => undefined,
      open: (job, host) => (job.itemMs === limits.itemMs ? long : short).open(job, host),
    };
    await net.join(`donor ${n}`, true, { sandbox });
  }
  await net.clock.advance(5_000);
  return { net, patient, hurried, longStarts };
}

soakTest('a submitter who has waited a minute gets half of the cores, and keeps them', async () => {
  const { net, patient, hurried, longStarts } = await networkOf(4);
  await net.map(100, { limits }, patient);
  await net.clock.advance(100_000);
  const job = await net.map(80, {}, hurried);
  // A minute, then 400 s of work on two cores.
  expect(await net.settle(job.values(), 300_000)).toEqual(tripled(80));
  expect(longStarts.length).toBeLessThanOrEqual(4 + 2);
});

test('a job of one item stops only one run', async () => {
  const { net, patient, hurried, longStarts } = await networkOf(4);
  await net.map(100, { limits }, patient);
  await net.clock.advance(100_000);
  expect(await net.settle((await net.map(1, {}, hurried)).values(), 90_000)).toEqual([0]);
  await net.clock.advance(10_000);
  expect(longStarts).toHaveLength(4 + 1);
});

test('an item without checkpoints is stopped only once, so that both jobs end', async () => {
  const { net, patient, hurried, longStarts } = await networkOf(1);
  const long = await net.map(1, { limits }, patient);
  await net.clock.advance(100_000);
  expect(await net.settle((await net.map(2, {}, hurried)).values(), 90_000)).toEqual(tripled(2));
  await net.clock.advance(100_000);
  const second = await net.map(3, {}, hurried);
  expect(await net.settle(long.values(), longMs)).toEqual([0]);
  expect(await net.settle(second.values())).toEqual(tripled(3));
  expect(longStarts).toEqual([0, 0]);
});

test('an item that its donor has interrupted still yields to another submitter', async () => {
  const { net, patient, hurried } = await networkOf(1);
  await net.map(1, { limits }, patient);
  for (const donates of [false, true]) {
    await net.clock.advance(20_000);
    await net.settle(net.tabs[2]!.lull.donate(donates));
  }
  await net.clock.advance(100_000);
  expect(await net.settle((await net.map(2, {}, hurried)).values(), 90_000)).toEqual(tripled(2));
});
