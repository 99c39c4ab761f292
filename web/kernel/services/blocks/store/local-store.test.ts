// The slice store and its admission rules, without a network whose repair would hide a loss.
import { describe, expect, it, vi } from 'vitest';
import { bytesOfHex } from '../../../../lib/bytes/bytes.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import { failure, unwrap, type FaultError } from '../../../../lib/outcome.ts';
import { expiryGraceMs } from '../../../../protocol/limits.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import { Denied } from '../../../../protocol/operator/deny-list.ts';
import { bytesOf, day } from '../../../testing/blocks-cluster.ts';
import { someActor, someGroup, someIdentity } from '../../../testing/fake-jobs.ts';
import { MemoryNetwork } from '../../../testing/memory-transport.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { testPlatform } from '../../../testing/test-kernel.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import { encodeManifest, idOfManifest } from '../coding/manifest-codec.ts';
import { createAdmission } from './admission.ts';
import { abandonAfterMs, orphanMs } from './orphan-slices.ts';
import { Blocklist } from './blocklist.ts';
import { Reclaimer } from '../retention/reclaimer.ts';
import { RetentionTable } from '../retention/retention-table.ts';
import { SliceStore } from './slice-store.ts';

const size = 10_000;

function setUp({ donating = true } = {}) {
  const clock = new VirtualClock();
  const transport = new MemoryNetwork(clock, seededRandom('store')).transport();
  const { platform } = testPlatform({ name: 'store', clock, transport });
  const me = platform.signer.identity;
  const store = new SliceStore(platform, () => undefined);
  /** An object of one segment. Objects with the same `content` share their slice. */
  const objectOf = async (content: string, changes: Partial<ObjectManifest> = {}) => {
    const data = bytesOf(size, content);
    const hash = await leafHash(platform.digest, data);
    const segments = [{ size, hash, slices: new Uint8Array(0) }];
    const fields = { size, name: '', type: '', expires: clock.wall() + day, by: someIdentity(1) };
    const manifest: ObjectManifest = {
      v: 2,
      k: 1,
      n: 1,
      segments,
      holders: [],
      ...fields,
      ...changes,
    };
    const bytes = encodeManifest(manifest);
    const id = await idOfManifest(platform.digest, bytes);
    return { id, hash, data, manifest, bytes, expires: manifest.expires };
  };
  const put = async (content: string, changes: Partial<ObjectManifest> = {}, pinned = false) => {
    const object = await objectOf(content, changes);
    const { id, hash, data, bytes, expires } = object;
    unwrap(await store.storeSlice(hash, data, { expires, pinned }, [id, bytes]));
    return object;
  };
  const fits = async (content: string, length = size) => {
    const data = bytesOf(length, content);
    const hash = await leafHash(platform.digest, data);
    return (await store.storeSlice(hash, data, { expires: clock.wall() + day })).ok;
  };
  const reload = async () => {
    const again = new SliceStore(platform, () => undefined);
    await again.load();
    return again;
  };
  const self = { peer: someActor(me), identity: me, network: 'public', group: () => someGroup(0) };
  const own = { store: () => platform.storage.store, storesData: () => donating };
  const blocklist = new Blocklist(clock, self, store);
  const expiryClock = { time: () => clock.wall() };
  store.releases = new Reclaimer(
    expiryClock,
    new RetentionTable(),
    store,
    blocklist,
    async () => {},
  );
  const admission = createAdmission(platform, self, store, blocklist, own, () => undefined);
  const send = async (sender: number, content: string, by = someIdentity(sender)) => {
    const { hash, expires, data, bytes } = await objectOf(content, { by });
    const identity = someIdentity(sender);
    const call = { from: someActor(identity), identity, local: false, path: [], trace: '' };
    return admission
      .admitSlice(
        { hash, expires, size, data: 0, manifest: bytes },
        { ...call, timeoutMs: 0, buffers: [data] },
      )
      .then(
        () => 'ok',
        (error: FaultError) => error.code,
      );
  };
  return {
    clock,
    storage: platform.storage,
    me,
    store,
    admission,
    objectOf,
    put,
    fits,
    reload,
    send,
  };
}

describe('a stored slice', () => {
  it('is not weakened by a later write as a short-lived, cached or orphaned copy', async () => {
    const { clock, store, objectOf, reload } = setUp();
    const { hash, data, expires } = await objectOf('a');
    await store.storeSlice(hash, data, { expires: expires + 5 * day });
    await store.storeSlice(hash, data, { expires, pinned: true, orphan: true });
    await clock.advance(day + expiryGraceMs);
    expect((await reload()).isRetained(hash)).toBe(true);
  });

  it('waits for its manifest as long as more of its upload arrives', async () => {
    const { clock, store, objectOf } = setUp();
    const options = { expires: clock.wall() + day, orphan: true };
    const slices = [await objectOf('a'), await objectOf('b'), await objectOf('c')];
    for (const { hash, data } of slices) {
      await store.storeSlice(hash, data, options);
      await clock.advance(orphanMs - 1);
      await store.sweep();
    }
    expect(slices.map(({ hash }) => store.has(hash))).toEqual([true, true, true]);
    await clock.advance(1);
    await store.sweep();
    expect(store.usage().usedBytes).toBe(0);
  });

  it('without a manifest is dropped when its items are released', async () => {
    const { store, objectOf } = setUp();
    const slices = [await objectOf('a'), await objectOf('b')];
    for (const [at, { hash, data, expires, manifest }] of slices.entries())
      await store.storeSlice(hash, data, {
        expires,
        orphan: true,
        job: { owner: manifest.by, nonce: '0'.repeat(32), items: [at, at + 1] },
      });
    store.releases.isStopped = ({ items }) => items?.[0] === 0;
    await store.dropReleasedOrphans();
    expect(slices.map(({ hash }) => store.has(hash))).toEqual([false, true]);
  });

  it('lasts as long as a manifest that arrives later, and for the grace period after it', async () => {
    const { clock, store, objectOf } = setUp();
    const { id, hash, data, bytes, manifest } = await objectOf('a', {
      expires: clock.wall() + 5 * day,
    });
    await store.storeSlice(hash, data, { expires: clock.wall() + orphanMs, orphan: true });
    await store.storeManifest(id, bytes, manifest);
    await clock.advance(5 * day + expiryGraceMs - 1);
    await store.sweep();
    expect([...store.slots()]).toEqual([{ object: id, k: 1, index: 0 }]);
    await clock.advance(1);
    await store.sweep();
    expect(store.usage()).toMatchObject({ usedBytes: 0, objects: 0 });
  });

  it('stays until the last object that shares it is dropped', async () => {
    const { store, put, reload } = setUp();
    const [first, second] = [await put('a'), await put('a', { name: 'twin' })];
    await store.release(first.id, 1);
    await store.dropObjects([first.id]);
    await store.dropUnreferenced([first.hash]);
    expect([...(await reload()).slots()]).toEqual([{ object: second.id, k: 1, index: 0 }]);
    await store.dropObjects([second.id]);
    expect(await store.chunks(second.hash)).toBeUndefined();
    expect([store.usage().usedBytes, (await reload()).usage().usedBytes]).toEqual([0, 0]);
  });

  it('of a re-coding survives a reload, and is dropped with it while the original stays', async () => {
    const { store, objectOf, put, reload } = setUp();
    const { id, expires, manifest } = await put('a');
    const { usedBytes } = store.usage();
    const [zero, one] = [await objectOf('slice 0'), await objectOf('slice 1')];
    const slices = [bytesOfHex(zero.hash + one.hash)];
    const recoding = { v: 1 as const, object: id, k: 2, n: 2, slices, by: manifest.by };
    await store.storeSlice(one.hash, one.data, { expires, orphan: true });
    await store.storeRecoding(
      { bytes: encodeWire(recoding), signature: new Uint8Array(64) },
      recoding,
    );
    expect([...(await reload()).slots()]).toContainEqual({ object: id, k: 2, index: 1 });
    await store.dropRecoding(id, 2);
    for (const each of [store, await reload()]) {
      expect([...each.slots()]).toEqual([{ object: id, k: 1, index: 0 }]);
      expect(each.usage().usedBytes).toBe(usedBytes);
    }
  });
});

describe('a full store', () => {
  it.each(['a reload', 'a silence'])('evicts a half-stored upload only after %s', async (cause) => {
    const { clock, store, objectOf, reload } = setUp();
    const [orphan, { hash, data, expires }] = [await objectOf('a'), await objectOf('b')];
    await store.storeSlice(orphan.hash, orphan.data, { expires, orphan: true });
    const fitsIn = async (each: SliceStore) => {
      each.limit(1.5 * data.length);
      await each.sweep();
      return (await each.storeSlice(hash, data, { expires })).ok;
    };
    await clock.advance(abandonAfterMs - 1);
    expect(await fitsIn(store)).toBe(false);
    if (cause === 'a silence') await clock.advance(1);
    expect(await fitsIn(cause === 'a reload' ? await reload() : store)).toBe(true);
  });

  it("evicts the user's own cached data only once it can be read elsewhere", async () => {
    const { me, store, put, fits } = setUp();
    const { id, hash } = await put('a', { by: me });
    await store.release(id, 1);
    store.limit(store.usage().usedBytes);
    expect([await fits('b'), store.has(hash)]).toEqual([false, true]);
    store.evictionPolicy = { readable: () => true, isSurplus: () => false };
    expect([await fits('b'), store.has(hash)]).toEqual([true, false]);
  });

  it('evicts cached, then surplus slices, and only as many as make a write fit', async () => {
    const { store, put, fits } = setUp();
    const [shared, surplus] = [await put('shared'), await put('surplus')];
    await put('shared', { name: 'twin' });
    const cached = await put('cached', {}, true);
    store.evictionPolicy = { readable: () => false, isSurplus: () => true };
    store.limit(store.usage().usedBytes);
    const left = [cached, surplus, shared];
    expect(await fits('too large', 2 * size + 1)).toBe(false);
    for (const content of ['a', 'b']) {
      expect(left.filter(({ hash }) => !store.has(hash))).toEqual([]);
      expect([await fits(content), store.has(left.shift()!.hash)]).toEqual([true, false]);
    }
    expect(await fits('d')).toBe(false);
  });

  it('accepts only one of two simultaneous writes if only one fits', async () => {
    const { store, objectOf } = setUp();
    store.limit(1.5 * size);
    const objects = [await objectOf('a'), await objectOf('b')];
    const outcomes = await Promise.all(
      objects.map(({ hash, data, expires }) => store.storeSlice(hash, data, { expires })),
    );
    expect([outcomes.map(({ ok }) => ok), store.usage().usedBytes]).toEqual([[true, false], size]);
  });

  it('frees the slice that equal segments share only once', async () => {
    const { store, objectOf, put, fits } = setUp();
    const [segment] = (await objectOf('a')).manifest.segments;
    await put('a', { size: 3 * size, segments: [segment!, segment!, segment!] });
    store.evictionPolicy = { readable: () => false, isSurplus: () => true };
    store.limit(store.usage().usedBytes);
    expect([await fits('b', 3 * size), await fits('c')]).toEqual([false, true]);
  });

  it('charges once for a manifest that arrives twice at the same time', async () => {
    const { store, objectOf } = setUp();
    const { id, bytes, manifest } = await objectOf('a');
    await Promise.all([0, 1].map(() => store.storeManifest(id, bytes, manifest)));
    expect(store.usage().usedBytes).toBe(bytes.length);
  });

  it('stops reporting a full disk once there is room, without another write', async () => {
    const { storage, store, fits } = setUp();
    const estimate = vi.spyOn(storage, 'estimate');
    const problemIf = async (refusesWrites: boolean) => {
      estimate.mockResolvedValue({ usedBytes: 0, quotaBytes: 0, refusesWrites });
      await store.sweep();
      return store.usage().problem;
    };
    vi.spyOn(storage, 'write').mockResolvedValue(failure('storage', 'The disk is full.'));
    expect(await fits('a')).toBe(false);
    expect([await problemIf(true), await problemIf(false)]).toEqual(['The disk is full.', '']);
  });

  it('counts the space reserved for logs, and a write until it fails, against the limit', async () => {
    const { clock, storage, store, fits } = setUp();
    store.limit(3 * size);
    expect(await store.reserve('apps', 0, 2 * size)).toBe(2 * size);
    vi.spyOn(storage, 'write').mockImplementationOnce(async () => {
      await new Promise<void>((resolve) => void clock.after(100, resolve));
      return failure('storage', 'Aborted.');
    });
    const failing = fits('a');
    await clock.advance(50);
    expect(await fits('b')).toBe(false);
    expect([await clock.finish(failing), await fits('b')]).toEqual([false, true]);
    expect(await store.reserve('apps', 0, 5 * size)).toBe(2 * size);
    expect(await store.reserve('storage', 0, size)).toBe(0);
    await store.reserve('apps', size, 0);
    expect([await fits('c'), await fits('d')]).toEqual([true, false]);
  });
});

describe('admission', () => {
  it("lets others fill half of a non-donor's store, and only with the user's own data", async () => {
    const { me, store, send } = setUp({ donating: false });
    store.limit(4 * size);
    expect(await send(1, 'theirs')).toBe('refused');
    const replies = [await send(1, 'a', me), await send(2, 'b', me), await send(3, 'c', me)];
    expect(replies).toEqual(['ok', 'ok', 'overloaded']);
  });

  it("frees a banned object's share, and does not store that object again", async () => {
    const { store, admission, objectOf, send } = setUp();
    store.limit(2.5 * size);
    expect([await send(1, 'a'), await send(1, 'b')]).toEqual(['ok', 'overloaded']);
    await admission.ban([(await objectOf('a')).id], someIdentity(1));
    expect([await send(1, 'a'), await send(1, 'b')]).toEqual(['refused', 'ok']);
  });

  it("drops and refuses a denied author's data, but keeps the user's own", async () => {
    const { me, store, admission, put, send } = setUp();
    const stored = [await put('mine', { by: me }), await put('allowed', { by: someIdentity(2) })];
    await put('denied');
    const entries = [me, someIdentity(1)].map((id) => ({
      what: 'identity' as const,
      id,
      reason: 'Spam.',
    }));
    await admission.deny(new Denied(entries), Promise.resolve());
    expect([...store.objects()]).toEqual(stored.map(({ id }) => id).toSorted());
    expect(await send(2, 'forwarded', someIdentity(1))).toBe('refused');
  });
});
