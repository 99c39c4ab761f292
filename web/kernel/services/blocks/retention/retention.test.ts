import { describe, expect, test } from 'vitest';
import { resultType } from '../../../../protocol/formats/result-metadata.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import { unwrap } from '../../../../lib/outcome.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { itemsType } from '../../../../protocol/objects/object-manifest.ts';
import type { JobTag } from '../../../../protocol/objects/retention-record.ts';
import {
  BlocksCluster,
  bytesOf,
  day,
  slicesOf,
  type BlocksTab,
} from '../../../testing/blocks-cluster.ts';
import type { PutSettings } from '../write/slice-placer.ts';
import type { RetentionChange } from './retention-store.ts';
import { isEvictable } from '../../../../protocol/objects/retention.ts';

const KiB = 1024;
const identityOf = ({ tab }: BlocksTab) => tab.bus.self.identity;
const nonce = (n: number) => String(n).padStart(32, '0');
const jobOf = (owner: BlocksTab, n: number, items?: [number, number]): JobTag => ({
  owner: identityOf(owner),
  nonce: nonce(n),
  ...(items && { items }),
});

/** Two owners who do not donate, and one donor of 1 MiB. */
async function open() {
  const world = new BlocksCluster('releases');
  const { clock } = world;
  const expires = clock.wall() + day;
  const ada = await world.add('ada', { donating: false });
  const bob = await world.add('bob', { donating: false });
  const donor = await world.add('donor', { storageMiB: 1 });
  const store = async (
    by: BlocksTab,
    data: Uint8Array | Uint8Array[],
    settings: Partial<PutSettings> = {},
  ) => {
    const buffers = Array.isArray(data) ? data : [data];
    const request = { name: '', type: '', expires, segments: [...buffers.keys()], ...settings };
    return unwrap(
      await clock.finish(by.tab.bus.ask(blocksContract.putObject, request, { buffers })),
    ).body;
  };
  const release = async (by: BlocksTab, subject: string, change: Partial<RetentionChange>) =>
    unwrap(
      await clock.finish(
        by.tab.bus.ask(blocksContract.updateRetentionRecord, { subject, expires, ...change }),
      ),
    );
  const heldBy = async ({ tab }: BlocksTab, ...objects: { id: ObjectId }[]) => {
    const listed = unwrap(await tab.bus.ask(blocksContract.listObjects, { of: 'all', max: 1_000 }))
      .body.objects;
    return objects.map(({ id }) =>
      listed.some((each) => each.id === id && each.heldHereBytes === each.size),
    );
  };
  const knownTo = async ({ tab }: BlocksTab) =>
    unwrap(await tab.bus.ask(blocksContract.listRetentionRecords, {})).body.releases;
  return { world, clock, expires, ada, bob, donor, store, release, heldBy, knownTo };
}

describe('a release', () => {
  test('drops a job, but not the equal data of another job or a file', async () => {
    const { ada, donor, store, release, heldBy } = await open();
    const data = bytesOf(100 * KiB);
    const objects = [
      await store(ada, data, { job: jobOf(ada, 1) }),
      await store(ada, data, { job: jobOf(ada, 2) }),
      await store(ada, data),
    ];
    await release(ada, nonce(1), { state: 'deleted' });
    expect(await heldBy(donor, ...objects)).toEqual([false, true, true]);
    await release(ada, objects[2]!.id, { state: 'deleted' });
    expect(await heldBy(donor, ...objects)).toEqual([false, true, false]);
    await release(ada, nonce(2), { state: 'discarded' });
    expect([await slicesOf(donor), await slicesOf(ada)]).toEqual([[], []]);
  });

  test("has no effect on another's data, nor on a donor's results for others", async () => {
    const { clock, expires, ada, bob, donor, store, release, heldBy } = await open();
    const objects = [
      await store(ada, bytesOf(1)),
      await store(bob, bytesOf(2), { type: resultType, job: jobOf(ada, 1) }),
      await store(bob, bytesOf(3), { type: resultType }),
    ];
    for (const subject of [nonce(1), ...objects.map(({ id }) => id)])
      await release(bob, subject, { state: 'deleted' });
    const bytes = encodeWire({
      owner: identityOf(ada),
      subject: nonce(1),
      expires,
      at: 1,
      state: 'deleted',
    });
    const forged = { releases: [{ bytes, signature: bytesOf(64) }] };
    unwrap(
      await clock.finish(
        bob.tab.bus.ask(blocksContract.pushRetentionRecords, forged, {
          peer: donor.tab.bus.self.peer,
        }),
      ),
    );
    expect(await heldBy(donor, ...objects)).toEqual([true, true, true]);
  });

  test('of items drops what only they need, and keeps the manifests of results', async () => {
    const { world, ada, donor, store, release, heldBy } = await open();
    const objects = [
      await store(ada, bytesOf(1), { job: jobOf(ada, 1) }),
      await store(ada, bytesOf(2), { job: jobOf(ada, 1, [0, 4]) }),
      await store(donor, bytesOf(3), { type: resultType, job: jobOf(ada, 1, [2, 4]) }),
    ];
    await release(ada, nonce(1), { received: [[1, 4]] });
    expect(await heldBy(donor, ...objects)).toEqual([true, true, false]);
    await release(ada, nonce(1), { received: [[0, 1]] });
    expect(await heldBy(donor, ...objects)).toEqual([true, false, false]);
    expect((await world.manifest(ada, objects[2]!.id)).size).toBe(3);
    await expect(world.get(donor, objects[2]!.id)).rejects.toThrow('released by its owner');
  });

  test('does not turn a lease into a receipt, whatever the clock does', async () => {
    const { clock, expires, ada, donor, release, knownTo } = await open();
    await release(ada, nonce(1), { evictableAt: clock.wall() + 60_000 });
    clock.skip(3_600_000);
    await release(ada, nonce(1), { extendedTo: expires + day });
    expect((await knownTo(donor)).map(isEvictable)).toEqual([false]);
    clock.skip(-3_600_000);
    await release(ada, nonce(1), { evictableAt: clock.wall() + 60_000 });
    expect((await knownTo(donor)).map(isEvictable)).toEqual([false]);
  });

  test('reaches a returning store through donors that came later, but no visitor', async () => {
    const { world, clock, ada, bob, donor, store, release, knownTo } = await open();
    await store(ada, bytesOf(100 * KiB), { job: jobOf(ada, 0) });
    world.kill(donor);
    // More than fit one message.
    for (let n = 0; n < 600; n++) await release(ada, nonce(n), { state: 'deleted' });
    const later = await world.add('later');
    await clock.advance(5_000);
    for (const tab of [ada, bob]) world.kill(tab);
    const back = await world.add('back', { storage: donor.tab.storage, identity: 'donor' });
    const visitor = await world.add('visitor', { donating: false });
    await clock.advance(70_000);
    expect([await slicesOf(back), await slicesOf(later)]).toEqual([[], []]);
    expect([(await knownTo(back)).length, (await knownTo(visitor)).length]).toEqual([600, 0]);
  });

  test('does not take the copy of an upload that counts on the same slice', async () => {
    const { clock, expires, ada, donor, store, release, heldBy } = await open();
    const buffers = [bytesOf(100 * KiB)];
    await store(ada, buffers, { job: jobOf(ada, 1) });
    const { bus } = ada.tab;
    const settings = { name: '', type: '', expires, job: jobOf(ada, 2) };
    const { put } = unwrap(await bus.ask(blocksContract.beginPut, settings)).body;
    await clock.finish(bus.ask(blocksContract.addSegment, { put, data: 0 }, { buffers }));
    await release(ada, nonce(1), { state: 'deleted' });
    const object = unwrap(await clock.finish(bus.ask(blocksContract.finishPut, { put }))).body;
    expect(object.copies).toBe(0);
    await clock.advance(5_000);
    expect(await heldBy(donor, object)).toEqual([true]);
  });
});

test("a tab that does not donate takes no stranger's job that is sent in its name", async () => {
  const { ada, bob, store, heldBy } = await open();
  const owner = identityOf(ada);
  const own = await store(bob, bytesOf(1), { owner, job: jobOf(ada, 1) });
  const foreign = await store(bob, bytesOf(2), { owner, job: jobOf(bob, 1) });
  expect(await heldBy(ada, own, foreign)).toEqual([true, false]);
});

describe('a full store', () => {
  test("evicts only evictable jobs, the writer's own first and the oldest first", async () => {
    const { clock, ada, bob, donor, store, release, heldBy } = await open();
    const add = (owner: BlocksTab, n: number) =>
      store(owner, bytesOf(190 * KiB, `${n}`), { job: jobOf(owner, n) });
    const objects = [await add(bob, 0)];
    for (const [n, owner] of [bob, ada, ada, ada].entries()) {
      objects.push(await add(owner, n + 1));
      await release(owner, nonce(n + 1), { evictableAt: clock.wall() });
    }
    await release(ada, nonce(2), { evictableAt: null });
    expect(await heldBy(donor, ...objects)).toEqual([true, true, true, true, true]);
    expect((await add(ada, 5)).copies).toBe(1);
    expect(await heldBy(donor, ...objects)).toEqual([true, true, true, false, true]);
  });

  test("keeps room for another owner's small job", async () => {
    const { ada, bob, donor, store } = await open();
    const result = (owner: BlocksTab, n: number) =>
      store(donor, bytesOf(30 * KiB, `${n}`), { type: resultType, job: jobOf(owner, 1) });
    for (let n = 0; n < 29; n++) await result(ada, n);
    await expect(result(ada, 30)).rejects.toThrow('Storage is full');
    await expect(result(bob, 31)).resolves.toMatchObject({ size: 30 * KiB });
  });

  test('takes a handover although it has no room for the evictable part', async () => {
    const { world, clock, ada, donor, store, release, heldBy } = await open();
    world.kill(donor);
    const received = await store(ada, bytesOf(600 * KiB), { job: jobOf(ada, 1) });
    const unread = await store(ada, bytesOf(KiB), { job: jobOf(ada, 2) });
    const next = await world.add('next', { storageMiB: 1 });
    await store(next, bytesOf(400 * KiB, 'own'));
    await release(ada, nonce(1), { evictableAt: 0 });
    const request = { ids: [received.id, unread.id], groups: [] };
    unwrap(
      await clock.finish(
        ada.tab.bus.ask(blocksContract.backUpObjects, request, {
          peer: next.tab.bus.self.peer,
        }),
      ),
    );
    expect(await heldBy(next, received, unread)).toEqual([false, true]);
  });

  test.each([
    ["another owner's", 'bob'],
    ["its owner's older", 'ada'],
  ] as const)('takes over a cancelled job in place of %s excess', async (_, hog) => {
    const { world, clock, ada, donor, store, release, heldBy, ...others } = await open();
    const owner = { ada, ...others }[hog];
    const setDonating = (donating: boolean) => {
      donor.donating = donating;
      donor.publishState();
      world.view();
    };
    const received = [];
    for (let n = 0; n < 7; n++) {
      received.push(await store(donor, bytesOf(125 * KiB, `${n}`), { job: jobOf(owner, n) }));
      await release(owner, nonce(n), { evictableAt: 0 });
      await clock.advance(1_000);
    }
    setDonating(false);
    const result = await store(ada, bytesOf(200 * KiB), { job: jobOf(ada, 9, [0, 1]) });
    await release(ada, nonce(9), { state: 'cancelled' });
    setDonating(true);
    const request = { ids: [result.id], groups: [] };
    const options = { peer: donor.tab.bus.self.peer };
    await clock.finish(ada.tab.bus.ask(blocksContract.backUpObjects, request, options));
    expect(await heldBy(donor, result, received[0]!, received[6]!)).toEqual([true, false, true]);
  });

  test('leaves half for the results of calls, and keeps nothing of a refused upload', async () => {
    const { ada, donor, store } = await open();
    const segments = Array.from({ length: 7 }, (_, n) => bytesOf(100 * KiB, `${n}`));
    const input = await store(ada, segments, {
      type: itemsType,
      transient: true,
      job: jobOf(ada, 1),
    });
    expect([input.copies, await slicesOf(donor)]).toEqual([0, []]);
  });

  test.each([
    ['its only copy', 1, 3 / 4],
    ['two copies', 2, 1 / 2],
  ])('does not fill a new donor with old data that has %s', async (_, holders, share) => {
    const { world, clock, donor, store } = await open();
    world.kill(donor);
    const [first] = await world.group(holders);
    for (let n = 0; n < 50; n++) await store(first!, bytesOf(100 * KiB, `${n}`));
    await clock.advance(10_000);
    const fresh = await world.add('fresh', { storageMiB: 4 });
    await clock.advance(120_000);
    expect(fresh.usedBytes() / (4 * KiB * KiB)).toBeCloseTo(share, 1);
  });
});
