// Erasure-coded objects: placement, tolerated losses, and the errors when too much is lost.
import { afterEach, describe, expect, it, vi } from 'vitest';
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { success, unwrap } from '../../../lib/outcome.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import type { Storage } from '../../../platform/ports.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { ObjectManifest } from '../../../protocol/objects/object-manifest.ts';
import {
  BlocksCluster,
  bytesOf,
  day,
  slicesOf,
  type BlocksTab,
} from '../../testing/blocks-cluster.ts';
import { seededRandom } from '../../testing/seeded-random.ts';

let world: BlocksCluster;
afterEach(() => {
  const bugs = world.keepers.flatMap(({ tab }) =>
    tab.reports.filter((report) => report.startsWith('bug')),
  );
  if (bugs.length > 0) throw new Error(bugs.join('\n'));
});

const some = bytesOf(90_001, 'first');
const more = bytesOf(70_000, 'second');
const little = bytesOf(301, 'little');

/** The slots of an object that a tab has, by the slices in its store. */
async function slotsOf(keeper: BlocksTab, { k, n, segments }: ObjectManifest): Promise<number[]> {
  const here = new Set(await slicesOf(keeper));
  const hashOf = (segment: ObjectManifest['segments'][number], index: number) =>
    k === 1 ? segment.hash : hexOf(segment.slices.subarray(32 * index, 32 * index + 32));
  return Array.from({ length: n }, (_, index) => index).filter((index) =>
    segments.every((segment) => here.has(hashOf(segment, index))),
  );
}

const read = async (
  keeper: BlocksTab,
  id: Parameters<BlocksCluster['get']>[1],
  expected: readonly Uint8Array[],
) => {
  for (const [index, segment] of expected.entries())
    expect(Buffer.compare(await world.get(keeper, id, index), segment)).toBe(0);
};

describe('a put', () => {
  it.each([
    [1, 1, 1, 1],
    [2, 1, 2, 2],
    [3, 1, 3, 3],
    [4, 1, 3, 3],
    [5, 2, 6, 5],
    [6, 2, 6, 6],
    [11, 2, 6, 6],
    [12, 3, 12, 12],
    [16, 4, 16, 16],
    [24, 4, 16, 16],
  ])(
    'in a group of %i is coded %i of %i, with one slot for each identity and %i placed and announced',
    async (count, k, n, placed) => {
      for (const segments of [[some, more], [little]])
        await isPlaced(segments, count, k, n, placed);
    },
  );

  const isPlaced = async (
    segments: readonly Uint8Array[],
    count: number,
    k: number,
    n: number,
    placed: number,
  ) => {
    world = new BlocksCluster(`table ${count} ${segments.length}`);
    const group = await world.group(count);
    const ref = await world.put(group[0]!, segments, undefined, true);
    const manifest = await world.manifest(group[0]!, ref.id);
    expect(manifest).toMatchObject({ v: 2, k, n, by: group[0]!.tab.self.identity });
    expect(manifest.holders).toHaveLength(placed);
    expect(ref.copies).toBe(Math.floor((placed - 1) / k));
    const slots: number[] = [];
    const wrong: string[] = [];
    for (const keeper of group) {
      const own = await slotsOf(keeper, manifest);
      if (own.length > 0) slots.push(own[0]!);
      // For a replicated object, every slice is the segment itself.
      const named = manifest.holders.indexOf(keeper.tab.storage.store);
      if (own.length > (k === 1 ? n : 1) || (k > 1 && named >= 0 && own[0] !== named))
        wrong.push(keeper.tab.name);
    }
    expect(wrong).toEqual([]);
    expect(slots).toHaveLength(placed);
    await world.clock.advance(3_000);
    expect(await world.health(group.at(-1)!, ref.id)).toMatchObject({
      k,
      held: placed,
      online: placed,
    });
    await read(group.at(-1)!, ref.id, segments);
    // The uploader may leave.
    world.kill(group[0]!);
    if (placed > k) await read(group.at(-1)!, ref.id, segments);
  };

  it('by a non-donor leaves a cached copy instead of a slot, and is equally redundant', async () => {
    world = new BlocksCluster('submitter');
    const submitter = await world.add('submitter', { donating: false });
    const group = await world.group(6);
    const ref = await world.put(submitter, [some, more]);
    const manifest = await world.manifest(submitter, ref.id);
    expect(manifest).toMatchObject({ k: 2, n: 6 });
    expect(manifest.holders).not.toContain(submitter.tab.storage.store);
    expect(ref.copies).toBe(3);
    submitter.tab.sent.clear();
    await read(submitter, ref.id, [some, more]);
    expect(submitter.tab.sent.size).toBe(0);
    world.kill(submitter);
    await read(group[0]!, ref.id, [some, more]);
  });

  it('replaces a failed holder, sends the new one the earlier slices, and lists it', async () => {
    world = new BlocksCluster('replaced');
    const group = await world.group(7);
    const { bus } = group[0]!.tab;
    const { put } = unwrap(
      await world.clock.finish(
        bus.ask(blocksContract.beginPut, {
          name: 'x',
          type: '',
          expires: world.clock.wall() + day,
        }),
      ),
    ).body;
    const insert = (bytes: Uint8Array) =>
      world.clock.finish(
        bus.ask(
          blocksContract.addSegment,
          { put, data: 0 },
          { buffers: [bytes], timeoutMs: 60_000 },
        ),
      );
    unwrap(await insert(some));
    const holding: BlocksTab[] = [];
    for (const keeper of group.slice(1))
      if ((await slicesOf(keeper)).length > 0) holding.push(keeper);
    expect(holding).toHaveLength(5);
    world.kill(holding[0]!);
    unwrap(await insert(more));
    const ref = unwrap(await world.clock.finish(bus.ask(blocksContract.finishPut, { put }))).body;
    const manifest = await world.manifest(group[0]!, ref.id);
    const late = group.slice(1).find((keeper) => !holding.includes(keeper))!;
    expect(manifest.holders).toContain(late.tab.storage.store);
    expect(manifest.holders).not.toContain(holding[0]!.tab.storage.store);
    expect(await slotsOf(late, manifest)).toEqual([
      manifest.holders.indexOf(late.tab.storage.store),
    ]);
    for (const gone of holding.slice(1, 4)) world.kill(gone, false);
    await read(late, ref.id, [some, more]);
  });

  it('pipelines a few segments across calls, and preserves their order', async () => {
    world = new BlocksCluster('window');
    const group = await world.group(5);
    const { bus } = group[0]!.tab;
    const { put } = unwrap(
      await world.clock.finish(
        bus.ask(blocksContract.beginPut, {
          name: 'x',
          type: '',
          expires: world.clock.wall() + day,
        }),
      ),
    ).body;
    const segments = Array.from({ length: 9 }, (_, i) => bytesOf(66_000 + 100 * i));
    const began = world.clock.now();
    const inserts = segments.map((bytes) =>
      bus.ask(blocksContract.addSegment, { put, data: 0 }, { buffers: [bytes], timeoutMs: 60_000 }),
    );
    for (const answer of await world.clock.finish(Promise.all(inserts))) unwrap(answer);
    // Four at once, each a round trip of 4 ms: one after the other would take 36.
    expect(world.clock.now() - began).toBeLessThan(20);
    const ref = unwrap(await world.clock.finish(bus.ask(blocksContract.finishPut, { put }))).body;
    await read(group[4]!, ref.id, segments);
  });
});

describe('an object of k of n', () => {
  it.each([
    [5, 3],
    [6, 4],
    [12, 9],
    [16, 12],
  ])(
    'in a group of %i is read byte for byte when any %i of its holders are gone',
    async (count, gone) => {
      world = new BlocksCluster(`losses ${count}`);
      const group = await world.group(count);
      const reader = await world.add('reader', { donating: false });
      const ref = await world.put(group[0]!, [some, more]);
      const random = seededRandom(`who goes ${count}`);
      const order = group
        .map((keeper) => ({ keeper, at: random.fraction() }))
        .toSorted((a, b) => a.at - b.at);
      for (const { keeper } of order.slice(0, gone)) world.kill(keeper, false);
      await read(reader, ref.id, [some, more]);
    },
  );

  it('fails with a clear message when too many holders are lost', async () => {
    world = new BlocksCluster('too many');
    const group = await world.group(6);
    const reader = await world.add('reader', { donating: false });
    const ref = await world.put(group[0]!, [some, more]);
    for (const keeper of group.slice(0, 5)) world.kill(keeper, false);
    await expect(world.get(reader, ref.id)).rejects.toMatchObject({
      code: 'not-found',
      message:
        'Too few holders of this part of the data are online. Try again when more of them, or the uploader, are back.',
    });
  });

  it('may have the same segment twice, and share segments with another object', async () => {
    world = new BlocksCluster('shared');
    const group = await world.group(6);
    const first = await world.put(group[0]!, [some, more, some]);
    const second = await world.put(group[1]!, [more, some]);
    expect(first.id).not.toBe(second.id);
    for (const keeper of [group[2]!, group[5]!]) {
      await read(keeper, first.id, [some, more, some]);
      await read(keeper, second.id, [more, some]);
    }
  });

  it('is read from all its holders in turn, and transfers its bytes only once', async () => {
    world = new BlocksCluster('systematic');
    const group = await world.group(6);
    const reader = await world.add('reader', { donating: false });
    const segments = Array.from({ length: 24 }, (_, n) => seededRandom(`page ${n}`).bytes(8_000));
    const ref = await world.put(group[0]!, segments);
    reader.tab.sent.clear();
    const { coder } = reader.tab.platform;
    const recover = vi.spyOn(coder, 'recover');
    await read(reader, ref.id, segments);
    const indexes = new Set(recover.mock.calls.flatMap(([slices]) => [...slices.keys()]));
    recover.mockRestore();
    expect(reader.tab.sent.get('blocks/slices get')).toBe(2 * segments.length);
    expect(indexes.size).toBe(6);
  });
});

describe('a holder that forges slices', () => {
  it('is reported and tried last, and its slices are never used', async () => {
    world = new BlocksCluster('forged');
    const group = await world.group(6);
    const reader = await world.add('reader', { donating: false });
    const ref = await world.put(group[0]!, [some, more]);
    const manifest = await world.manifest(reader, ref.id);
    // Both holders of a data slice.
    const liars = group.filter(({ tab }) => manifest.holders.indexOf(tab.storage.store) < 2);
    expect(liars).toHaveLength(2);
    for (const { tab } of liars) {
      const receive = tab.dispatcher.receive.bind(tab.dispatcher);
      tab.dispatcher.receive = async (message, from) => {
        const reply = await receive(message, from);
        if (!reply.ok || !message.header.to.includes('/slices') || message.header.verb !== 'get')
          return reply;
        return success({
          ...reply.value,
          buffers: reply.value.buffers.map((buffer) => buffer.map((byte) => byte ^ 1)),
        });
      };
    }
    await read(reader, ref.id, [some, more]);
    await world.clock.advance(1_000);
    const named = reader.usage()!.forgers.map(({ identity }) => identity);
    expect(new Set(named)).toEqual(new Set(liars.map(({ tab }) => tab.self.identity)));
    const asked = named.length;
    const next = await world.put(group[0]!, [bytesOf(80_000, 'third')]);
    await read(reader, next.id, [bytesOf(80_000, 'third')]);
    await world.clock.advance(1_000);
    expect(reader.usage()!.forgers).toHaveLength(asked);
  });
});

describe('a store', () => {
  /** A browser that grants less space than it estimates. */
  const stingy = (name: string, bytesMax: number): Storage => {
    const inner = memoryStorage(seededRandom(name), { durable: true, quotaBytes: bytesMax });
    return { ...inner, estimate: async () => ({ usedBytes: 0, quotaBytes: 1e9 }) };
  };

  it('evicts cached copies and continues when the browser is out of space', async () => {
    world = new BlocksCluster('quota');
    const one = await world.add('one');
    const two = await world.add('two', { storage: stingy('two', 1_000_000), donating: false });
    const pinned = await world.put(one, [bytesOf(600_000, 'pinned')]);
    await world.get(two, pinned.id, 0, true);
    expect(await slicesOf(two)).toHaveLength(1);
    two.donating = true;
    two.publishState();
    world.view();
    const stored = await world.put(one, [bytesOf(700_000, 'kept')]);
    expect(stored.copies).toBe(1);
    expect(await slicesOf(two)).toHaveLength(1);
    // Slots held for others are never evicted for new data.
    expect((await world.put(one, [bytesOf(700_001, 'more')])).copies).toBe(0);
    await world.clock.advance(1_000);
    expect(two.problem()).toMatch(/full|room/);
    await read(two, stored.id, [bytesOf(700_000, 'kept')]);
  });

  it('that is cleared while in use is reported and announced as empty, and reads fall back to other holders', async () => {
    world = new BlocksCluster('cleared');
    const group = await world.group(3);
    const ref = await world.put(group[0]!, [some, more]);
    await world.clock.advance(3_000);
    const { storage } = group[1]!.tab;
    for (const table of ['meta', 'slices', 'objects'] as const) {
      for (const key of unwrap(await storage.keys(table, '')))
        unwrap(await storage.write([{ table, key, delete: true }]));
    }
    await world.get(group[1]!, ref.id);
    await world.clock.advance(2_000);
    expect(group[1]!.problem()).toBe(
      'The browser has cleared the data that Lull stored here. Reload the page to keep data again.',
    );
    expect(await world.health(group[2]!, ref.id)).toMatchObject({ held: 2 });
    await read(group[1]!, ref.id, [some, more]);
  });

  it.each(['cleared', 'closed'])(
    'that is %s while in use is detected within a minute, even when idle',
    async (how) => {
      world = new BlocksCluster('gone');
      const inner = memoryStorage(seededRandom('gone'), { durable: true });
      let gone = false;
      const none = {
        ok: false,
        fault: {
          code: 'storage',
          message: 'The browser has closed the data of this site.',
          closed: true,
        },
      } as const;
      const storage: Storage = {
        ...inner,
        get: (table, key) =>
          !gone
            ? inner.get(table, key)
            : Promise.resolve(how === 'closed' ? none : { ok: true, value: undefined }),
        keys: (table, prefix) =>
          !gone
            ? inner.keys(table, prefix)
            : Promise.resolve(how === 'closed' ? none : { ok: true, value: [] }),
      };
      const [one, two] = [await world.add('one', { storage }), await world.add('two')];
      const ref = await world.put(two, [some]);
      await world.clock.advance(3_000);
      expect(await world.health(two, ref.id)).toMatchObject({ held: 2 });
      gone = true;
      await world.clock.advance(65_000);
      expect(await world.health(two, ref.id)).toMatchObject({ held: 1 });
      expect(one.problem()).toMatch(
        how === 'closed'
          ? 'The browser has closed the data'
          : 'The browser has cleared the data that Lull stored here',
      );
    },
  );

  it('ignores a slice that was only partly written before the page closed', async () => {
    world = new BlocksCluster('half');
    const inner = memoryStorage(seededRandom('half'), { durable: true });
    let writes = 0;
    // More than 4 MiB take several transactions; the page dies after the first.
    const dying: Storage = {
      ...inner,
      write: (ops) =>
        ops.some(({ table }) => table === 'slices') && ++writes > 1
          ? new Promise(() => {})
          : inner.write(ops),
    };
    const one = await world.add('one', { storage: dying });
    void one.tab.bus.ask(
      blocksContract.putObject,
      { name: '', type: '', expires: world.clock.wall() + day, segments: [0] },
      { buffers: [bytesOf(5_000_000)], timeoutMs: 60_000 },
    );
    await world.clock.advance(500);
    expect(unwrap(await inner.keys('slices', '')).length).toBe(4);
    world.kill(one);
    const again = await world.add('again', { identity: 'one', storage: inner });
    expect(await slicesOf(again)).toEqual([]);
    expect(unwrap(await inner.keys('slices', ''))).toEqual([]);
  });
});
