import { expect, test } from 'vitest';
import { appPlants } from './planted-bugs.ts';
import { simulateApp } from './run.ts';

/** Seed 19: a new leader removed a departing member before it knew that another member was gone. */
const regressions = ['19'];
const seeds = [
  ...new Set([
    ...regressions,
    ...Array.from({ length: process.env['SOAK'] ? 30 : 3 }, (_, seed) => String(seed)),
  ]),
];

test.each(seeds)('the call history is linearizable under faults, seed %s', async (seed) => {
  const { answered, violations } = await simulateApp(seed, 4);
  expect(violations).toEqual([]);
  expect(answered).toBeGreaterThan(10);
});

test.each(Object.entries(appPlants))('the check catches the planted bug: %s', async (_, plant) => {
  const found: string[] = [];
  for (let seed = 0; seed < 20 && !found.join().includes('not linearizable'); seed++)
    found.push(...(await simulateApp(String(seed), 4, plant)).violations);
  expect(found.join()).toMatch(/not linearizable/);
});
