// A small job whose donors leave with its results: full kernels on a virtual clock.
import { expect, test, vi } from 'vitest';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

vi.setConfig({ testTimeout: 60_000 });

const donors = [1, 2, 3, 4, 5, 6].map((n) => `donor ${n}`);

async function abandonedJob(open: boolean) {
  const net = await TestNetwork.open('lost results', {
    groups: 0,
    size: 24,
    script: tripleIn(1_000),
  });
  const submitter = await net.join('submitter', false);
  for (const name of donors) await net.join(name, true);
  await net.clock.advance(10_000);
  const job = await net.map(20, { open }, submitter);
  // Otherwise it would have a copy of every result.
  await net.setLimits([submitter], { storageMiB: 0 });
  await net.eventually(() => job.progress.committed === 20);
  await net.kill(net.tabs.slice(1));
  return { net, job };
}

test.each([true, false])(
  'lost results are recomputed for the program that submitted the job (open: %s)',
  async (open) => {
    const { net, job } = await abandonedJob(open);
    const { started } = await net.join('newcomer', true);
    const values: number[] = [];
    const read = async () => {
      for await (const result of job.asCompleted())
        if (values.push(('value' in result ? result.value : NaN) as number) === 20) break;
    };
    await net.settle(read(), 120_000);
    expect(values.toSorted((a, b) => a - b)).toEqual(tripled(20));
    expect(started.length).toBeGreaterThan(0);
  },
);

test('results are not discarded while there are no donors, since their holders may return', async () => {
  const { net, job } = await abandonedJob(false);
  const [values, runs] = [job.values(), net.runs];
  await net.clock.advance(300_000);
  expect(job.reason).toMatch(/cannot be read until/);
  for (const name of donors) await net.join(name, false);
  expect(await net.settle(values)).toEqual(tripled(20));
  expect(net.runs).toBe(runs);
});
