import { expect, test } from 'vitest';
import { BusyCores } from './busy-cores.ts';

test('averages busy cores over time, including parts longer than a step', () => {
  const busy = new BusyCores(0);
  busy.update(3, 1_000);
  expect(busy.mean(4_000)).toBe(2.25);
  expect(busy.mean(8_000)).toBe(3);
  busy.update(0, 9_000);
  expect([busy.mean(12_000), busy.mean(16_000)]).toEqual([0.75, 0]);
});
