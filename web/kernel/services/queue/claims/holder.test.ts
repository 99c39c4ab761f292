import { expect, test } from 'vitest';
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import { jobId, makePeerId, recordId, storeId } from '../../../../lib/ids.ts';
import { leaseMs } from '../../../../protocol/limits.ts';
import { memoryStorage } from '../../../../platform/memory-storage.ts';
import type { Platform, Storage } from '../../../../platform/ports.ts';
import { hexNumber, someActor, someIdentity } from '../../../testing/fake-jobs.ts';
import { MemoryNetwork } from '../../../testing/memory-transport.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { testPlatform } from '../../../testing/test-kernel.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { RecordIndex } from '../records/record-index.ts';
import { QueueMembers } from '../queue-members.ts';
import { leasesPerIdentityMax, RecordHolder, submitterQuotaMessage } from './holder.ts';

const job = jobId('a'.repeat(64));

test("limits one submitter's queued parts, whoever appends them, and gives the reason", async () => {
  const clock = new VirtualClock();
  const transport = new MemoryNetwork(clock, seededRandom('holder')).transport();
  const { platform } = testPlatform({ name: 'holder', clock, transport });
  const { identity } = platform.signer;
  const book = new RecordIndex();
  const group = new QueueMembers(
    makePeerId(identity, platform.random.bytes(8)),
    identity,
    platform.storage.store,
    true,
  );
  const partsMax = 5;
  const holder = new RecordHolder(
    platform,
    book,
    group,
    () => 1_000,
    () => partsMax - book.size,
    () => false,
  );
  const append = (steward: number, first: number, count: number) => {
    const functions = Array.from({ length: count }, (_, i) => ({
      record: recordId(hexOf(platform.random.bytes(32))),
      range: [first + i, first + i + 1] as [number, number],
      slice: null,
    }));
    const lineage = `${String(steward).repeat(32)}-${'0'.repeat(16)}.1`;
    return holder.insert(
      { job, lineage, round: 0, k: 1, holders: [storeId('b'.repeat(32))], functions },
      String(steward).repeat(64),
      false,
    );
  };
  expect(await append(1, 0, 3)).toMatchObject({ kept: 3, refused: 0, why: '' });
  expect(await append(2, 3, 4)).toMatchObject({ kept: 2, refused: 2, why: submitterQuotaMessage });
  book.remove(book.ofJob(job)[0]!.id, true);
  expect(await append(3, 7, 1)).toMatchObject({ kept: 1, refused: 0 });
});

/** A store whose writes block until released, and a part that is being written to it. */
function onItsWay() {
  const clock = new VirtualClock();
  const transport = new MemoryNetwork(clock, seededRandom('holder')).transport();
  const kept = memoryStorage(seededRandom('slow'), { durable: true });
  let written = () => {};
  const storage: Storage = {
    ...kept,
    write: async (ops) => {
      await new Promise<void>((resolve) => (written = resolve));
      return kept.write(ops);
    },
  };
  const platform: Platform = {
    ...testPlatform({ name: 'holder', clock, transport }).platform,
    storage,
  };
  const { identity } = platform.signer;
  const group = new QueueMembers(
    makePeerId(identity, platform.random.bytes(8)),
    identity,
    storage.store,
    true,
  );
  const holder = new RecordHolder(
    platform,
    new RecordIndex(),
    group,
    () => 1_000,
    () => 1_000,
    () => false,
  );
  const id = recordId(hexOf(platform.random.bytes(32)));
  const inserted = holder.insert(
    {
      job,
      lineage: `${'1'.repeat(32)}-${'0'.repeat(16)}.1`,
      round: 0,
      k: 2,
      holders: [storage.store, storeId('b'.repeat(32)), storeId('c'.repeat(32))],
      functions: [{ record: id, range: [0, 1], slice: new Uint8Array(40) }],
    },
    '1'.repeat(64),
    false,
  );
  return {
    clock,
    kept,
    holder,
    id,
    inserted,
    written: () => written(),
    claimant: makePeerId(identity, platform.random.bytes(8)),
  };
}

test('deletes a record that ended while it was being written', async () => {
  const { clock, kept, holder, id, inserted, written } = onItsWay();
  await clock.advance(1);
  await holder.remove([id], true);
  written();
  expect(await inserted).toMatchObject({ refused: 0, added: [] });
  expect(await kept.keys('records', '')).toMatchObject({ value: [id] });
  const swept = holder.remove([], false);
  written();
  await swept;
  expect(await kept.keys('records', '')).toMatchObject({ value: [] });
});

test('makes a lock request wait for a record that is being written', async () => {
  const { clock, holder, id, inserted, written, claimant } = onItsWay();
  const granted = holder.lock(id, claimant);
  await clock.advance(1);
  written();
  expect(await inserted).toMatchObject({ kept: 1, refused: 0 });
  await clock.advance(1);
  // The grant is durable, too.
  written();
  expect(await granted).toMatchObject({ granted: true, fence: 1 });
});

const part = (n: number) => recordId(hexNumber(n));
const [ann, bob] = [someActor(someIdentity(1)), someActor(someIdentity(2))];

async function holding(count: number) {
  const clock = new VirtualClock();
  const transport = new MemoryNetwork(clock, seededRandom('holder')).transport();
  const { platform } = testPlatform({ name: 'holder', clock, transport });
  const { storage, signer } = platform;
  const group = new QueueMembers(someActor(signer.identity), signer.identity, storage.store, true);
  const load = async () => {
    const holder = new RecordHolder(
      platform,
      new RecordIndex(),
      group,
      () => count,
      () => count,
      () => false,
    );
    await holder.load();
    return holder;
  };
  const holder = await load();
  const functions = Array.from({ length: count }, (_, n) => ({
    record: part(n),
    range: [n, n + 1] as [number, number],
    slice: new Uint8Array(40),
  }));
  const holders = [storage.store, storeId('b'.repeat(32))];
  await holder.insert({ job, lineage: `${ann}.1`, round: 0, k: 2, holders, functions }, 'a', false);
  return { clock, holder, load };
}

test('limits the leases of an identity, and counts none that was released or ended', async () => {
  const last = leasesPerIdentityMax;
  const { holder } = await holding(last + 2);
  for (let n = 0; n < last; n++) await holder.lock(part(n), ann);
  const otherTab = someActor(someIdentity(1), 1);
  await expect(holder.lock(part(last), otherTab)).rejects.toMatchObject({ code: 'overloaded' });
  expect(await holder.lock(part(0), ann)).toMatchObject({ granted: true, fence: 2 });
  await holder.release([{ record: part(1), fence: 1 }], ann);
  expect(await holder.lock(part(last), ann)).toMatchObject({ granted: true });
  await holder.remove([part(2)], true);
  expect(await holder.lock(part(last + 1), ann)).toMatchObject({ granted: true });
});

test('remembers a release and its fencing number after a restart', async () => {
  const { holder, load } = await holding(1);
  await holder.lock(part(0), ann);
  await holder.release([{ record: part(0), fence: 1 }], ann);
  expect(await (await load()).lock(part(0), bob)).toMatchObject({ granted: true, fence: 2 });
});

test('extends a lease from its renewal, and only for its owner', async () => {
  const { clock, holder } = await holding(1);
  const locks = [{ record: part(0), fence: 1 }];
  await holder.lock(part(0), ann);
  await clock.advance(leaseMs - 1);
  expect([holder.renew(locks, bob), holder.renew(locks, ann)]).toEqual([[], [part(0)]]);
  await clock.advance(leaseMs - 1);
  expect(await holder.lock(part(0), bob)).toMatchObject({ why: 'leased', retryMs: 1 });
  await clock.advance(1);
  expect(holder.ownerOf(part(0))).toBeNull();
});

test('refuses a grant if the part ends while its lock is being written', async () => {
  const { holder } = await holding(1);
  const [reply] = await Promise.all([holder.lock(part(0), ann), holder.remove([part(0)], true)]);
  expect(reply).toMatchObject({ granted: false, why: 'decided' });
});
