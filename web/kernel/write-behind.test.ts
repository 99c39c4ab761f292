import { expect, test } from 'vitest';
import { deferMsMax, slowWriteMs } from './group-commit.ts';
import { failure, unwrap } from '../lib/outcome.ts';
import { memoryStorage } from '../platform/memory-storage.ts';
import type { Storage, WriteOp } from '../platform/ports.ts';
import { seededRandom } from './testing/seeded-random.ts';
import { storageContract } from './testing/storage-contract.ts';
import { VirtualClock } from './testing/virtual-clock.ts';
import { vitestSuite } from './testing/vitest-suite.ts';
import { bufferedBytesMax, writeBehindMs, WriteBehindStorage } from './write-behind.ts';

const transient = { transient: true };
const deferrable = { deferrable: true };
const drop = (key: string): WriteOp[] => [{ table: 'meta', key, delete: true }];
const put = (key: string, value: unknown): WriteOp[] => [{ table: 'meta', key, value }];
const read = async (storage: Storage, key: string) => unwrap(await storage.get('meta', key));

function open() {
  const clock = new VirtualClock();
  const memory = memoryStorage(seededRandom('disk'), { durable: true });
  const transactions: string[][] = [];
  const faults = { refusals: 0 };
  const write: Storage['write'] = async (ops) => {
    if (faults.refusals-- > 0) return failure('storage', 'The disk is full.');
    transactions.push(ops.map(({ key }) => key));
    return memory.write(ops);
  };
  const disk = { ...memory, write };
  return { clock, disk, transactions, faults, storage: new WriteBehindStorage(disk, clock) };
}

storageContract(vitestSuite(), async () => {
  const storage = new WriteBehindStorage(memoryStorage(seededRandom('disk')), new VirtualClock());
  return { storage, dispose: async () => storage.close() };
});

test('transient writes are readable at once, and reach the disk in one transaction', async () => {
  const { clock, disk, transactions, storage } = open();
  for (const ops of [put('a', 1), put('b', 2), put('a', 3)]) await storage.write(ops, transient);
  expect([await read(storage, 'a'), transactions]).toEqual([3, []]);
  await clock.advance(writeBehindMs);
  expect([await read(disk, 'a'), transactions]).toEqual([3, [['b', 'a']]]);
});

test('reads and listings see transient deletions', async () => {
  const { storage } = open();
  await storage.write(put('a', 1));
  await storage.write([{ table: 'meta', key: 'a', delete: true }, ...put('b', 2)], transient);
  expect(await read(storage, 'a')).toBeUndefined();
  expect(unwrap(await storage.keys('meta', ''))).toEqual(['b']);
});

test('a durable write, or one that overflows the buffer, follows the earlier ones to disk', async () => {
  const { transactions, storage } = open();
  await storage.write(put('a', 1), transient);
  await storage.write(put('b', 2));
  await storage.write(put('c', 3), transient);
  await storage.write(put('d', new Uint8Array(bufferedBytesMax)), transient);
  expect(transactions).toEqual([['a'], ['b'], ['c'], ['d']]);
});

test('what the disk refuses stays readable and is retried, and new writes get the fault', async () => {
  const { clock, disk, faults, storage } = open();
  faults.refusals = Infinity;
  await storage.write(put('a', 1), transient);
  await clock.advance(writeBehindMs);
  expect(await storage.write(put('b', 2), transient)).toMatchObject({ ok: false });
  expect(await read(storage, 'a')).toBe(1);
  faults.refusals = 0;
  await storage.write(put('b', 2), transient);
  expect(await read(disk, 'a')).toBe(1);
});

test('a retry never overwrites a later write', async () => {
  const { disk, faults, storage } = open();
  await storage.write(put('a', 1), transient);
  faults.refusals = 1;
  const refused = storage.flush();
  await Promise.all([storage.write(put('a', 2)), refused.then(() => storage.flush())]);
  expect([await read(storage, 'a'), await read(disk, 'a')]).toEqual([2, 2]);
});

test('a deferrable write shares the next transaction, and never undoes a later write', async () => {
  const { disk, transactions, storage } = open();
  const dropping = storage.write([...drop('a'), ...drop('b')], deferrable);
  await storage.write(put('b', 2));
  expect(await dropping).toMatchObject({ ok: true });
  expect([await read(disk, 'b'), transactions]).toEqual([2, [['a', 'b']]]);
});

test('a deferrable write goes alone if none follows, or the storage closes', async () => {
  const { clock, transactions, storage } = open();
  void storage.write(drop('a'), deferrable);
  await clock.advance(deferMsMax);
  void storage.write(drop('b'), deferrable);
  storage.close();
  expect(transactions).toEqual([['a'], ['b']]);
});

test('all writes of a refused transaction get its fault', async () => {
  const { faults, storage } = open();
  faults.refusals = 1;
  const writes = [storage.write(drop('a'), deferrable), storage.write(put('b', 2))];
  expect(await Promise.all(writes)).toMatchObject([{ ok: false }, { ok: false }]);
});

/** A storage whose disk has been writing for a while, until `resume` is called. */
async function openBusy() {
  const { clock, disk, ...rest } = open();
  let resume!: () => void;
  const busy = new Promise<void>((resolve) => (resume = resolve));
  const write: Storage['write'] = (ops) => busy.then(() => disk.write(ops));
  const storage = new WriteBehindStorage({ ...disk, write }, clock);
  const first = storage.write(put('first', 0));
  await clock.advance(slowWriteMs);
  return { ...rest, disk, storage, first, resume };
}

test('writes that wait for a slow disk share a transaction, and reads of them wait', async () => {
  const { transactions, storage, resume } = await openBusy();
  const writes = [put('a', 1), put('b', 2), put('a', 3)].map((ops) => storage.write(ops));
  const reading = read(storage, 'a');
  resume();
  await Promise.all(writes);
  expect([await reading, transactions]).toEqual([3, [['first'], ['a', 'b']]]);
});

test('if their transaction is refused, each is tried alone', async () => {
  const { faults, storage, first, resume } = await openBusy();
  const writes = [storage.write(put('large', 1)), storage.write(drop('first'))];
  resume();
  // The first write reaches the disk.
  await Promise.resolve();
  faults.refusals = 2;
  expect(await Promise.all([first, ...writes])).toMatchObject([
    { ok: true },
    { ok: false },
    { ok: true },
  ]);
});
