import { expect, test } from 'vitest';
import { jobId } from '../../../../lib/ids.ts';
import { memoryStorage } from '../../../../platform/memory-storage.ts';
import { receiptsMax, type Receipt } from '../../../../protocol/contracts/scheduler.ts';
import { Scope } from '../../../../platform/runtime/scope.ts';
import { hexNumber, manifestOf } from '../../../testing/fake-jobs.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { mergeReceipts, receiptOf, ReceiptStore, receiptsKey } from './receipt-store.ts';

const run = { ended: 'finished', workerMs: 100 } as const;
const committed = { items: 5, failed: 1, bytes: 30 };
const jobOf = (n: number) => ({ id: jobId(hexNumber(n)), manifest: manifestOf(10) });
/** A receipt for this many parts, one per millisecond from `at`. */
const receipt = (job: number, parts: number, at: number): Receipt => ({
  ...receiptOf(jobOf(job), run, committed, at),
  lastAt: at + parts - 1,
  parts,
  items: 5 * parts,
  failed: parts,
  cpuMs: 100 * parts,
  bytes: 30 * parts,
  verdicts: { finished: parts, stopped: 0, unloadable: 0, died: 0, 'no-data': 0 },
});

test('adds work done before the store opened to the stored receipts, the latest last', () => {
  const before = [receipt(1, 2, 10), receipt(2, 1, 20)];
  expect(mergeReceipts(before, [receipt(3, 1, 90), receipt(1, 3, 100)])).toEqual([
    receipt(2, 1, 20),
    receipt(3, 1, 90),
    { ...receipt(1, 5, 10), lastAt: 102 },
  ]);
  expect(mergeReceipts('nonsense', before)).toEqual(before);
  expect(mergeReceipts(before, undefined)).toEqual(before);
});

test('drops the oldest receipts beyond the limit', () => {
  const full = Array.from({ length: receiptsMax }, (_, i) => receipt(i, 1, i));
  expect(mergeReceipts(full, [receipt(99_999, 1, 1e6)])).toEqual([
    ...full.slice(1),
    receipt(99_999, 1, 1e6),
  ]);
});

test('stores the receipts that are pending when the service stops, and those of the runs that this ends', async () => {
  const clock = new VirtualClock();
  const scope = new Scope(clock);
  const storage = memoryStorage(seededRandom('receipts'));
  const store = new ReceiptStore(scope, storage, () => undefined);
  const stored = async () => {
    await clock.advance(0);
    return storage.get('meta', receiptsKey);
  };
  store.add(jobOf(1), run, committed);
  expect(await stored()).toEqual({ ok: true, value: undefined });
  await scope.close();
  expect(await stored()).toMatchObject({ value: [{ parts: 1 }] });
  store.add(jobOf(1), run, committed);
  expect(await stored()).toMatchObject({ value: [{ parts: 2 }] });
});

test('a run that ends while the receipts load adds to the stored receipt of its job', async () => {
  const storage = memoryStorage(seededRandom('receipts'));
  await storage.write([{ table: 'meta', key: receiptsKey, value: [receipt(1, 2, 1_000)] }]);
  const store = new ReceiptStore(new Scope(new VirtualClock()), storage, () => undefined);
  void store.load();
  store.add(jobOf(1), run, committed);
  expect(await store.list()).toMatchObject([{ firstAt: 900, parts: 3, items: 15, cpuMs: 300 }]);
});

test('a receipt begins when its first run began, so one core’s time fits into its span', async () => {
  const clock = new VirtualClock();
  const scope = new Scope(clock);
  const store = new ReceiptStore(scope, memoryStorage(seededRandom('span')), () => undefined);
  await clock.advance(60_000);
  store.add(jobOf(1), { ended: 'finished', workerMs: 1_000 }, committed);
  store.add(jobOf(1), { ended: 'finished', workerMs: 40_000 }, committed);
  expect(await store.list()).toMatchObject([
    { firstAt: scope.wall() - 40_000, lastAt: scope.wall() },
  ]);
});
