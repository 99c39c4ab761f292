import { expect, it } from 'vitest';
import { backoffMs } from './backoff.ts';

it('doubles the delay after each failure, up to the maximum', () => {
  expect([1, 2, 3, 4, 5, 10_000].map((failures) => backoffMs(failures, 100, 1_000))).toEqual([
    100, 200, 400, 800, 1_000, 1_000,
  ]);
  expect(backoffMs(6, 100)).toBe(3_200);
});
