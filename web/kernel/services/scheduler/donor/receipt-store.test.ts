import { expect, test } from 'vitest';
import { jobId } from '../../../lib/ids.ts';
import { memoryStorage } from '../../../memory-storage.ts';
import { receiptsMax, type Receipt } from '../../../protocol/contracts/scheduler.ts';
import { Scope } from '../../../runtime/scope.ts';
import { hexNumber, manifestOf } from '../../../testing/fake-jobs.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { mergeReceipts, addPartToReceipt, ReceiptStore, receiptsKey } from './receipt-store.ts';

const part = { ended: 'finished', items: 5, failed: 1, cpuMs: 100, bytes: 30 } as const;
/** A receipt for this many parts, one per millisecond from `at`. */
function receipt(job: number, parts: number, at: number): Receipt {
  let made: Receipt | undefined;
  for (let i = 0; i < parts; i++)
    made = addPartToReceipt(
      made,
      { id: jobId(hexNumber(job)), manifest: manifestOf(10) },
      part,
      at + i,
    );
  return made!;
}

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
  const job = { id: jobId(hexNumber(1)), manifest: manifestOf(10) };
  const stored = async () => {
    await clock.advance(0);
    return storage.get('meta', receiptsKey);
  };
  store.add(job, part);
  expect(await stored()).toEqual({ ok: true, value: undefined });
  await scope.close();
  expect(await stored()).toMatchObject({ value: [{ parts: 1 }] });
  store.add(job, part);
  expect(await stored()).toMatchObject({ value: [{ parts: 2 }] });
});
