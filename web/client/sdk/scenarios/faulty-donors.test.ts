// An item that honest donors can compute never fails, whoever else donates. Full kernels.
import { encode, ExtData } from '@msgpack/msgpack';
import { expect, test } from 'vitest';
import { sized } from '../../../../e2e/harness/soak-size.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { jobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { serviceCatalogue } from '../../../kernel/service-catalogue.ts';
import { scriptedSandbox, type Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import type { StartOptions } from '../../../kernel/testing/test-group.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

const failing: Scripted = { ms: 5, error: 'Could not allocate memory.' };
const garbage: Scripted = { ms: 5, raw: Uint8Array.of(0xc1, 0xc1) };

/** A submitter and healthy donors in one group. */
const groupOf = (seed: string, healthy: number, script = tripleIn(30_000)) =>
  TestNetwork.open(seed, { groups: 0, size: 24, script }).then(async (net) => {
    await net.join('submitter', false);
    for (let n = 0; n < healthy; n++) await net.join(`healthy ${n}`, true);
    return net;
  });

async function addDonors(net: TestNetwork, count: number, options: StartOptions): Promise<void> {
  for (let n = 0; n < count; n++) await net.join(`odd ${net.tabs.length}`, true, options);
  await net.clock.advance(5_000);
}

test.each(
  sized({
    ci: [
      [3, 1],
      [1, 1],
    ],
    soak: [
      [6, 1],
      [1, 1],
      [4, 3],
    ],
  }),
)('beside %i healthy donors, %i that fail at once cost no item', async (healthy, faulty) => {
  const net = await groupOf('fails', healthy);
  await addDonors(net, faulty, { script: () => failing });
  const items = 4 * healthy;
  expect(await net.settle((await net.map(items)).values())).toEqual(tripled(items));
});

test('donors that fail at once cost no item if they arrive one after the other', async () => {
  const net = await groupOf('latecomers', 2, tripleIn(50_000));
  const job = await net.map(5);
  for (let n = 0; n < 4; n++) await addDonors(net, 1, { script: () => failing });
  expect(await net.settle(job.values())).toEqual(tripled(5));
});

test.each([
  ['before its first result', 24, 8_000, 900_000],
  ...sized({ ci: [], soak: [['after its first result', 24, 15_000, 900_000] as const] }),
  ['in another group', 2, 30_000, 200_000],
] as const)(
  'no item fails while the only healthy donor is paused %s',
  async (_, size, atMs, pauseMs) => {
    const net = await TestNetwork.open('paused', { groups: 0, size, script: tripleIn(10_000) });
    await net.join('submitter', false);
    const healthy = await net.join('healthy', true);
    await addDonors(net, 1, { script: () => failing });
    const values = (await net.map(8)).values();
    await net.clock.advance(atMs);
    await net.setLimits([healthy], { uploadMiBPerDay: 0 });
    await net.clock.advance(pauseMs);
    expect(healthy.started.length).toBeLessThan(8);
    await net.setLimits([healthy], { uploadMiBPerDay: 100 });
    expect(await net.settle(values)).toEqual(tripled(8));
  },
);

test('a new coordinator does not let a faulty group confirm its own failures', async () => {
  const net = await TestNetwork.open('handover', { groups: 0, size: 2, script: tripleIn(10_000) });
  const home = [await net.join('submitter', false), await net.join('visitor', false)];
  const healthy = await net.join('healthy', true);
  await net.join('neighbour', false);
  await addDonors(net, 1, { script: () => failing });
  const { id } = await net.map(8);
  await net.clock.advance(40_000);
  await net.setLimits([healthy], { jobs: 'followed' });
  const { peer } = unwrap(
    await home[0]!.kernel.bus.ask(ledgerContract.getCoordinator, { job: jobId(id) }),
  ).body;
  const coordinator = home.find(({ kernel }) => kernel.self.peer === peer)!;
  await net.kill([coordinator]);
  await net.join(coordinator.name, false);
  await net.clock.advance(200_000);
  expect(healthy.started.length).toBeLessThan(8);
  await net.setLimits([healthy], { jobs: 'all' });
  const { lull } = net.tabs.find(({ name }) => name === 'submitter')!;
  expect(await net.settle(lull.find(id).then((job) => job.values()))).toEqual(tripled(8));
});

test.each([
  [2, 500, 600],
  [4, 10_000, 60],
])(
  'a donor that answers at once gets about its share beside groups of %i',
  async (size, itemMs, items) => {
    const net = await TestNetwork.open('alone and fast', {
      groups: 4 / size,
      size,
      script: tripleIn(itemMs),
    });
    await addDonors(net, 1, { script: () => ({ ms: 0.1, value: -1 }) });
    const values = await net.settle((await net.map(items)).values());
    const share = values.filter((value) => value === -1).length / items;
    expect(share).toBeGreaterThan(0);
    expect(share).toBeLessThan(0.4);
  },
);

test('a donor whose failures others compute backs off from the job', async () => {
  const net = await groupOf('backs off', 3, tripleIn(1_000));
  const items = sized({ ci: 480, soak: 960 });
  let failures = 0;
  await addDonors(net, 1, { script: () => (failures++, failing) });
  expect(await net.settle((await net.map(items)).values())).toEqual(tripled(items));
  expect(failures).toBeLessThan(items / 4);
});

test.each([1, 2, 6])('%i donors fail a broken job promptly', async (donors) => {
  const net = await groupOf('broken', donors, () => failing);
  await net.clock.advance(5_000);
  const results = await net.settle((await net.map(4)).results(), 30_000);
  expect(results.map((result) => 'error' in result)).toEqual([true, true, true, true]);
});

test('a donor that has excluded the job does not delay its failure', async () => {
  const net = await groupOf('excluded', 2, () => failing);
  await net.setLimits([net.tabs[2]!], { jobs: 'followed' });
  await net.clock.advance(5_000);
  expect(await net.settle((await net.map(1)).results(), 30_000)).toMatchObject([{ error: {} }]);
});

test('a donor that claims and never delivers delays a job only once', async () => {
  const net = await groupOf('stuck', 3, tripleIn(5_000));
  const neverLoads = () => ({ sandbox: scriptedSandbox(net.clock, () => 'hang', { loadMs: 1e9 }) });
  await net.donate(await net.join('stuck', false, neverLoads()), 2);
  await net.clock.advance(5_000);
  // 100 s of work, and no wait at the end for the parts that it has claimed since.
  expect(await net.settle((await net.map(60)).values(), 140_000)).toEqual(tripled(60));
});

const loading = (net: TestNetwork, loadMs: number, outcome: 'ready' | 'time-out') => ({
  sandbox: scriptedSandbox(net.clock, (index) => ({ ms: 100, value: 3 * index }), {
    loadMs,
    load: () => outcome,
  }),
});

test('donors that are too slow to load the code leave the job to one that is not', async () => {
  const net = await groupOf('slow to load', 0);
  for (let n = 0; n < 3; n++) await addDonors(net, 1, loading(net, 4_000, 'time-out'));
  await addDonors(net, 1, loading(net, 30_000, 'ready'));
  expect(await net.settle((await net.map(20)).values())).toEqual(tripled(20));
});

test.each([1, 3])(
  '%i donors that are too busy to load the code return to it soon',
  async (donors) => {
    const net = await groupOf('busy', 0);
    let isBusy = false;
    for (let n = 0; n < donors; n++) {
      const load = () => (isBusy ? 'time-out' : 'ready');
      const script = (index: number) => ({ ms: 1_000, value: 3 * index });
      await addDonors(net, 1, {
        sandbox: scriptedSandbox(net.clock, script, { loadMs: 4_000, load }),
      });
    }
    const job = await net.map(20 * donors);
    await net.clock.advance(10_000);
    // A pause ends the sandboxes.
    await net.settle(job.pause());
    await net.clock.advance(15_000);
    isBusy = true;
    await net.settle(job.resume());
    await net.clock.advance(30_000);
    isBusy = false;
    expect(await net.settle(job.values(), 90_000)).toEqual(tripled(20 * donors));
  },
);

test.each([1, 3])('%i slow donors allow more time before the job fails', async (donors) => {
  const net = await groupOf('allows more', 0);
  await net.kill(net.tabs);
  await net.join('submitter', false, loading(net, 4_000, 'time-out'));
  for (let n = 0; n < donors; n++) {
    const sandbox = scriptedSandbox(net.clock, (index) => ({ ms: 100, value: 3 * index }), {
      loadMs: 4_000,
      load: ({ loadTimeouts = 0 }) => (loadTimeouts < 2 ? 'time-out' : 'ready'),
    });
    await addDonors(net, 1, { sandbox });
  }
  expect(await net.settle((await net.map(4)).values())).toEqual(tripled(4));
});

test.each([1, 3])('code that none of %i donors loads in time fails the job', async (donors) => {
  const net = await groupOf('never loads', 0);
  await net.kill(net.tabs);
  await net.join('submitter', false, loading(net, 4_000, 'time-out'));
  for (let n = 0; n < donors; n++) await addDonors(net, 1, loading(net, 16_000, 'time-out'));
  const job = await net.map(20);
  expect(await net.settle(job.done, 120_000)).toBe('failed');
  expect(job.reason).toContain('The code cannot be loaded');
});

test.each(sized({ ci: [24], soak: [24, 3] }))(
  'results that cannot be decoded are computed again without their author, in groups of %i',
  async (size) => {
    const net = await TestNetwork.open('garbage', { groups: 0, size, script: tripleIn(3_000) });
    await net.join('submitter', false);
    for (let n = 0; n < 4; n++) await net.join(`healthy ${n}`, true);
    await addDonors(net, 1, { script: () => garbage });
    expect(await net.settle((await net.map(100)).values())).toEqual(tripled(100));
  },
);

test('quick items do not wait for long ones that make their donor look too fast', async () => {
  const itemMs = 3_600_000;
  let runs = 0;
  const net = await groupOf('uneven', 3, (index) => ({
    ms: runs++ < 2 ? itemMs - 1_000 : 100,
    value: 3 * index,
  }));
  await net.clock.advance(5_000);
  const job = await net.map(30, { limits: { itemMs } });
  expect(await net.settle(job.values(), 480_000)).toEqual(tripled(30));
});

test('a quick item that was claimed behind a long one goes to an idle donor', async () => {
  const itemMs = 3_600_000;
  const script = (index: number) => ({ ms: index === 1 ? itemMs - 1_000 : 1, value: 0 });
  const net = await groupOf('behind', 1, script);
  const job = await net.map(1, { open: true, limits: { itemMs } });
  for (const item of [1, 2]) {
    await net.clock.advance(2_000);
    await net.settle(job.append({ range: [item, item + 1] }));
  }
  await net.clock.advance(2_000);
  expect(job.progress.committed).toBe(1);
  await addDonors(net, 1, {});
  expect(job.progress.committed).toBe(2);
});

test('results that cannot be decoded are errors if there is no other donor', async () => {
  const net = await groupOf('only garbage', 1, () => garbage);
  expect(await net.settle((await net.map(1)).results(), 30_000)).toMatchObject([
    { error: { name: 'UnreadableResult' } },
  ]);
});

test('a well-formed result that the reader refuses excludes no donor', async () => {
  const [raw, cause] = [encode(new ExtData(3, encode('1'.repeat(20_000)))), 'over 10 000 digits'];
  const net = await groupOf('refused', 3, (index) =>
    index === 1 ? { ms: 100, raw } : { ms: 100, value: 0 },
  );
  await net.clock.advance(5_000);
  expect(await net.settle((await net.map(3)).results())).toMatchObject([
    { value: 0 },
    { error: { name: 'UnreadableResult', message: expect.stringContaining(cause) as string } },
    { value: 0 },
  ]);
  expect(net.tabs.flatMap(({ started }) => started)).toHaveLength(3);
});

test('a home member that knows of no work cannot hide a job from another group', async () => {
  // With this seed it is both the elected coordinator and the other group's first contact.
  const mute = 1;
  const shards = serviceCatalogue.get('shards')!;
  const services = new Map(serviceCatalogue).set('shards', (context) => ({
    ...shards(context),
    start: () => undefined,
  }));
  const net = await TestNetwork.open('mute', {
    groups: 2,
    start: (tab) => (tab === mute ? { services } : {}),
  });
  expect(await net.settle((await net.map(60)).values())).toEqual(tripled(60));
  expect(net.tabs.slice(3).filter(({ started }) => started.length === 0)).toEqual([]);
});

test.each([
  [19, 'failed'],
  [20, 'done'],
])('a job with 20 failed items that allows %i has %s as its end', async (failuresMax, end) => {
  const net = await TestNetwork.open('failures', {
    groups: 1,
    script: (index) => (index % 2 === 1 ? { ms: 5, error: 'odd' } : { ms: 5, value: index }),
  });
  const job = await net.map(40, { failuresMax });
  expect(await net.settle(job.done)).toBe(end);
});
