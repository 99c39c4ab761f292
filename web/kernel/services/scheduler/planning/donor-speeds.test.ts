import { expect, test } from 'vitest';
import { member } from '../../../testing/fake-member.ts';
import { DonorSpeeds } from './donor-speeds.ts';

const peer = (n: number) => member(n, 1).peer;

test('one long item changes an estimate little, and a lasting slowdown fully', () => {
  const speeds = new DonorSpeeds();
  const after = (parts: number, itemMs: number) => {
    for (let n = 0; n < parts; n++) speeds.onResult(peer(0), { items: 2, tookMs: 2 * itemMs });
    return speeds.itemMsOf(peer(0));
  };
  expect(after(100, 1_000)).toBe(1_000);
  expect(after(1, 5_000)).toBeLessThan(1_500);
  expect(after(15, 5_000)).toBeGreaterThan(4_500);
});

test('a donor without a result counts as typical, whatever one other donor states', () => {
  const speeds = new DonorSpeeds();
  for (const [n, tookMs] of [1e12, 900, 1_000].entries())
    speeds.onResult(peer(n), { items: 1, tookMs });
  expect(speeds.itemMsOf(peer(3))).toBe(1_000);
});

test('a donor with an overdue part is the slowest until its next result', () => {
  const speeds = new DonorSpeeds();
  speeds.onResult(peer(0), { items: 1, tookMs: 0 });
  speeds.onOverdue(peer(0));
  expect(speeds.itemMsOf(peer(0))).toBe(Infinity);
  speeds.onResult(peer(0), { items: 1, tookMs: 1_000 });
  expect(speeds.itemMsOf(peer(0))).toBeLessThan(1_000);
});
