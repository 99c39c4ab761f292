// A donor's daily limits on traffic. Full kernels on a virtual clock.
import { expect, test } from 'vitest';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { jobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { hostTestApp } from '../testing/hosted-app.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';

const MiB = 2 ** 20;
const bytesOf = (seed: string, mebibytes: number) => {
  const bytes = new Uint8Array(mebibytes * MiB);
  for (let at = 0; at < bytes.length; at += MiB / 4)
    bytes.set(seededRandom(`${seed} ${at}`).bytes(16), at);
  return bytes;
};

async function open(seed: string, donors: number, script = tripleIn(100)) {
  const net = await TestNetwork.open(seed, { groups: 0, size: 24, script });
  const user = await net.join('user', false);
  for (let n = 0; n < donors; n++) await net.join(`donor ${n}`, true);
  await net.clock.advance(10_000);
  return { net, user, donor: net.tabs[1]! };
}

async function linkMiB({ kernel }: Tab) {
  const { links } = unwrap(await kernel.bus.ask(networkContract.listLinks, {})).body;
  return {
    sent: links.reduce((sum, { bytesOut }) => sum + bytesOut, 0) / MiB,
    received: links.reduce((sum, { bytesIn }) => sum + bytesIn, 0) / MiB,
  };
}

const todayOf = async ({ kernel }: Tab) =>
  unwrap(await kernel.bus.ask(resourcesContract.getState, {})).body.today;

test('results and their copies stop at the upload limit, and other donors finish the job', async () => {
  const script = (index: number) => ({ ms: 100, value: bytesOf(`result ${index}`, 1) });
  const { net, donor } = await open('upload', 1, script);
  await net.setLimits([donor], { uploadMiBPerDay: 4 });
  const job = await net.map(10);
  const values = job.values();
  await net.clock.advance(60_000);
  expect(job.reason).toContain('daily traffic limit');
  await net.join('another', true);
  expect(await net.settle(values)).toHaveLength(10);
  const { sent } = await linkMiB(donor);
  expect(sent).toBeGreaterThan(4);
  expect(sent).toBeLessThan(5.5);
  expect((await todayOf(donor)).uploadMiB).toBe(Math.floor(sent));
});

test('a holder at its limit serves only its own data, and the reader is told why', async () => {
  const { net, user, donor } = await open('serving', 1);
  const theirs = await net.settle(user.lull.put(bytesOf('theirs', 6)));
  await net.kill([user]);
  await net.setLimits([donor], { uploadMiBPerDay: 2 });
  const reader = await net.join('reader', false);
  await net.clock.advance(10_000);
  await expect(net.settle(reader.lull.get(theirs))).rejects.toThrow('daily traffic limit');
  expect((await linkMiB(donor)).sent).toBeLessThan(3.5);
  const own = await net.settle(donor.lull.put(bytesOf('own', 3)));
  expect((await net.settle(reader.lull.get(own))).size).toBe(3 * MiB);
  await net.setLimits([donor], { uploadMiBPerDay: 100 });
  expect((await net.settle(reader.lull.get(theirs))).size).toBe(6 * MiB);
});

test('a store takes no more than its download limit, but its user still downloads', async () => {
  const { net, user, donor } = await open('storing', 1);
  await net.setLimits([donor], { downloadMiBPerDay: 2 });
  const file = await net.settle(user.lull.put(bytesOf('file', 16)));
  await net.clock.advance(120_000);
  expect((await linkMiB(donor)).received).toBeLessThan(8);
  expect((await net.settle(donor.lull.get(file))).size).toBe(16 * MiB);
});

test.each([
  ['shared files', (data: Uint8Array<ArrayBuffer>) => ({ shared: { 'data.bin': data } })],
  ['items', (data: Uint8Array<ArrayBuffer>) => ({ inputs: { items: [data] } })],
])('a donor takes no job whose %s exceed what is left, until it may', async (name, optionsOf) => {
  const { net } = await open(name, 0);
  const job = await net.map(1, optionsOf(bytesOf('data', 6)));
  const donor = await net.join('donor', false);
  await net.setLimits([donor], { downloadMiBPerDay: 4, storageMiB: 1 });
  await net.donate(donor);
  await net.clock.advance(60_000);
  expect(job.reason).toContain('files exceed what is left of their daily download limit');
  expect((await linkMiB(donor)).received).toBeLessThan(1);
  await net.setLimits([donor], { downloadMiBPerDay: 100 });
  expect(await net.settle(job.values())).toEqual(tripled(1));
});

test('a donor is sent no copy that exceeds what is left, and the job names its files', async () => {
  const { net, donor } = await open('copies', 1);
  await net.setLimits([donor], { downloadMiBPerDay: 6 });
  await net.clock.advance(10_000);
  const job = await net.map(1, { shared: { 'data.bin': bytesOf('data', 16) } });
  await net.clock.advance(120_000);
  expect((await linkMiB(donor)).received).toBeLessThan(1);
  expect(job.reason).toContain('files exceed what is left of their daily download limit');
  await net.setLimits([donor], { downloadMiBPerDay: 100 });
  expect(await net.settle(job.values())).toEqual(tripled(1));
});

test('a keeper at its limit leaves the app even if nobody replaces it, and returns later', async () => {
  const { app, clock, done, primary } = await hostTestApp(3, { replicas: 3 });
  const { bus, lull } = primary();
  const allow = (downloadMiBPerDay: number) =>
    done(bus.ask(resourcesContract.setLimits, { downloadMiBPerDay }).then(unwrap));
  await allow(1);
  for (let call = 1; call <= 100; call++) {
    expect(await done(app.call('x'.repeat(30_000)))).toBe(call);
    await clock.advance(100);
  }
  await clock.advance(10_000);
  expect(lull.apps()).toMatchObject([{ here: false }]);
  expect(unwrap(await bus.ask(resourcesContract.getState, {})).body.today.downloadMiB).toBe(1);
  await allow(100);
  await clock.until(() => app.info!.members.length === 3, 120_000);
});

/** A job whose submitter has a group of two donors, with a second group at work on it. */
async function shardedJob(seed: string) {
  const script = (index: number) => ({
    ms: 2_000,
    value: bytesOf(`${index}`, 0.25).slice(0, 50_000),
  });
  const net = await TestNetwork.open(seed, { groups: 2, size: 3, script });
  const job = await net.map(100);
  const [user, home, away] = [net.tabs[0]!, net.tabs.slice(1, 3), net.tabs.slice(3)];
  await net.eventually(() => away.every(({ started }) => started.length > 3));
  const coordinatorAt = async ({ kernel }: Tab) =>
    unwrap(await kernel.bus.ask(ledgerContract.getCoordinator, { job: jobId(job.id) })).body.peer;
  const exhaust = async (tabs: readonly Tab[]) => {
    await net.setLimits(tabs, { uploadMiBPerDay: 0 });
    await net.clock.advance(5_000);
  };
  return { net, job, user, home, away, coordinatorAt, exhaust };
}

test('donors at their limit hand a sharded job over to its submitter', async () => {
  const { net, job, user, home, coordinatorAt, exhaust } = await shardedJob('coordinator');
  expect(await coordinatorAt(user)).not.toBe(user.kernel.self.peer);
  await exhaust(home);
  for (const tab of [user, ...home]) expect(await coordinatorAt(tab)).toBe(user.kernel.self.peer);
  await net.eventually(() => job.state === 'done');
});

test('a group at its limit gives up its shards, and another finishes them', async () => {
  const { net, job, away, exhaust } = await shardedJob('bundles');
  await exhaust(away);
  const sentMiB = async () =>
    (await Promise.all(away.map(linkMiB))).reduce((sum, { sent }) => sum + sent, 0);
  const before = await sentMiB();
  expect(await net.settle(job.values(), 180_000)).toHaveLength(100);
  expect((await sentMiB()) - before).toBeLessThan(1);
});
