import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { pack, unpack } from '../../../lib/bytes/packed-list.ts';
import { hashOfPacked } from '../../../protocol/jobs/result-hash.ts';
import { roundValues } from '../../../protocol/verification/rounded-values.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { jobId } from '../../../lib/ids.ts';
import { hexNumber, someEvent, someIdentity, someJob } from '../../../kernel/testing/fake-jobs.ts';
import { cachedBlobsMax, cachedBytesMax, ResultBlobCache } from './result-blob-cache.ts';
import { ResultReader } from './result-reader.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { FakeResults } from '../testing/fake-results.ts';

const readerOf = (
  { bus, manifest }: Pick<FakeResults, 'bus' | 'manifest'>,
  cache = new ResultBlobCache(),
  job = someJob,
) => new ResultReader(() => bus, cache, job, manifest);

describe('reading results', () => {
  it('returns values in order, and accepts each once', async () => {
    const world = new FakeResults(4);
    world.decide([2, 4], 2, world.blob(2, ['c', 'd']));
    world.decide([0, 2], 1, world.blob(0, ['a', 'b']));
    const reader = readerOf(world);
    const { results, missing } = await reader.read(0, 4);
    expect(results.map((result) => 'value' in result && result.value)).toEqual([
      'a',
      'b',
      'c',
      'd',
    ]);
    expect(missing).toBeNull();
    await reader.read(0, 4);
    expect(world.accepted).toEqual([
      { range: [0, 2], event: someEvent(1) },
      { range: [2, 4], event: someEvent(2) },
    ]);
  });

  it('counts a large result as downloaded once, however often it is read', async () => {
    const world = new FakeResults(1);
    world.decide([0, 1], 1, world.blob(0, ['x'.repeat(200_000)]));
    let downloads = 0;
    const reader = new ResultReader(
      () => world.bus,
      new ResultBlobCache(),
      someJob,
      world.manifest,
      undefined,
      undefined,
      undefined,
      (fetch) => (downloads++, fetch(() => undefined)),
    );
    for (let n = 0; n < 2; n++) expect((await reader.read(0, 1)).results).toHaveLength(1);
    expect(downloads).toBe(1);
  });

  it('accepts all returned results, however many parts they span', async () => {
    const world = new FakeResults(700);
    for (let index = 0; index < 700; index++)
      world.decide([index, index + 1], index + 1, world.blob(index, [index]));
    await readerOf(world).read(0, 700);
    expect(world.accepted.length).toBe(700);
    expect(world.spans.every(({ accepted }) => accepted)).toBe(true);
  });

  it('turns a malicious result into item errors, and accepts the rest', async () => {
    const world = new FakeResults(6);
    world.decide([0, 1], 1, world.object(Uint8Array.of(1, 2, 3)));
    // The event covers items 1 and 2, but the blob has only item 1.
    world.decide([1, 3], 2, world.blob(1, ['b']));
    // The value of item 4 is invalid.
    world.decide(
      [3, 6],
      3,
      world.object(world.bytesOf(3, [encodeValue('d'), Uint8Array.of(0xc1), encodeValue('f')])),
    );
    const { results, missing } = await readerOf(world).read(0, 6);
    expect(results.map((result) => ('error' in result ? result.error.name : result.value))).toEqual(
      ['UnreadableResult', 'b', 'UnreadableResult', 'd', 'UnreadableResult', 'f'],
    );
    expect(results[4]).toMatchObject({
      error: { message: 'The donor that ran this item stored an invalid result.', input: 4 },
    });
    expect(missing).toBeNull();
    expect(world.accepted.map(({ range }) => range)).toEqual([
      [1, 2],
      [3, 4],
      [5, 6],
    ]);
  });

  it('does not fetch an object too large to be the result of a part', async () => {
    const world = new FakeResults(1);
    let fetched = 0;
    world.beforeBlob = () => void fetched++;
    world.decide(
      [0, 1],
      1,
      world.object(Object.defineProperty(new Uint8Array(1), 'length', { value: 2 ** 36 })),
    );
    expect((await readerOf(world).read(0, 1)).results[0]).toMatchObject({
      error: { name: 'UnreadableResult' },
    });
    expect(fetched).toBe(0);
  });

  it("pins results only in the submitter's browser", async () => {
    const world = new FakeResults(1);
    world.decide([0, 1], 1, world.blob(0, ['a']));
    const asked: unknown[] = [];
    const ask: typeof world.bus.ask = (operation, body, options) => {
      if (operation === blocksContract.readSegment) asked.push(body);
      return world.bus.ask(operation, body, options);
    };
    const bus = { ...world.bus, ask };
    const stranger = { ...world.manifest, submitter: someIdentity(9) };
    for (const manifest of [world.manifest, stranger]) await readerOf({ bus, manifest }).read(0, 1);
    expect(asked).toMatchObject([{ pin: true }, { pin: false }]);
  });

  it('omits unreachable results, and reports why', async () => {
    const world = new FakeResults(2);
    const gone = world.blob(0, ['a']);
    world.decide([0, 1], 1, gone);
    world.decide([1, 2], 2, world.blob(1, ['b']));
    world.away.add(gone);
    const reader = readerOf(world);
    const first = await reader.read(0, 2);
    expect(first.results.map(({ index }) => index)).toEqual([1]);
    expect(first.missing).toContain('Nobody who is here now');
    world.away.delete(gone);
    expect((await reader.read(0, 2)).results.map(({ index }) => index)).toEqual([0, 1]);
  });

  it('returns the same result to concurrent reads, even if a better one arrives in between', async () => {
    const world = new FakeResults(1);
    world.decide([0, 1], 9, world.blob(0, ['first']));
    const reader = readerOf(world);
    let release = () => undefined as void;
    const held = new Promise<void>((resolve) => (release = resolve));
    let blobs = 0;
    world.beforeBlob = () => (++blobs === 1 ? held : undefined);
    const slow = reader.read(0, 1);
    for (let i = 0; i < 20 && blobs === 0; i++) await Promise.resolve();
    world.spans = [];
    world.decide([0, 1], 3, world.blob(0, ['second']));
    const quick = reader.read(0, 1);
    for (let i = 0; i < 20; i++) await Promise.resolve();
    release();
    const shown = (await Promise.all([slow, quick])).map(
      ({ results }) => (results[0] as { value: unknown }).value,
    );
    expect(shown).toEqual(['first', 'first']);
    expect(new Set(world.accepted.map(({ event }) => event))).toEqual(new Set([someEvent(9)]));
  });
});

describe('reading a batch', () => {
  function decided(items: number, value: unknown): FakeResults {
    const world = new FakeResults(items);
    for (let index = 0; index < items; index++)
      world.decide([index, index + 1], index + 1, world.blob(index, [value]));
    return world;
  }

  it('stops after a mebibyte, and accepts only what it returns', async () => {
    const world = decided(100, 'x'.repeat(400_000));
    const { results, end } = await readerOf(world).readBatch(10, 100);
    expect([results.map(({ index }) => index), end]).toEqual([[10, 11, 12], 13]);
    expect(world.accepted.map(({ range }) => range[0])).toEqual([10, 11, 12]);
  });

  it('stops after a few parts, each of which may be in another group', async () => {
    const { results, end } = await readerOf(decided(100, 1)).readBatch(0, 100);
    expect([results.length, end]).toEqual([24, 24]);
  });

  it('returns the new result of an item that was recomputed before a batch reached it', async () => {
    const world = decided(5, 'x'.repeat(2_000_000));
    const reader = readerOf(world);
    await reader.readBatch(0, 5);
    Object.assign(world.spans[1]!, { event: someEvent(9), result: world.blob(1, ['again']) });
    expect((await reader.readBatch(1, 2)).results).toMatchObject([{ value: 'again' }]);
  });

  it('fetches large results only a few ahead, each once, and does not retain them', async () => {
    const world = decided(5, new Uint8Array(8 * 2 ** 20));
    let fetched = 0;
    world.beforeBlob = () => void fetched++;
    const reader = readerOf(world);
    const counts = [];
    for (const from of [0, 1, 2, 3, 4, 4]) {
      await reader.readBatch(from, 5);
      await nextTurn();
      counts.push(fetched);
    }
    expect(counts).toEqual([3, 4, 5, 5, 5, 6]);
  });

  it('stays bounded when a result is missing among large ones', async () => {
    const world = decided(4, new Uint8Array(8 * 2 ** 20));
    world.away.add(world.spans[0]!.result);
    expect((await readerOf(world).readBatch(0, 4)).end).toBe(3);
  });

  it('reads the entire range when a result is missing', async () => {
    const world = decided(100, 1);
    world.away.add(world.spans[0]!.result);
    expect(await readerOf(world).readBatch(0, 100)).toMatchObject({
      end: 100,
      results: { length: 99 },
    });
  });
});

describe('the cache of result blobs', () => {
  it('frees a small blob that was read to its end', async () => {
    const world = new FakeResults(2);
    world.decide([0, 2], 1, world.blob(0, ['a', 'b']));
    let fetched = 0;
    world.beforeBlob = () => void fetched++;
    const reader = readerOf(world);
    await reader.read(0, 1);
    await reader.read(1, 2);
    expect(fetched).toBe(1);
    expect((await reader.read(0, 2)).results).toMatchObject([{ value: 'a' }, { value: 'b' }]);
    expect(fetched).toBe(2);
  });

  it.each([
    ['bytes', 3, cachedBytesMax / 3.5],
    ['blobs', cachedBlobsMax, 1],
  ])('limits the %s that all jobs have left half read', async (_, fitting, bytes) => {
    const world = new FakeResults(2);
    const blob = world.blob(0, ['a', new Uint8Array(bytes)]);
    world.decide([0, 2], 1, blob);
    const cache = new ResultBlobCache();
    const jobs = Array.from({ length: fitting + 2 }, (_job, n) => jobId(hexNumber(n)));
    for (const job of jobs) await readerOf(world, cache, job).read(0, 1);
    expect(jobs.filter((job) => cache.get(job, blob))).toEqual(jobs.slice(2));
  });
});

describe('reading checked results', () => {
  const packed = (value: number) => unpack(pack([encodeValue(value)]))!;
  const stored = (world: FakeResults, value: number) => ({
    result: world.blob(0, [value]),
    resultHash: hashOfPacked(packed(value)),
  });

  it('returns a provisional result only from peek', async () => {
    const world = new FakeResults(1);
    const checked = { how: 'alone', provisional: true, range: [0, 1], others: [] };
    world.decide([0, 1], 1, world.blob(0, []));
    Object.assign(world.spans[0]!, stored(world, 5), { checked });
    const reader = readerOf(world);
    expect((await reader.read(0, 1)).results).toMatchObject([{ value: 5, checked: 'pending' }]);
    expect((await reader.read(0, 1, 'final')).results).toEqual([]);
    expect(world.accepted).toEqual([]);
    checked.provisional = false;
    expect((await reader.read(0, 1, 'final')).results).toMatchObject([
      { value: 5, checked: 'trusted' },
    ]);
  });

  it('skips values outside the tolerance that their author claimed', async () => {
    const world = new FakeResults(1);
    const others = [{ by: someIdentity(2), ...stored(world, 0.1 + 0.2) }];
    const checked = {
      how: 'agreed',
      near: hashOfPacked(roundValues(packed(0.3), 1e-9)),
      range: [0, 1],
      others,
    };
    world.decide([0, 1], 1, world.blob(0, []));
    Object.assign(world.spans[0]!, stored(world, 666), { checked });
    const reader = new ResultReader(() => world.bus, new ResultBlobCache(), someJob, {
      ...world.manifest,
      v: 2,
      redundancy: 2,
      close: 1e-9,
    });
    expect((await reader.read(0, 1)).results).toMatchObject([
      { value: 0.1 + 0.2, checked: 'agreed' },
    ]);
  });
});
