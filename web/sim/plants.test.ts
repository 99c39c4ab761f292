// Proves that the checkers catch planted bugs, and prints how many seeds each took. Covers the bugs that a few seeds expose; `npm run sim -- --plants` includes the rare ones.
import { describe, expect, it } from 'vitest';
import { hunt, lineOf } from './testing/hunt.ts';
import { plants, rarelySeen } from './testing/plants.ts';

const seedsMax = 60;
const peers = 6;

describe('a planted bug is caught', () => {
  const table: string[] = [];
  it.each(Object.keys(plants).filter((name) => !rarelySeen.has(name)))(
    '%s',
    async (name) => {
      const caught = await hunt(plants[name]!, peers, seedsMax);
      table.push(lineOf(name, caught));
      expect(caught, `${seedsMax} seeds did not show it`).toBeDefined();
    },
    60_000,
  );

  it('and the number of seeds is reported for each', () => {
    process.stdout.write(`planted bug, seeds, invariants\n${table.join('\n')}\n`);
    expect(table).toHaveLength(Object.keys(plants).length - rarelySeen.size);
  });
});
