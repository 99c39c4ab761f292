import 'fake-indexeddb/auto';
import { deleteDB, openDB } from 'idb';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Storage } from '../../platform/ports.ts';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import { storageContract } from '../../kernel/testing/storage-contract.ts';
import { vitestSuite } from '../../kernel/testing/vitest-suite.ts';
import { openStorage, type StorageOptions } from './idb-storage.ts';
import { stalledAfterMs } from './stall-watchdog.ts';
import { blockGlobals } from '../testing/block-globals.ts';

let made = 0;
const freshName = () => `lull-test-${++made}`;

async function opened(name: string, options: Partial<StorageOptions> = {}) {
  const outcome = await openStorage({
    name,
    random: seededRandom(`storage ${made} ${name}`),
    ...options,
  });
  if (!outcome.ok) throw new Error(outcome.fault.message);
  return outcome.value;
}

storageContract(vitestSuite(), async () => {
  const name = freshName();
  const storage = await opened(name);
  return {
    storage,
    reopen: () => opened(name),
    dispose: async () => {
      storage.close();
    },
  };
});

test('an unclonable value fails and rolls back the whole write', async () => {
  const storage = await opened(freshName());
  const outcome = await storage.write([
    { table: 'locks', key: 'before', value: 1 },
    { table: 'locks', key: 'bad', value: () => 1 },
  ]);
  expect(outcome).toMatchObject({ ok: false, fault: { code: 'storage' } });
  expect(await storage.keys('locks', '')).toEqual({ ok: true, value: [] });
  expect(await storage.write([{ table: 'locks', key: 'after', value: 1 }])).toMatchObject({
    ok: true,
  });
  storage.close();
});

test('a view is stored without the buffer behind it', async () => {
  const storage = await opened(freshName());
  const segment = new Uint8Array(1024 * 1024);
  await storage.write([
    { table: 'slices', key: 'view', value: segment.subarray(10, 20) },
    { table: 'locks', key: 'nested', value: { bytes: segment.subarray(0, 5) } },
  ]);
  const [view, nested] = [
    await storage.get('slices', 'view'),
    await storage.get('locks', 'nested'),
  ];
  expect(view.ok && (view.value as Uint8Array).buffer.byteLength).toBe(10);
  expect(nested.ok && (nested.value as { bytes: Uint8Array }).bytes.buffer.byteLength).toBe(5);
  storage.close();
});

test('two tabs that open concurrently agree on the store id', async () => {
  const name = freshName();
  const [one, two] = await Promise.all([opened(name), opened(name)]);
  expect(one.store).toBe(two.store);
  one.close();
  two.close();
});

test.each([
  ['put', { table: 'meta', key: 'a', value: 'stale' }],
  ['delete', { table: 'meta', key: 'a', delete: true }],
] as const)('after a takeover, no earlier writer can %s', async (_verb, op) => {
  const name = freshName();
  const onFenced = vi.fn<() => void>();
  const first = await opened(name, { onFenced });
  const second = await opened(name, { onFenced, fencesOthers: true });
  (await opened(name, { fencesOthers: true })).close();
  const last = await opened(name);
  expect(await last.write([{ table: 'meta', key: 'a', value: 'new' }])).toMatchObject({ ok: true });
  for (const stale of [first, second])
    expect(await stale.write([op])).toMatchObject({ ok: false, fault: { closed: true } });
  expect(onFenced).toHaveBeenCalledTimes(2);
  expect(await last.get('meta', 'a')).toEqual({ ok: true, value: 'new' });
  expect(await last.entries('locks', '')).toEqual({ ok: true, value: [] });
  for (const storage of [first, second, last]) storage.close();
});

test('a deleted database is recreated with a new store id', async () => {
  const name = freshName();
  const before = await opened(name);
  before.close();
  await deleteDB(name);
  const random = seededRandom('another');
  const after = await openStorage({ name, random });
  expect(after.ok && after.value.store).not.toBe(before.store);
});

test('an upgrade in another tab closes the database and reports it', async () => {
  const name = freshName();
  const told: string[] = [];
  const storage = await opened(name, { onClosed: (message) => told.push(message) });
  const newer = await openDB(name, 2);
  expect(told).toEqual(['A newer version of Lull runs in another tab.']);
  expect(await storage.get('meta', 'store')).toEqual({
    ok: false,
    fault: { code: 'storage', message: told[0], closed: true },
  });
  const older = await openStorage({ name, random: seededRandom('older') });
  expect(older).toMatchObject({
    ok: false,
    fault: { code: 'storage', message: expect.stringContaining('Reload') },
  });
  newer.close();
});

test('a database that finishes no write for a minute is closed, but a slow one is not', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const [name, told] = [freshName(), [] as string[]];
  const storage = await opened(name, { onClosed: (message) => told.push(message) });
  const other = await openDB(name);
  const writeWhileBlockedFor = async (ms: number) => {
    const blocking = other.transaction('locks', 'readwrite');
    const written = storage.write([{ table: 'locks', key: 'a', value: ms }]);
    vi.advanceTimersByTime(ms);
    await blocking.done;
    return written;
  };
  for (let round = 0; round < 2; round++)
    expect(await writeWhileBlockedFor(stalledAfterMs * 0.8)).toMatchObject({ ok: true });
  expect(told).toEqual([]);
  expect(await writeWhileBlockedFor(stalledAfterMs)).toMatchObject({ ok: false });
  expect(told).toEqual(['This site’s database has stopped responding.']);
  other.close();
});

test('a slow open returns a fault, and delivers the database later', async () => {
  const name = freshName();
  const before = await opened(name);
  const { store } = before;
  before.close();
  const real = indexedDB.open.bind(indexedDB);
  let begin = () => undefined as unknown;
  const slow = new Promise<void>((resolve) => (begin = resolve as () => undefined));
  const spy = vi.spyOn(indexedDB, 'open').mockImplementation((...args) => {
    const request = real(...args);
    const listen = request.addEventListener.bind(request);
    // Simulates a machine so busy that the database's events are delayed.
    request.addEventListener = ((type: string, listener: (event: Event) => void) =>
      listen(
        type,
        (event) => void slow.then(() => listener(event)),
      )) as typeof request.addEventListener;
    return request;
  });
  let late: Storage | undefined;
  const told = new Promise<void>((resolve) => {
    void openStorage({
      name,
      random: seededRandom('slow'),
      waitMsMax: 20,
      onLate: (storage) => {
        late = storage;
        resolve();
      },
    }).then((outcome) => {
      expect(outcome).toMatchObject({
        ok: false,
        fault: { code: 'storage', message: expect.stringContaining('is slow to open') },
      });
      expect(late).toBeUndefined();
      begin();
    });
  });
  await told;
  expect(late!.store).toBe(store);
  late!.close();
  spy.mockRestore();
});

test('retries a temporary open failure, but not a refusal', async () => {
  const name = freshName();
  const real = indexedDB.open.bind(indexedDB);
  const failing = (error: string, times: number) => {
    let left = times;
    return vi.spyOn(indexedDB, 'open').mockImplementation((...args) => {
      if (left-- > 0)
        throw new DOMException('Internal error opening backing store for indexedDB.open.', error);
      return real(...args);
    });
  };
  const passing = failing('UnknownError', 1);
  const storage = await opened(name);
  expect([storage.durable, passing.mock.calls.length]).toEqual([true, 2]);
  storage.close();
  passing.mockRestore();
  const refusing = failing('SecurityError', 9);
  expect(await openStorage({ name, random: seededRandom('refused') })).toMatchObject({
    ok: false,
    fault: { code: 'storage', message: expect.stringContaining('cookies are blocked') },
  });
  expect(refusing.mock.calls).toHaveLength(1);
  refusing.mockRestore();
  // Chromium's error when the user has blocked site data.
  const unknown = failing('UnknownError', 9);
  const allow = blockGlobals(['localStorage']);
  expect(await openStorage({ name, random: seededRandom('forbidden') })).toMatchObject({
    ok: false,
    fault: { code: 'storage' },
  });
  expect(unknown.mock.calls).toHaveLength(1);
  allow();
  unknown.mockRestore();
});

test('a browser that throws on reading indexedDB yields a storage fault', async () => {
  const name = vi.spyOn(globalThis, 'indexedDB', 'get').mockImplementation(() => {
    throw new DOMException('The operation is insecure.', 'SecurityError');
  });
  expect(await openStorage({ name: 'forbidden', random: seededRandom('forbidden') })).toMatchObject(
    {
      ok: false,
      fault: { code: 'storage' },
    },
  );
  name.mockRestore();
});

test('an open that another tab blocks times out with a fault', async () => {
  const name = freshName();
  // That tab does not close for a deletion, and any open waits behind both.
  const holding = await openDB(name, 1);
  const deletion = deleteDB(name);
  const outcome = await openStorage({ name, random: seededRandom('held up'), waitMsMax: 30 });
  expect(outcome).toMatchObject({
    ok: false,
    fault: { code: 'storage', message: expect.stringContaining('another tab') },
  });
  holding.close();
  await deletion;
});
