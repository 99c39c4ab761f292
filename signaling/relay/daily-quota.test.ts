import { expect, test } from 'vitest';
import { DailyQuota } from './daily-quota.ts';

test('one address cannot take the reserve, small users can, and midnight restores everything', () => {
  let now = Date.UTC(2031, 0, 1, 23, 59);
  const quota = new DailyQuota(1_000, () => now);
  expect(quota.take('large', 900)).toBe(true);
  expect(quota.take('large', 1)).toBe(false);
  expect([quota.take('small', 10), quota.take('small', 1)]).toEqual([true, false]);
  const others = Array.from({ length: 10 }, (_, i) => quota.take(`other ${i}`, 10));
  expect(others.filter(Boolean)).toHaveLength(9);
  expect(quota.leftBytes).toBe(0);
  now += 60_000;
  expect(quota.take('large', 900)).toBe(true);
});
