import { expect, test } from 'vitest';
import { jobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { isEvictable } from '../../../protocol/objects/retention.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { lullOf } from '../testing/lull-of.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';
import type { Job } from '../../api/types.ts';

const large = (index: number) => ({ ms: 100, value: String(index).padEnd(100_000) });
const error = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });

async function open(seed: string, script = tripleIn(10)) {
  const net = await TestNetwork.open(seed, { groups: 1, script });
  const { lull } = net.tabs[0]!;
  /** As a donor knows it. */
  const releaseOf = async ({ id }: Job) => {
    await net.clock.advance(2_000);
    const reply = await net.tabs[1]!.kernel.bus.ask(blocksContract.listRetentionRecords, {});
    return unwrap(reply).body.releases.find(({ job }) => job === id);
  };
  const mayGo = async (job: Job) => isEvictable(await releaseOf(job));
  const bytesOf = async ({ id }: Job) => (await net.settle(lull.storage())).jobs[id];
  return { net, lull, releaseOf, mayGo, bytesOf };
}

test('a deleted job frees its storage, and its readers are told', async () => {
  const { net, lull, bytesOf } = await open('delete', large);
  const job = await net.map(4, { open: true });
  await net.eventually(() => job.progress.committed === 4);
  expect(await bytesOf(job)).toBeGreaterThan(400_000);
  const theirs = await net.settle(net.tabs[1]!.lull.find(job.id));
  await expect(net.settle(theirs.delete())).rejects.toMatchObject({ code: 'refused' });
  const reading = theirs.values().catch(String);
  await net.settle(job.delete());
  expect([lull.jobs(), lull.job(job.id), await job.done]).toEqual([[], undefined, 'cancelled']);
  expect(await net.settle(reading, 5_000)).toMatch(/cancelled|deleted/);
  await expect(job.values()).rejects.toMatchObject(error('not-found', 'deleted'));
  await net.eventually(async () => (await net.settle(lull.storage())).bytes < 10_000, 10_000);
});

test('a cancelled job is released, even if the tab that cancelled it did not do so', async () => {
  const { net, releaseOf } = await open('cancel');
  const job = await net.map(4, { open: true });
  const body = { kind: 'setting', version: 1, cancelled: true } as const;
  const { bus } = net.tabs[0]!.kernel;
  await net.settle(bus.ask(ledgerContract.createEvent, { job: jobId(job.id), body }));
  await net.eventually(async () => (await releaseOf(job))?.state === 'cancelled', 10_000);
});

test('a file can be deleted by its owner, once no job uses it', async () => {
  const { net, lull } = await open('file');
  const file = await net.settle(lull.put('a\nb', { name: 'lines.txt' }));
  const job = await net.map(1, { open: true, name: 'Letters' });
  await net.settle(job.append({ lines: file }));
  await expect(net.settle(lull.deleteFile(file))).rejects.toMatchObject(
    error('conflict', 'Letters'),
  );
  await net.settle(job.delete());
  const other = net.tabs[1]!.lull;
  await expect(net.settle(other.deleteFile(file))).rejects.toMatchObject({ code: 'refused' });
  await net.settle(lull.deleteFile(file));
  await expect(net.settle(other.get(file))).rejects.toMatchObject(error('not-found', 'deleted by'));
});

test('a job may make room only between its last result being received and a retry', async () => {
  const { net, mayGo } = await open('acknowledge');
  const job = await net.map(4);
  await net.settle(job.done);
  await net.settle(job.peek(0, 4));
  await net.settle(job[Symbol.asyncIterator]().next());
  await net.settle((await net.settle(net.tabs[1]!.lull.find(job.id))).values());
  expect(await mayGo(job)).toBe(false);
  await net.settle(job.results());
  expect(await mayGo(job)).toBe(true);
  expect(await net.settle(job.values())).toEqual(tripled(4));
  await net.settle(job.retry([0]));
  expect(await mayGo(job)).toBe(false);
});

test('nothing is released if values() throws, or with an explicit expiry', async () => {
  const { net, lull, releaseOf } = await open('kept', (index) =>
    index === 3 ? { ms: 10, error: 'three' } : { ms: 10, value: index },
  );
  const expiresAt = new Date(net.clock.wall() + 86_400_000);
  await expect(net.settle((await net.map(4)).values())).rejects.toThrow('three');
  await net.settle((await net.map(2, { expiresAt })).values());
  await net.settle(lull.wrap((n: number) => n, { expiresAt })(1));
  expect(lull.jobs()).toHaveLength(3);
  for (const job of lull.jobs()) expect(await releaseOf(job)).toBeUndefined();
});

test('a caller that reconnects skips its released items, and other readers are told', async () => {
  const { net } = await open('skip');
  const job = await net.map(2, { open: true });
  await net.eventually(() => job.progress.committed === 2);
  await expect(job.release([[0, 3]])).rejects.toMatchObject({ code: 'bad-input' });
  await net.settle(job.release([[0, 2]]));
  await net.settle(job.append([7]));
  const again = await net.settle(lullOf(net, net.tabs[0]!).find(job.id));
  const told = error('not-found', 'Item 0 was removed');
  await expect(net.settle(again.values(), 10_000)).rejects.toMatchObject(told);
  await expect(net.settle(again.retry([0]))).rejects.toMatchObject(told);
  await net.settle(again.release([[0, 2]]));
  const next = await net.settle(again.asCompleted()[Symbol.asyncIterator]().next());
  expect(next.value).toMatchObject({ index: 2 });
});

test("ten times the donors' storage flows through a wrapped function", async () => {
  const { net, lull, mayGo, bytesOf } = await open('flow', large);
  await net.setLimits(net.tabs.slice(1), { storageMiB: 1 });
  const echo = lull.wrap((text: string) => text);
  const indices = [...Array(105).keys()];
  const calls = Promise.all(indices.map((n) => echo(`${n}.`.padEnd(100_000))));
  expect((await net.settle(calls)).map(Number)).toEqual(indices);
  const job = lull.jobs()[0]!;
  expect(await mayGo(job)).toBe(false);
  expect(await bytesOf(job)).toBeLessThan(10_000);
  await net.settle(echo.close());
  expect(await mayGo(job)).toBe(true);
});

test('a wrapped function renews its lease while it lives', async () => {
  const { net, lull, releaseOf } = await open('lease');
  await net.settle(lull.wrap((n: number) => n)(1));
  await net.clock.advance(6 * 60_000);
  const { evictableAt } = (await releaseOf(lull.jobs()[0]!))!;
  expect((evictableAt! - net.clock.wall()) / 60_000).toBeCloseTo(29, 0);
});

test('on a full site a reader gets the remedy, and its job continues once there is room', async () => {
  const { net } = await open('full', large);
  await net.setLimits(net.tabs, { storageMiB: 1 });
  const job = await net.map(60);
  await expect(net.settle(job.values(), 180_000)).rejects.toMatchObject(
    error('storage', 'lull delete'),
  );
  await net.setLimits(net.tabs, { storageMiB: 100 });
  expect(await net.settle(job.values())).toHaveLength(60);
});

test("results that wait for storage do not hold up another submitter's small job", async () => {
  let isLarge = true;
  let runs = 0;
  const { net } = await open('neighbours', (index) =>
    isLarge ? { ms: 100, value: `${runs++}`.padEnd(100_000) } : { ms: 1, value: 3 * index },
  );
  await net.setLimits(net.tabs, { storageMiB: 2 });
  const jobs: Job[] = [];
  for (let n = 0; n < 10; n++) jobs.push(await net.map(40));
  await net.eventually(() => jobs.every(({ reason }) => reason.includes('lull delete')));
  isLarge = false;
  const other = await net.join('other', false, {
    storage: () => memoryStorage(seededRandom('other')),
  });
  await net.clock.advance(3_000);
  expect(await net.settle((await net.map(3, {}, other)).values(), 10_000)).toEqual(tripled(3));
});

test('a received job outlasts a reload of its holders, and once evicted says so', async () => {
  const { net, lull, mayGo } = await open('evicted');
  const job = lull.map('export default (n) => 3 * n', [0, 1]);
  await net.settle(job.values());
  expect(await mayGo(job)).toBe(true);
  const [owner, ...donors] = net.tabs;
  await net.kill([owner!]);
  const reader = await net.join('reader', false, { identityOf: owner!.name });
  const found = await net.settle(reader.lull.find(job.id));
  await net.kill(donors);
  const reading = found.values();
  await net.clock.advance(6_000);
  await net.join(donors[0]!.name, true);
  expect(await net.settle(reading)).toEqual(tripled(2));

  const later = await net.join('later', false, { identityOf: owner!.name });
  const stale = await net.settle(later.lull.find(job.id));
  for (const {
    kernel: { bus },
  } of net.tabs)
    for (const { owner: by, subject } of unwrap(
      await bus.ask(blocksContract.listRetentionRecords, {}),
    ).body.releases)
      await net.settle(bus.ask(blocksContract.evictJob, { job: { owner: by, nonce: subject } }));
  const removed = error('not-found', 'when room is needed');
  const failure = stale.values().catch((cause: unknown) => cause);
  await net.clock.advance(8_000);
  expect(stale.reason).toContain('may have been removed');
  expect(await net.settle(failure, 30_000)).toMatchObject(removed);
  await expect(net.settle(stale.retry([0]))).rejects.toMatchObject(removed);
});

test('lost results are computed again although the calls between them are released', async () => {
  const net = await TestNetwork.open('between', { groups: 0, script: tripleIn(10) });
  await net.join('script', false, { storage: () => memoryStorage(seededRandom('script')) });
  const donor = await net.join('donor', true);
  await net.clock.advance(5_000);
  const job = await net.map(0, { open: true, transient: true });
  await net.settle(job.release([]));
  for (const n of [0, 1, 2]) await net.settle(job.append([n]));
  await net.settle(job.close().then(() => job.done));
  await net.settle(job.release([[1, 2]]));
  await net.kill([donor]);
  await net.join('next', true);
  const indices: number[] = [];
  const read = async () => {
    for await (const { index } of job.asCompleted()) indices.push(index);
  };
  await net.settle(read());
  expect(new Set(indices)).toEqual(new Set([0, 2]));
});

test("a peer's claim to have evicted a job removes nothing from a tab that has room", async () => {
  const { net, mayGo } = await open('claim');
  const job = await net.map(2);
  await net.settle(job.values());
  expect(await mayGo(job)).toBe(true);
  const claim = { jobsKnown: '0'.repeat(64), window: null, clocks: [], over: [jobId(job.id)] };
  for (const { kernel } of net.tabs)
    unwrap(
      await net.settle(
        net.tabs[2]!.kernel.bus.ask(ledgerContract.exchangeClocks, claim, {
          peer: kernel.self.peer,
        }),
      ),
    );
  const { lull } = await net.join('reader', false);
  expect(await net.settle(lull.find(job.id).then((found) => found.values()))).toEqual(tripled(2));
});

test('a script that cancels and exits while its donors reload still ends its job', async () => {
  const net = await TestNetwork.open('exit', { groups: 0, script: tripleIn(10) });
  const script = await net.join('script', false, {
    storage: () => memoryStorage(seededRandom('script')),
  });
  const donor = await net.join('donor', true);
  await net.clock.advance(5_000);
  const job = await net.map(2, { open: true });
  await net.eventually(() => job.progress.committed === 2);
  await net.kill([donor]);
  let hasExited = false;
  const cancelling = job.cancel().then(() => (hasExited = true));
  await net.clock.advance(10_000);
  expect(hasExited).toBe(false);
  const { lull } = await net.join('donor', true);
  await net.settle(cancelling);
  await net.kill([script]);
  await net.clock.advance(1_000);
  expect((await net.settle(lull.find(job.id))).state).toBe('cancelled');
});
