import { expect, test } from 'vitest';
import { eventId, groupId } from '../../../lib/ids.ts';
import { countItems } from '../../../lib/collections/range-list.ts';
import type { CountedDelivery } from '../../../protocol/contracts/ledger.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { DeliveryFold, type DeliveryTerm } from './delivery-fold.ts';

const deliveries = Array.from({ length: 10 }, (_, n): CountedDelivery => ({
  event: eventId(String(n).repeat(64)),
  group: groupId('a'.repeat(32)),
  ranges: [[10 * n, 10 * n + 10]],
}));

/** Sums items; each read takes a second. */
function setUp(termOf: (items: number) => DeliveryTerm<number> | undefined) {
  const clock = new VirtualClock();
  const read = ({ ranges }: CountedDelivery) =>
    new Promise<DeliveryTerm<number> | undefined>(
      (resolve) => void clock.after(1_000, () => resolve(termOf(countItems(ranges)))),
    );
  const fold = new DeliveryFold(clock, read, (values) => values.reduce((a, b) => a + b, 0), 2);
  return {
    clock,
    sum: (waitMs: number, of = deliveries) =>
      fold.sum(of, clock.now() + waitMs).then(({ value, unread }) => ({ value, unread })),
  };
}

test('each bundle is read once, across deadlines and concurrent calls', async () => {
  let reads = 0;
  const { clock, sum } = setUp((value) => {
    reads++;
    return { value };
  });
  expect(await clock.finish(sum(0))).toEqual({ value: 0, unread: 100 });
  await clock.advance(5_000);
  expect(reads).toBe(0);
  expect(await clock.finish(sum(1_500))).toEqual({ value: 60, unread: 40 });
  for (const result of await clock.finish(Promise.all([sum(5_000), sum(5_000)])))
    expect(result).toEqual({ value: 100, unread: 0 });
  expect(reads).toBe(10);
});

test('unreachable and provisional terms are replaced later', async () => {
  let term: DeliveryTerm<number> | undefined;
  const { clock, sum } = setUp(() => term);
  const sums = [];
  for (term of [undefined, { value: 1, isProvisional: true }, undefined, { value: 10 }]) {
    sums.push((await clock.finish(sum(5_000))).value);
    await clock.advance(10_000);
  }
  expect(sums).toEqual([0, 10, 10, 100]);
});

test('a recent delivery can stop counting when the other bundles are gone', async () => {
  let isReleased = false;
  const { clock, sum } = setUp((value) => (isReleased ? undefined : { value }));
  await clock.finish(sum(5_000));
  isReleased = true;
  expect(await clock.finish(sum(5_000, deliveries.slice(0, 9)))).toEqual({ value: 90, unread: 0 });
});
