// Results that are read in order do not wait long for one slow donor. Full kernels, in virtual time.
import { expect, test } from 'vitest';
import { scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';
import type { Job } from '../../api/types.ts';
import { TestNetwork, tripleIn } from '../testing/test-network.ts';

const items = 120;

/** Reads all results in order, and returns the longest wait for one. */
function longestWaitMs(net: TestNetwork, job: Job): Promise<number> {
  const read = async () => {
    let [longestMs, lastAt, count] = [0, net.clock.now(), 0];
    for await (const { value } of job.each()) {
      expect(value).toBe(3 * count);
      [longestMs, lastAt] = [Math.max(longestMs, net.clock.now() - lastAt), net.clock.now()];
      if (++count === items) break;
    }
    return longestMs;
  };
  return net.settle(read());
}

test.each([
  ['a job', 1, {}],
  ['an open job', 1, { open: true }],
  ['a job with checkpoints', 1, { checkpoints: true }],
  ['a job with two votes', 2, { redundancy: 2 }],
] as const)('%s gets past a slow donor with several cores', async (_, quick, options) => {
  const script = (index: number, tab: string) => ({
    ms: tab === 'slow' ? 100_000 : 400,
    value: 3 * index,
  });
  const net = await TestNetwork.open('slow donor', { groups: 0, size: 4, script });
  for (let n = 0; n <= quick; n++) await net.join(`tab ${n}`, n > 0);
  await net.donate(await net.join('slow', false, { cores: 4 }), 2);
  await net.clock.advance(10_000);
  expect(await longestWaitMs(net, await net.map(items, options))).toBeLessThan(25_000);
});

test('a job gets past a donor that becomes slow', async () => {
  const script = (index: number, tab: string) => ({
    ms: tab === 'tab 2' && index > 20 ? 100_000 : 400,
    value: 3 * index,
  });
  const net = await TestNetwork.open('slowing', { groups: 1, size: 3, script });
  expect(await longestWaitMs(net, await net.map(items))).toBeLessThan(25_000);
});

test('items that are just long are soon no longer copied', async () => {
  const isLong = (index: number) => index % 20 === 10;
  const script = (index: number) => ({ ms: isLong(index) ? 40_000 : 400, value: 3 * index });
  const net = await TestNetwork.open('long items', { groups: 1, size: 4, script });
  await net.settle((await net.map(items)).values());
  const longRuns = net.tabs.flatMap(({ started }) => started.filter(isLong));
  expect(longRuns.length).toBeLessThanOrEqual(items / 20 + 2);
});

test('a donor whose first part is copied while it starts still gets going', async () => {
  const net = await TestNetwork.open('slow start', { groups: 0, size: 3, script: tripleIn(400) });
  for (const name of ['submitter', 'quick']) await net.join(name, name === 'quick');
  const sandbox = scriptedSandbox(net.clock, (n) => ({ ms: 400, value: 3 * n }), {
    loadMs: 30_000,
  });
  await net.join('late', true, { sandbox });
  await net.clock.advance(10_000);
  await net.settle((await net.map(items)).values());
  expect(sandbox.opened).toHaveLength(1);
});
