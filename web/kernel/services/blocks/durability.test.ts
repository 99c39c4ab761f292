// Edge cases in which acknowledged data could be lost, or stay under-replicated until the next
// change.
import { afterEach, expect, it, vi } from 'vitest';
import { unwrap, failure } from '../../../lib/outcome.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import type { Storage } from '../../../platform/ports.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { BlocksCluster as World, bytesOf, day, slicesOf } from '../../testing/blocks-cluster.ts';
import { seededRandom } from '../../testing/seeded-random.ts';
import { testCoder } from '../../testing/test-coder.ts';
import { testDigest } from '../../testing/test-crypto.ts';
import { leafHash } from './coding/leaf-hash.ts';
import { encodeManifest, idOfManifest } from './coding/manifest-codec.ts';
import { SliceStore } from './store/slice-store.ts';
import { loadStore } from './store/store-loading.ts';

let world: World;
afterEach(() => {
  const bugs = world.keepers.flatMap(({ tab }) =>
    tab.reports.filter((report) => report.startsWith('bug')),
  );
  if (bugs.length > 0) throw new Error(bugs.join('\n'));
});

it('an object uploaded while all other members are suspected is replicated when they recover', async () => {
  world = new World('doubted');
  const [one, ...others] = await world.group(4);
  await world.clock.advance(30_000);
  for (const other of others) other.suspect = true;
  world.view();
  const ref = await world.put(one!, [bytesOf(900)]);
  expect(ref.copies).toBe(0);
  // Repair has checked it and found no holder.
  await world.clock.advance(5_000);
  for (const other of others) other.suspect = false;
  world.view();
  await world.clock.advance(2_000);
  expect(await world.copies(one!, ref.id)).toBe(2);
});

it('an object uploaded by a lone tab is replicated as soon as a member joins', async () => {
  world = new World('nobody yet');
  const one = await world.add('one', { donating: false });
  world.view();
  const ref = await world.put(one, [bytesOf(900)]);
  expect(ref.copies).toBe(0);
  await world.clock.advance(100);
  await world.add('two');
  world.view();
  // Without the three-second delay that applies to other tabs' new objects.
  await world.clock.advance(200);
  expect(await world.copies(one, ref.id)).toBe(1);
});

it('repair runs although the clock advances between two readings, as it does in Node', async () => {
  world = new World('fine clock');
  const now = world.clock.now.bind(world.clock);
  let readings = 0;
  vi.spyOn(world.clock, 'now').mockImplementation(() => now() + ++readings / 1_000);
  const one = await world.add('one', { donating: false });
  world.view();
  const ref = await world.put(one, [bytesOf(900)]);
  await world.add('two');
  world.view();
  await world.clock.advance(200);
  expect(await world.copies(one, ref.id)).toBe(1);
});

it('a put fails if its only copy cannot be made non-evictable', async () => {
  world = new World('refused');
  const inner = memoryStorage(seededRandom('refusing'), { durable: true });
  const lasting = (value: unknown) => (value as { pinned?: boolean }).pinned === false;
  const storage: Storage = {
    ...inner,
    // The slice is written, but the write that retains it fails.
    write: async (ops) =>
      ops.some((op) => op.table === 'meta' && 'value' in op && lasting(op.value))
        ? failure('storage', 'Aborted.')
        : inner.write(ops),
  };
  const one = await world.add('one', { storage, donating: false });
  const two = await world.add('two');
  world.view();
  two.tab.state = 'frozen';
  const put = one.tab.bus.ask(
    blocksContract.putObject,
    { name: '', type: '', expires: world.clock.wall() + day, segments: [0] },
    { buffers: [bytesOf(700)], timeoutMs: 60_000 },
  );
  expect(await world.clock.finish(put)).toMatchObject({ ok: false, fault: { code: 'storage' } });
});

it('a copy evicted for its own manifest is rewritten before it is acknowledged', async () => {
  world = new World('room');
  const one = await world.add('one');
  const { platform } = one.tab;
  const storage = memoryStorage(seededRandom('full'), { durable: true });
  const store = new SliceStore({ ...platform, storage, coder: testCoder }, () => undefined);
  const expires = world.clock.wall() + day;
  const bytes = bytesOf(50_000);
  const hash = await leafHash(testDigest, bytes);
  const manifest = encodeManifest({
    v: 2,
    size: bytes.length,
    name: '',
    type: '',
    expires,
    by: one.tab.self.identity,
    k: 1,
    n: 1,
    segments: [{ size: bytes.length, hash, slices: new Uint8Array(0) }],
    holders: [],
  });
  unwrap(await store.storeSlice(hash, bytes, { expires, pinned: true }));
  // The cached copy fills all but a few bytes of the quota.
  store.limit(bytes.length + manifest.length - 10);
  const stored = await store.storeSlice(hash, bytes, { expires }, [
    await idOfManifest(testDigest, manifest),
    manifest,
  ]);
  const again = new SliceStore({ ...platform, storage }, () => undefined);
  await again.load();
  expect({
    kept: stored.ok,
    objects: [...again.objects()],
    claimed: again.has(hash),
    read: await again.chunks(hash),
  }).toEqual({
    kept: false,
    objects: [],
    claimed: false,
    read: undefined,
  });
  // With space for both, it is stored completely.
  store.limit(bytes.length + manifest.length);
  unwrap(
    await store.storeSlice(hash, bytes, { expires }, [
      await idOfManifest(testDigest, manifest),
      manifest,
    ]),
  );
  const third = new SliceStore({ ...platform, storage }, () => undefined);
  await third.load();
  expect(await third.chunks(hash)).toEqual([bytes]);
});

it('a write by the previous page that commits during loading leaves its slice intact', async () => {
  world = new World('reload');
  const one = await world.add('one');
  const ref = await world.put(one, [bytesOf(300)]);
  const [hash] = (await slicesOf(one)) as [string];
  const inner = memoryStorage(seededRandom('reload'), { durable: true });
  const last = [
    ...unwrap(await one.tab.storage.entries('slices', '')).map(([key, value]) => ({
      table: 'slices' as const,
      key,
      value,
    })),
  ];
  const metas = [
    ...unwrap(await one.tab.storage.entries('meta', 'slice/')).map(([key, value]) => ({
      table: 'meta' as const,
      key,
      value,
    })),
  ];
  let reads = 0;
  const between =
    <A extends unknown[], R>(read: (...args: A) => Promise<R>) =>
    async (...args: A): Promise<R> => {
      // Reads complete in call order; the write commits after the first.
      if (reads++ === 1) await inner.write([...last, ...metas]);
      return read(...args);
    };
  const storage: Storage = { ...inner, entries: between(inner.entries), keys: between(inner.keys) };
  const loaded = unwrap(await loadStore(storage));
  expect(loaded.stray).toEqual([]);
  expect(ref.size).toBe(300);
  expect([...loaded.slices.keys()]).toEqual([hash]);
});

it('a browser that reports no quota is not considered full until it refuses a write', async () => {
  world = new World('untold');
  const inner = memoryStorage(seededRandom('untold'), { durable: true });
  const one = await world.add('one', {
    storage: { ...inner, estimate: async () => ({ usedBytes: 0, quotaBytes: 0 }) },
  });
  const ref = await world.put(one, [bytesOf(400)]);
  expect(await world.get(one, ref.id)).toEqual(bytesOf(400));
  expect(one.problem()).toBe('');
});
