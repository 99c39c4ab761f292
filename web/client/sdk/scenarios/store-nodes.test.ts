import { expect, test } from 'vitest';
import { unwrap } from '../../../lib/outcome.ts';
import { groupStatsOf } from '../../../protocol/contracts/census.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';
import { isWaitingFor } from '../../../protocol/jobs/activity.ts';

const text = 'kept overnight\n'.repeat(10_000);
const open = (seed: string, size: number, itemMs = 10) =>
  TestNetwork.open(seed, { groups: 0, size, script: tripleIn(itemMs) });
const startStore = (net: TestNetwork) => net.join('store', false, { profileRole: 'store' });

async function join(net: TestNetwork, name: string, donates = false): Promise<Tab> {
  const tab = await net.join(name, donates);
  await net.clock.advance(3_000);
  return tab;
}

/** Kills every peer, and starts only the store again. */
async function passNight(net: TestNetwork): Promise<void> {
  await net.kill(net.tabs);
  await net.clock.advance(60_000);
  await startStore(net);
}

async function expectResults(
  net: TestNetwork,
  reader: Tab,
  job: string,
  items: number,
): Promise<void> {
  const results = await net.settle(reader.lull.find(job).then((found) => found.results()));
  expect(results.map((result) => 'value' in result && result.value)).toEqual(tripled(items));
}

test.each([
  ['another group', 1],
  ['its own group', 4],
])(
  'a store node keeps a job and a file of %s until a donor comes, and then the results',
  async (seed, size) => {
    const net = await open(seed, size);
    await startStore(net);
    const submitter = await join(net, 'submitter');
    const file = await net.settle(submitter.lull.put(text));
    const job = await net.map(20, {}, submitter);
    expect([file.copies, job.closable]).toEqual([1, true]);
    await passNight(net);

    const donor = await join(net, 'donor', true);
    await net.eventually(() => donor.started.length >= 20);
    await net.clock.advance(10_000);
    await passNight(net);

    const reader = await join(net, 'reader');
    await expectResults(net, reader, job.id, 20);
    expect(await (await net.settle(reader.lull.get(file))).text()).toBe(text);
  },
);

test.each([
  ['a job that its home finishes at once', 4, 10],
  ['a sharded job', 40, 2_000],
])('a store node keeps the results of %s', async (seed, items, itemMs) => {
  const net = await open(seed, 3, itemMs);
  await startStore(net);
  for (let n = 0; n < 5; n++) await join(net, `donor ${n}`, true);
  const submitter = net.tabs.at(-1)!;
  expect(submitter.kernel.self.group()).not.toBe(net.tabs[0]!.kernel.self.group());
  const job = await net.map(items, {}, submitter);
  await net.settle(job.done);
  await net.clock.advance(3_000);
  await passNight(net);
  await expectResults(net, await join(net, 'reader'), job.id, items);
});

test('a store node has every result announced to it, even if the only donor leaves at that moment', async () => {
  const net = await open('lone donor', 1);
  const store = await startStore(net);
  const donor = await join(net, 'donor', true);
  const job = await net.map(3, {}, donor);
  const committed = async () =>
    unwrap(await store.kernel.bus.ask(ledgerContract.listJobs, {})).body.jobs[0]?.committed;
  while ((await committed()) !== 3) await net.clock.advance(1);
  await passNight(net);
  await expectResults(net, await join(net, 'reader'), job.id, 3);
});

test('a store node takes over a job whose home is gone, and leases it to a donor of another group', async () => {
  const net = await open('takeover', 1);
  await startStore(net);
  const job = await net.map(5, {}, await join(net, 'submitter'));
  await passNight(net);
  await net.clock.advance(30_000);
  const { jobs } = unwrap(await net.tabs[0]!.kernel.bus.ask(ledgerContract.listJobs, {})).body;
  expect(jobs.map(({ away }) => away)).toEqual([undefined]);
  // Group ids are reused, and the donor must not get that of the old home.
  await join(net, 'visitor');
  const donor = await join(net, 'donor', true);
  await net.eventually(() => donor.started.length >= 5);
  await net.clock.advance(10_000);
  await passNight(net);
  await expectResults(net, await join(net, 'reader'), job.id, 5);
});

test('a full store node does not count as a copy, and catches up once it has capacity', async () => {
  const net = await open('full', 1);
  const store = await startStore(net);
  await net.setLimits([store], { storageMiB: 0 });
  const submitter = await join(net, 'submitter');
  const file = await net.settle(submitter.lull.put(text));
  const job = await net.map(5, {}, submitter);
  expect([file.copies, job.closable]).toEqual([0, false]);
  await net.setLimits([store], { storageMiB: 100 });
  await net.clock.advance(60_000);
  await passNight(net);
  const donor = await join(net, 'donor', true);
  await expectResults(net, donor, job.id, 5);
  expect(await (await net.settle(donor.lull.get(file))).text()).toBe(text);
});

test.each(['room', 'a second donor'])(
  'a lone donor announces no result that a full store node refuses, until there is %s',
  async (relief) => {
    const script = (index: number) => ({ ms: 100, value: String(index).padEnd(100_000) });
    const net = await TestNetwork.open('backpressure', { groups: 0, size: 8, script });
    const store = await startStore(net);
    const submitter = await join(net, 'submitter');
    const { id } = await net.map(20, {}, submitter);
    await net.kill([submitter]);
    await net.setLimits([store], { storageMiB: 1 });
    await join(net, 'donor', true);
    const job = await net.settle((await join(net, 'reader')).lull.find(id));
    await net.eventually(() => isWaitingFor(job, 'no-storage'));
    await net.clock.advance(120_000);
    expect(job.reason).toMatch(/^Waiting for storage/);
    expect(job.progress.committed).toBeLessThanOrEqual(10);
    await (relief === 'room'
      ? net.setLimits([store], { storageMiB: 100 })
      : join(net, 'second', true));
    expect((await net.settle(job.values())).map(Number)).toEqual([...Array(20).keys()]);
  },
);

test('a store node that starts later receives the waiting jobs, and does not count as a donor', async () => {
  const net = await open('later', 1);
  const job = await net.map(5, {}, await join(net, 'submitter'));
  const { kernel } = await startStore(net);
  await net.clock.advance(15_000);
  const { members } = unwrap(await kernel.bus.ask(membershipContract.getView, {})).body;
  expect(groupStatsOf(members, 0)).toMatchObject({ donors: 0, cores: 0 });
  await passNight(net);
  await expectResults(net, await join(net, 'donor', true), job.id, 5);
});
