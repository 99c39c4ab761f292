import { expect, test } from 'vitest';
import { itemMsMax } from '../../../../protocol/limits.ts';
import { member } from '../../../testing/fake-member.ts';
import { ItemTimes } from './item-times.ts';

const peer = (n: number) => member(n, 1).peer;

test('one long item changes an estimate little, and a lasting slowdown fully', () => {
  const times = new ItemTimes();
  const after = (parts: number, itemMs: number) => {
    for (let n = 0; n < parts; n++) times.onResult(peer(0), { items: 2, tookMs: 2 * itemMs });
    return times.of(peer(0));
  };
  expect(after(100, 1_000)).toBe(1_000);
  expect(after(1, 5_000)).toBeLessThan(1_500);
  expect(after(48, 5_000)).toBeGreaterThan(4_500);
});

test('a donor without a result counts as typical, whatever one other donor states', () => {
  const times = new ItemTimes();
  for (const [n, tookMs] of [1e12, 900, 1_000].entries())
    times.onResult(peer(n), { items: 1, tookMs });
  expect(times.of(peer(3))).toBe(1_000);
});

test('a donor with a late part is the slowest until its next result', () => {
  const times = new ItemTimes();
  times.onResult(peer(0), { items: 1, tookMs: 0 });
  times.onLate(peer(0));
  expect(times.of(peer(0))).toBe(itemMsMax);
  times.onResult(peer(0), { items: 1, tookMs: 1_000 });
  expect(times.of(peer(0))).toBeLessThan(1_000);
});
