import { expect, test } from 'vitest';
import { coarsen } from './coarse-clock.ts';

const microseconds = Array.from({ length: 100_000 }, (_, at) => at);
const stepTimesOf = (secret: number) =>
  microseconds.filter((at) => coarsen((at + 1) / 1_000, secret) !== coarsen(at / 1_000, secret));

test('the clock never runs backwards, and is off by at most a step', () => {
  const readings = microseconds.map((at) => coarsen(at / 1_000, 7));
  expect(readings).toEqual(readings.toSorted((a, b) => a - b));
  expect(readings.filter((ms, at) => Math.abs(ms - at / 1_000) > 0.100_1)).toEqual([]);
  expect(new Set(readings).size).toBeLessThanOrEqual(1_001);
});

test('its steps come at irregular times, which depend on the secret', () => {
  expect(new Set(stepTimesOf(7).map((at) => at % 100)).size).toBeGreaterThan(90);
  expect(stepTimesOf(7)).not.toEqual(stepTimesOf(8));
});
