// Tests a generator as a job's input.
import { expect, onTestFinished, test, vi } from 'vitest';
import { describeEachClient } from './testing/each-client.ts';
import { RunningNetwork } from './testing/running-network.ts';

const double = (n: number) => 2 * n;
const doubled = (length: number) => Array.from({ length }, (_, n) => 2 * n);

function counter(end = Infinity, error?: Error) {
  const state = { read: 0, isClosed: false };
  function* numbers() {
    try {
      while (state.read < end) yield state.read++;
      if (error) throw error;
    } finally {
      state.isClosed = true;
    }
  }
  return { state, numbers: numbers() };
}

function spyOnWarnings() {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  return () => warn.mock.calls.flat();
}

describeEachClient((connect) => {
  async function open() {
    const network = await RunningNetwork.open('generators', 1);
    return { network, net: await connect(network) };
  }

  test('every item gets its result, whether or not anybody reads them', async () => {
    const { net } = await open();
    expect(await net.map(double, counter(500).numbers).values()).toEqual(doubled(500));
    expect(await net.map(double, counter(0).numbers).values()).toEqual([]);
    const { numbers, state } = counter(100);
    const job = await net.submit({ code: 'export default (n) => 2 * n', inputs: numbers });
    expect(state.isClosed).toBe(true);
    expect([await job.done, await job.values()]).toEqual(['done', doubled(100)]);
  });

  test('a slow loop holds an endless generator back, and leaving the loop closes it', async () => {
    const { net, network } = await open();
    const { numbers, state } = counter();
    const job = net.map(double, numbers);
    for await (const { index } of job.each()) {
      await network.advance(1_000);
      if (index === 30) break;
    }
    expect(state.read).toBeLessThan(400);
    expect([await job.done, state.isClosed]).toEqual(['cancelled', true]);
    await expect(job.values()).rejects.toMatchObject({ code: 'job-ended' });
  });

  test("the generator's error follows the results before it", async () => {
    const { net } = await open();
    const error = new Error('The disk is gone.');
    const job = net.map(double, counter(40, error).numbers);
    const values: number[] = [];
    const loop = async () => {
      for await (const { value } of job.each()) values.push(value);
    };
    await expect(loop()).rejects.toBe(error);
    expect([values, job.state]).toEqual([doubled(40), 'cancelled']);
    await expect(job.values()).rejects.toBe(error);
  });

  test('an item that cannot be sent is named, and another job can take those before it', async () => {
    spyOnWarnings();
    const { net } = await open();
    const job = net.map((item) => item, [...doubled(50), () => 1].values());
    await expect(job.values()).rejects.toThrow('Item 50 cannot be sent: a function.');
    const next = net.map((item) => item, { results: job, failed: 'skip' });
    expect(await next.values()).toEqual(doubled(50));
  });

  test('without a loop, that error is a warning', async () => {
    const warnings = spyOnWarnings();
    const { net } = await open();
    expect(await net.map(double, counter(3, new Error('No more.')).numbers).done).toBe('cancelled');
    expect(warnings()).toEqual([expect.stringMatching(/only 3 items.*No more/)]);
  });
});

test('a job that waits for donors reads little, and closing the connection says so', async () => {
  const warnings = spyOnWarnings();
  const network = await RunningNetwork.open('no donors', 0);
  const net = await network.inNode();
  const { numbers, state } = counter();
  await net.map(double, numbers).ready;
  await network.advance(60_000);
  await net.close({ wait: false });
  await network.advance(1_000);
  expect(state).toEqual({ read: 16, isClosed: true });
  expect(warnings()).toEqual([expect.stringMatching(/only 16 items.*connection ended/)]);
});

test('a generator may wait for the result of its last item', async () => {
  const net = (await RunningNetwork.open('feedback', 1)).inPage();
  let answer: (value: number) => void = () => undefined;
  async function* powers() {
    for (let n = 1; n < 20; n = await new Promise<number>((resolve) => (answer = resolve))) yield n;
  }
  const job = net.map(double, powers());
  for await (const { value } of job.each()) answer(value);
  expect(job.progress.committed).toBe(5);
});
