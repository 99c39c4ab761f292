// A small job whose donors leave with its results: full kernels on a virtual clock.
import { expect, test } from 'vitest';
import { unwrap } from '../../../lib/outcome.ts';
import { goneAfterMs } from '../../../protocol/limits.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

const donors = [1, 2, 3, 4, 5, 6].map((n) => `donor ${n}`);

async function abandonedJob(open: boolean, { transient = false, itemMs = 1_000 } = {}) {
  const net = await TestNetwork.open('lost results', {
    groups: 0,
    size: 24,
    script: tripleIn(itemMs),
  });
  // Small results arrive with their manifests, which it would fetch for the job's statement.
  const submitter = await net.join('submitter', false, { without: ['usage'] });
  for (const name of donors) await net.join(name, true);
  await net.clock.advance(10_000);
  const job = await net.map(20, { open, transient }, submitter);
  // Otherwise it would have a copy of every result.
  await net.setLimits([submitter], { storageMiB: 0 });
  await net.eventually(() => job.progress.committed === 20);
  // Transient results reach the disks a moment later.
  await net.clock.advance(1_000);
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

test.each([true, false])(
  'only a waiting caller has results recomputed once their holders are gone (transient: %s)',
  async (transient) => {
    const { net, job } = await abandonedJob(false, { transient, itemMs: 100 });
    await net.clock.advance(goneAfterMs);
    await net.join('newcomer', true);
    const [values, runs] = [job.values(), net.runs];
    await net.clock.advance(goneAfterMs);
    expect(net.runs > runs).toBe(transient);
    expect(await net.settle(values, 120_000)).toEqual(tripled(20));
  },
);

test("a waiting caller's costly results survive a reload of their holders", async () => {
  const { net, job } = await abandonedJob(false, { transient: true, itemMs: 12_000 });
  await net.clock.advance(goneAfterMs);
  await net.join('newcomer', true);
  const [values, runs] = [job.values(), net.runs];
  await net.clock.advance(4_000);
  for (const name of donors) await net.join(name, false);
  expect(await net.settle(values)).toEqual(tripled(20));
  expect(net.runs).toBe(runs);
});

test('results are not discarded while there are no donors, since their holders may return', async () => {
  const { net, job } = await abandonedJob(false);
  const [values, runs] = [job.values(), net.runs];
  await net.clock.advance(300_000);
  expect(job.reason).toMatch(/cannot be read until/);
  for (const name of donors) await net.join(name, false);
  expect(await net.settle(values)).toEqual(tripled(20));
  expect(net.runs).toBe(runs);
});

test('lost results are recomputed for a submitter who has reopened the page', async () => {
  const { net, job } = await abandonedJob(false);
  await net.kill(net.tabs);
  await net.join('newcomer', true);
  const { lull } = await net.join('submitter', false);
  const values = lull.find(job.id).then((found) => found.values());
  expect(await net.settle(values, 120_000)).toEqual(tripled(20));
});

test('another identity gets an error for lost results', async () => {
  const { net, job } = await abandonedJob(false);
  const { lull } = await net.join('newcomer', true);
  await net.join('another', true);
  const values = lull.find(job.id).then((found) => found.values());
  await expect(net.settle(values, 150_000)).rejects.toThrow("Only the job's submitter");
});

test('results that are lost with the code are an error, and are kept for their holders to return', async () => {
  const { net, job } = await abandonedJob(false);
  const { bus } = net.tabs[0]!.kernel;
  const { jobs } = unwrap(await bus.ask(ledgerContract.listJobs, {})).body;
  await net.settle(bus.ask(blocksContract.banObjects, { ids: [jobs[0]!.manifest.code] }));
  await net.join('newcomer', true);
  await expect(net.settle(job.values(), 150_000)).rejects.toThrow('code or input is offline');
  for (const name of donors) await net.join(name, false);
  expect(await net.settle(job.values())).toEqual(tripled(20));
});
