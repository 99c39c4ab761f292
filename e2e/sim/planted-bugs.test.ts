// Proves that the checkers catch planted bugs, and prints how many seeds each took. Covers the bugs
// that a few seeds expose; `npm run sim -- --plants` includes the rare ones.
import { describe, expect, it } from 'vitest';
import { sized } from '../harness/soak-size.ts';
import { findPlantedBug, formatDetection } from './testing/find-planted-bug.ts';
import { plantedBugs, rarePlantedBugs } from './testing/plants.ts';

const seedsMax = 60;
const peers = 6;
/** Where the usual first seed misses a bug, these save the search. The table below shows when one is stale. */
const firstSeeds: Readonly<Record<string, number>> = {
  'a superseded owner may renew': 0,
  'a run stops when it loses its lease': 1,
  'another segment is given for the one asked for': 2,
  'a slice of an object is acknowledged before it is kept': 15,
};

const names = sized({
  // One for each invariant that any of them violates.
  ci: [
    'a slice is not compared with its hash',
    'a majority less one is enough',
    'a lock is not kept',
    'a slice of an object is acknowledged before it is kept',
    'a receipt is counted twice',
    'a holder forgets to delete locks',
    'a handler throws on what it does not expect',
    'an item goes on from what another one saved',
    'a checkpoint is acknowledged before it is kept',
  ],
  soak: Object.keys(plantedBugs).filter((name) => !rarePlantedBugs.has(name)),
});

describe('a planted bug is caught', () => {
  const table: string[] = [];
  it.each(names)('%s', async (name) => {
    const caught = await findPlantedBug(plantedBugs[name]!, peers, seedsMax, firstSeeds[name]);
    table.push(formatDetection(name, caught));
    expect(caught, `${seedsMax} seeds did not show it`).toBeDefined();
  });

  it('and the number of seeds is reported for each', () => {
    process.stdout.write(`planted bug, seeds, invariants\n${table.join('\n')}\n`);
    expect(table).toHaveLength(names.length);
  });
});
