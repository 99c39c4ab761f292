import { expect, it } from 'vitest';
import type { CheckingForecast } from './checking-cost.ts';
import { describeChecking } from './checking-summary.ts';

const here: CheckingForecast = { donors: 10, known: 0, items: 200, itemMs: 1_000 };

it.each([
  ['adaptive', {}, /new to you.*about 1\.4 times/],
  ['adaptive', { known: 10 }, /good record.*about 1\.1 times/],
  ['adaptive', { items: 10_000 }, /about 1 result in 1.100 would/],
  ['adaptive', { items: 10_000, itemMs: 1 }, /computed twice/],
  ['adaptive', { donors: 2 }, /computed twice/],
  ['adaptive', { itemMs: undefined }, /If items take a second or more/],
  [3, { donors: 2 }, /at least 3 donors, and only 2 are/],
  ['intervals', { itemMs: 120_000 }, /1\.05 times.*1 time in 30/],
  ['intervals', {}, /too short/],
] as const)('%s with %j: %s', (redundancy, changes, words) => {
  expect(describeChecking(redundancy, { ...here, ...changes })).toMatch(words);
});
