// Runs a few seeds of the simulator; `npm run sim` runs hundreds. Seeds that exposed a bug are
// regression tests, named after it.
import { describe, expect, it } from 'vitest';
import { sized } from '../../e2e/harness/soak-size.ts';
import { simPlanOf } from './scenario/plan.ts';
import { runSimulation } from './run-simulation.ts';

describe('a group of tabs under faults', () => {
  const seeds = Array.from({ length: sized({ ci: 3, soak: 20 }) }, (_, i) => `test ${i}`);
  it.each(seeds)('finishes its jobs and becomes quiescent (seed %s)', async (seed) => {
    const { violations } = await runSimulation(seed, { peers: 5 + (Number(seed.slice(5)) % 3) });
    expect(violations).toEqual([]);
  });

  it.each(seeds.slice(0, sized({ ci: 1, soak: 3 })))(
    'finishes transient jobs too (seed %s)',
    async (seed) => {
      expect((await runSimulation(seed, { peers: 5, transient: true })).violations).toEqual([]);
    },
  );

  it.each([
    ['a refused delete is retried', '3', 10],
    ['a delete that is refused seven times is retried', '31', 8],
    ['ledgers are compared only where they hold the same events', 'plant 25', 6],
    ['an event that a cancel removes during its write is not acknowledged', '203', 20],
    ['a read that joins one started before the holders returned is retried', 'test 9', 6],
    ['a result is not announced while its only copy is in a store that is then lost', 'm463', 5],
    ['a holder that received a corrupt slice of a part is not treated as a forger', '11312', 6],
    ['a cancel that was lost in a crash is repeated', 'n2324', 7],
    [
      'a record that its holder dropped in the same tick has no owner when another tab ends it',
      '419',
      20,
    ],
  ])('%s', async (_name, seed, peers) => {
    expect((await runSimulation(seed, { peers })).violations).toEqual([]);
  });
});

describe('a run', () => {
  it('is deterministic for a seed', async () => {
    const [first, second] = [
      await runSimulation('twice', { peers: 7 }),
      await runSimulation('twice', { peers: 7 }),
    ];
    expect(second).toEqual(first);
    expect(first.events).toBeGreaterThan(1_000);
    expect((await runSimulation('once', { peers: 7 })).hash).not.toBe(first.hash);
  });

  it('covers every kind of fault within a hundred seeds', () => {
    const met = new Set(
      Array.from({ length: 100 }, (_, i) =>
        simPlanOf(String(i), 10).faults.map(([, { kind }]) => kind),
      ).flat(),
    );
    expect(met.size).toBe(23);
  });
});
