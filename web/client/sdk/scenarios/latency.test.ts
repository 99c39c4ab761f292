// Small jobs wait for messages, not for timers. Full kernels, in virtual time.
import { expect, test } from 'vitest';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

const groupOf = (donors: number, script = tripleIn(0)) =>
  TestNetwork.open('latency', { groups: 1, size: donors + 1, script });

/** How long each of `times` sequential runs of `work` takes. */
function timeEach(net: TestNetwork, times: number, work: () => Promise<unknown>) {
  const run = async () => {
    const tookMs: number[] = [];
    while (tookMs.length < times) {
      const began = net.clock.now();
      await work();
      tookMs.push(net.clock.now() - began);
    }
    return tookMs;
  };
  return net.settle(run());
}

/** Returns a function that appends an item to an open job, and waits for its result. */
async function openCalls(net: TestNetwork) {
  const job = await net.map(0, { open: true });
  const results = job[Symbol.asyncIterator]();
  return () => Promise.all([job.append({ range: [0, 1] }), results.next()]);
}

/** The slowest of several jobs, which have different stewards. */
async function slowestJobMs(net: TestNetwork, items: number, { lull } = net.tabs[0]!) {
  const code = await net.settle(net.tabs[0]!.lull.put('export default (n) => 3 * n'));
  const tookMs = await timeEach(net, 6, async () => {
    const job = await lull.submit({ name: 'triple', code, inputs: { range: [0, items] } });
    expect(await job.values()).toEqual(tripled(items));
  });
  return Math.max(...tookMs);
}

test.each([1, 3])('sequential calls take a few round trips with %d donors', async (donors) => {
  const net = await groupOf(donors);
  const tookMs = await timeEach(net, 15, await openCalls(net));
  expect(tookMs.toSorted((a, b) => a - b)[7]).toBeLessThan(15);
});

test('a short call goes to the idle donor while the other runs a long one', async () => {
  let ms = 30_000;
  const net = await groupOf(2, () => ({ ms, value: 0 }));
  await net.map(1);
  await net.clock.advance(5_000);
  ms = 0;
  expect(Math.max(...(await timeEach(net, 10, await openCalls(net))))).toBeLessThan(100);
});

test.each([10, 1_000])('a job of %d trivial items waits for no periodic check', async (items) => {
  expect(await slowestJobMs(await groupOf(1), items)).toBeLessThan(100);
});

test('the jobs of a submitter who has just joined have a steward', async () => {
  const net = await TestNetwork.open('newcomer', { groups: 0, size: 24, script: tripleIn(0) });
  await net.join('donor', true);
  await net.clock.advance(5_000);
  const newcomer = await net.join('newcomer', false);
  await net.clock.advance(1_000);
  expect(await slowestJobMs(net, 10, newcomer)).toBeLessThan(100);
});
