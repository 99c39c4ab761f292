// The ordinary accidents that must not destroy finished work.
import { describe, expect, test } from 'vitest';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import type { DenyEntry } from '../../../protocol/operator/deny-list.ts';
import { FakeOperatorClient, signedList } from '../../../kernel/testing/fake-operator.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';
import type { Job } from '../../api/types.ts';
import { failure, FaultError } from '../../../lib/outcome.ts';
import { serviceCatalogue } from '../../../kernel/service-catalogue.ts';
import { ledgerService } from '../../../kernel/services/ledger/service.ts';
import { createLull } from '../lull.ts';
import { hostOf } from '../testing/lull-of.ts';

const day = 86_400_000;
const code = 'export default (n) => 3 * n';
let names = 0;

/** A program, whose store ends with it. */
async function script(net: TestNetwork, identityOf?: string) {
  const name = `script ${names++}`;
  const storage = () => memoryStorage(seededRandom(name));
  const tab = await net.join(name, false, { storage, ...(identityOf && { identityOf }) });
  await net.clock.advance(5_000);
  return tab;
}

async function readLater(net: TestNetwork, { id }: Job) {
  const reader = await script(net);
  const reading = reader.lull.find(id).then((job) => job.peek(0, job.progress.items));
  const results = await net.settle(reading);
  await net.kill([reader]);
  return results.map((result) => ('value' in result ? result.value : result.error));
}

/** In steps that are no jumps. */
async function passDays(net: TestNetwork, days: number) {
  for (let n = 0; n < days; n++) {
    net.clock.skip(day - 70_000);
    await net.clock.advance(70_000);
  }
}

const oneDonor = (seed: string, compute = tripleIn(10)) =>
  TestNetwork.open(seed, { groups: 0, size: 24, script: compute }).then(async (net) => {
    await net.join('donor', true);
    return { net, owner: await script(net) };
  });

async function finished(net: TestNetwork, owner: Tab, items: number, lifeDays?: number) {
  const options = lifeDays ? { expiresAt: new Date(net.clock.wall() + lifeDays * day) } : {};
  const job = owner.lull.map(code, { range: [0, items] }, options);
  await net.settle(job.done);
  return job;
}

async function restartDonor(net: TestNetwork, skipMs = 0) {
  await net.kill(net.tabs);
  net.clock.skip(skipMs);
  await net.join('donor', true);
  await net.clock.advance(70_000);
}

describe('a cancelled job', () => {
  test('keeps its results through a restart', async () => {
    const { net, owner } = await oneDonor('cancel');
    const job = await net.map(8, { open: true }, owner);
    await net.eventually(() => job.progress.committed === 8);
    await net.settle(job.cancel());
    expect(await net.settle(job.results({ partial: true }))).toHaveLength(8);
    await restartDonor(net, 120_000);
    expect(await readLater(net, job)).toEqual(tripled(8));
  });

  test('gets what other groups had finished but not delivered', async () => {
    const net = await TestNetwork.open('shards', { groups: 2, script: tripleIn(2_000) });
    const job = await net.map(2_000);
    await net.eventually(() => net.runs > 100 && net.runs - job.progress.committed > 60);
    await net.settle(job.cancel());
    const { runs } = net;
    await net.clock.advance(30_000);
    expect(net.runs).toBeLessThan(runs + 20);
    expect((await readLater(net, job)).length).toBeGreaterThan(net.runs - 30);
  });
});

describe('a full store', () => {
  async function smallStore(seed: string) {
    let runs = 0;
    const opened = await oneDonor(seed, () => ({ ms: 100, value: `${runs++}`.padEnd(100_000) }));
    const { net } = opened;
    await net.setLimits([net.tabs[0]!], { storageMiB: 2 });
    /** Passes twice the store through it. */
    const flood = async (by: Tab) => {
      for (let n = 0; n < 8; n++) await net.settle((await finished(net, by, 5)).values());
    };
    return { ...opened, flood };
  }

  test("evicts a small received job for its owner's work, and for nobody else's", async () => {
    const { net, owner, flood } = await smallStore('fair');
    const job = await finished(net, owner, 5);
    await net.settle(job.values());
    const other = await script(net);
    const hog = await net.map(40, {}, other);
    await net.eventually(() => hog.reason.includes('lull delete'));
    expect(await readLater(net, job)).toHaveLength(5);
    await net.settle(hog.delete());
    await flood(owner);
    await expect(readLater(net, job)).rejects.toThrow('that a program has received');
  });

  test('evicts a cancelled job that holds over a fair share, and says so', async () => {
    const { net, owner } = await smallStore('over');
    const job = await net.map(14, { open: true }, owner);
    await net.eventually(() => job.progress.committed === 14);
    await net.settle(job.cancel());
    await finished(net, await script(net), 10);
    await expect(readLater(net, job)).rejects.toThrow('results of a cancelled job');
  });

  test("evicts anybody's overdue data first, the oldest first, and only as much as it must", async () => {
    const { net, owner } = await smallStore('overdue');
    const put = (seed: string) => net.settle(owner.lull.put(seededRandom(seed).bytes(400_000)));
    const oldFile = await put('old');
    await passDays(net, 1);
    const oldJob = await finished(net, owner, 4);
    await passDays(net, 2);
    const newFile = await put('new');
    await net.kill([owner]);
    await passDays(net, 16);
    const other = await script(net);
    const received = await finished(net, other, 2);
    await net.settle(received.values());
    const sizeOf = async (file: typeof oldFile) =>
      (await net.settle((await script(net)).lull.get(file))).size;
    await finished(net, other, 8);
    await expect(sizeOf(oldFile)).rejects.toMatchObject({ code: 'not-found' });
    expect(await readLater(net, oldJob)).toHaveLength(4);
    await finished(net, await script(net), 4);
    await expect(readLater(net, oldJob)).rejects.toThrow('past its expiry date');
    expect(await sizeOf(newFile)).toBe(400_000);
    expect(await readLater(net, received)).toHaveLength(2);
  });

  test('keeps a job that only a later program has read', async () => {
    const { net, owner, flood } = await smallStore('reader');
    const job = await finished(net, owner, 5);
    const later = await script(net, owner.name);
    await net.settle(later.lull.find(job.id).then((found) => found.values()));
    await flood(later);
    expect(await readLater(net, job)).toHaveLength(5);
  });

  test('keeps the results that a sleeping pool has yet to receive', async () => {
    const { net, owner, flood } = await smallStore('asleep');
    const job = await net.map(1, { open: true, transient: true }, owner);
    await net.eventually(() => job.progress.committed === 1);
    await net.settle(job.release([[0, 1]]));
    await net.settle(job.append([1, 2, 3]));
    await net.eventually(() => job.progress.committed === 4);
    await net.kill([owner]);
    net.clock.skip(3_600_000);
    await flood(await script(net, owner.name));
    expect(await readLater(net, job)).toHaveLength(3);
  });
});

describe('the default date', () => {
  test('deletes no unread result, unfinished job or file, and new stores take them over', async () => {
    const { net, owner } = await oneDonor('soft');
    const unread = await finished(net, owner, 4);
    const file = await net.settle(owner.lull.put(seededRandom('file').bytes(1_500_000)));
    await net.join('store', false, { profileRole: 'store' });
    await net.clock.advance(60_000);
    await net.kill([net.tabs[0]!]);
    const unfinished = owner.lull.map(code, [0, 1, 2], { shared: { file } });
    await net.eventually(() => unfinished.closable);
    await net.kill([owner]);
    await passDays(net, 20);
    await net.kill(net.tabs);
    await net.join('store', false, { profileRole: 'store' });
    await net.join('successor', true);
    await net.clock.advance(120_000);
    await net.kill([net.tabs[0]!]);
    const { lull } = await script(net, owner.name);
    expect((await net.settle(lull.findJobs())).map(({ state }) => state)).toEqual(['done', 'done']);
    expect(await readLater(net, unread)).toEqual(tripled(4));
    expect(await net.settle(lull.find(unfinished.id).then((job) => job.values()))).toEqual(
      tripled(3),
    );
    expect((await net.settle(lull.get(file))).size).toBe(1_500_000);
  });

  test('ends a received job, and a store that was away revives neither it nor what was deleted', async () => {
    const { net, owner } = await oneDonor('revival');
    await net.join('absent', true);
    const [received, deleted] = [await finished(net, owner, 2), await finished(net, owner, 2)];
    const file = await net.settle(owner.lull.put('a'));
    await net.clock.advance(60_000);
    await net.kill([net.tabs.at(-1)!]);
    await net.settle(
      Promise.all([received.values(), deleted.delete(), owner.lull.deleteFile(file)]),
    );
    await net.clock.advance(10_000);
    await net.kill([owner]);
    await passDays(net, 20);
    const absent = await net.join('absent', true);
    await passDays(net, 4);
    await expect(readLater(net, received)).rejects.toThrow('expired');
    await expect(readLater(net, deleted)).rejects.toThrow('deleted');
    expect(await absent.storage.keys('slices', '')).toMatchObject({ value: [] });
  });
});

describe('expiry', () => {
  test('spares a store that starts once with a wrong date', async () => {
    const { net, owner } = await oneDonor('date');
    const job = await finished(net, owner, 4);
    await restartDonor(net, 31 * day);
    await restartDonor(net, -31 * day);
    expect(await readLater(net, job)).toEqual(tripled(4));
  });

  test('can be postponed, and is named afterwards', async () => {
    const { net, owner } = await oneDonor('extend');
    const job = await finished(net, owner, 4, 2.2);
    await passDays(net, 2);
    for (const wrong of ['03/04/2030', 0, net.clock.wall() + 91 * day])
      await expect(job.extend(wrong)).rejects.toMatchObject({ code: 'bad-input' });
    const until = net.clock.wall() + 5 * day;
    await net.settle(job.extend(until));
    expect(job.expiresAt).toBe(until);
    for (const days of [0, 4]) {
      await passDays(net, days);
      const [listed] = await net.settle((await script(net, owner.name)).lull.findJobs());
      expect([listed!.expiresAt, listed!.state]).toEqual([until, 'done']);
    }
    await restartDonor(net);
    await net.join('successor', true);
    await net.clock.advance(60_000);
    await net.kill([net.tabs[0]!]);
    expect(await readLater(net, job)).toEqual(tripled(4));
    await passDays(net, 4);
    await expect(readLater(net, job)).rejects.toThrow('expired');
    expect(await net.tabs[0]!.storage.keys('slices', '')).toMatchObject({ value: [] });
  });

  test("is postponed while the submitter waits, also for the job's files", async () => {
    const { net, owner } = await oneDonor('waiting');
    const expiresAt = new Date(net.clock.wall() + 2 * day);
    const lines = await net.settle(owner.lull.put('a\nb', { expiresAt }));
    const large = await net.settle(owner.lull.put(new Uint8Array(1_500_000), { expiresAt }));
    const job = owner.lull.map(code, { lines }, { expiresAt, open: true, shared: { large } });
    const values = job.values();
    await net.eventually(() => job.progress.committed === 2);
    await passDays(net, 6);
    await net.join('successor', true);
    await net.clock.advance(60_000);
    await net.kill([net.tabs[0]!]);
    await net.settle(job.append(['c']).then(() => job.close()));
    expect(await net.settle(values)).toEqual(tripled(3));
    await net.kill([owner]);
    const { lull } = await script(net);
    const files = await net.settle(Promise.all([lull.get(lines), lull.get(large)]));
    expect(files.map(({ size }) => size)).toEqual([3, 1_500_000]);
  });

  test('is not postponed to a wrong year, after which the job could not be deleted', async () => {
    const { net, owner } = await oneDonor('year');
    const job = await net.map(2, { open: true }, owner);
    void job.done;
    net.clock.skip(365 * day);
    await net.clock.advance(5_000);
    net.clock.skip(-365 * day);
    expect(await readLater(net, job)).toEqual(tripled(2));
    await net.settle(job.delete());
    await expect(readLater(net, job)).rejects.toThrow('deleted');
  });

  test.each([
    ['day by day', (net: TestNetwork) => passDays(net, 3)],
    ['at once', async (net: TestNetwork) => net.clock.skip(3 * day)],
  ])("ends another reader's wait when the time passes %s", async (_, pass) => {
    const { net, owner } = await oneDonor('ends');
    const expiresAt = new Date(net.clock.wall() + day);
    const { id } = await net.map(2, { expiresAt, open: true }, owner);
    await net.kill([owner]);
    const job = await net.settle((await script(net)).lull.find(id));
    const waits = Promise.all([job.values().catch(String), job.done.then(() => job.reason)]);
    await pass(net);
    for (const message of await net.settle(waits)) expect(message).toContain('expired');
  });
});

test('a file cannot be deleted while a job in another group uses it', async () => {
  const net = await TestNetwork.open('use', { groups: 2, size: 2 });
  const { lull } = net.tabs[0]!;
  const file = await net.settle(lull.put('a\nb'));
  const job = await net.map(1, { shared: { 'a.txt': file }, open: true }, net.tabs[3]);
  await net.clock.advance(10_000);
  await expect(net.settle(lull.deleteFile(file))).rejects.toMatchObject({
    code: 'conflict',
    message: expect.stringContaining(
      `once that job is deleted, or after ${new Date(job.expiresAt + 86_400_000).toISOString().slice(0, 10)}`,
    ),
  });
  await net.settle(job.delete());
  await net.clock.advance(10_000);
  await net.settle(lull.deleteFile(file));
  await expect(net.settle(lull.get(file))).rejects.toThrow('deleted');
});

test("shutting out a donor keeps others' results and files, unless its content is purged", async () => {
  const net = await TestNetwork.open('deny', { groups: 0, size: 24, script: tripleIn(10) });
  const operator = new FakeOperatorClient();
  const leaver = await net.join('leaver', true);
  const owner = await script(net);
  const job = await finished(net, owner, 4);
  const file = await net.settle(owner.lull.put('a\nb'));
  await net.map(1, { shared: { 'a.txt': file } }, leaver);
  await net.join('donor', true, { operator });
  await net.clock.advance(60_000);
  await net.kill([leaver, owner]);
  const deny = async (version: number, what: DenyEntry['what']) => {
    const id = leaver.kernel.self.identity;
    operator.list = await signedList(version, [{ what, id, reason: 'Has left.' }]);
    await net.clock.advance(400_000);
  };
  await deny(1, 'identity');
  expect(await readLater(net, job)).toEqual(tripled(4));
  expect((await net.settle(net.tabs[0]!.lull.get(file))).size).toBe(3);
  await deny(2, 'content');
  expect(await readLater(net, job)).toEqual([]);
});

test('a waiting job starts although the store that has it can no longer write', async () => {
  const net = await TestNetwork.open('read-only', { groups: 0, size: 24, script: tripleIn(10) });
  await net.join('store', false, { profileRole: 'store' });
  const { id } = await net.map(30, {}, await script(net));
  await net.clock.advance(10_000);
  await net.kill(net.tabs);
  await net.join('replacement', false, { profileRole: 'store' });
  await net.join('store', false, {
    profileRole: 'store',
    storage: (disk) => ({
      ...disk,
      write: async () => failure('storage', 'It is damaged.'),
      estimate: async () => ({ ...(await disk.estimate()), refusesWrites: true }),
    }),
  });
  await net.join('donor', true);
  const job = await net.settle((await script(net)).lull.find(id));
  expect(await net.settle(job.values())).toEqual(tripled(30));
});

test('a store whose disk has room again takes a file as soon as it has measured that', async () => {
  const net = await TestNetwork.open('room again', { groups: 0, size: 24 });
  let room = { usedBytes: 0, quotaBytes: 1, refusesWrites: true };
  const { kernel } = await net.join('store', false, {
    profileRole: 'store',
    storage: (disk) => ({ ...disk, estimate: async () => room }),
  });
  const { lull } = await script(net);
  expect(await net.settle(lull.put('a'))).toMatchObject({ copies: 0 });
  room = { usedBytes: 0, quotaBytes: 2 ** 30, refusesWrites: false };
  await kernel.bus.ask(blocksContract.refreshQuota, {});
  await kernel.bus.ask(resourcesContract.measureDisk, {});
  await net.clock.advance(500);
  expect(await net.settle(lull.put('b'))).toMatchObject({ copies: 1 });
});

test('a job that another group finishes at once is closable only when it outlasts its program', async () => {
  const net = await TestNetwork.open('at once', { groups: 0, size: 1, script: tripleIn(10) });
  const owner = await script(net);
  const job = createLull({ ...hostOf(net, owner), runsCode: false }).map(code, [0, 1]);
  await net.settle(job.ready);
  // A donor's ledger takes the job's shards, but none of its own events until it has ended.
  const services = new Map(serviceCatalogue).set('ledger', (context) => {
    const ledger = ledgerService(context as never);
    const { storeEvents } = ledger.handlers;
    const refusing: typeof storeEvents = (request, call) => {
      if (!call.local && job.state !== 'done') throw new FaultError('overloaded', 'Not yet.');
      return storeEvents(request, call);
    };
    Object.assign(ledger.handlers, { storeEvents: refusing });
    return ledger as never;
  });
  await net.join('donor', true, { services });
  await net.settle(job.done);
  await net.eventually(() => job.closable, 30_000);
  await net.kill([owner]);
  expect(await readLater(net, job)).toEqual(tripled(2));
});
