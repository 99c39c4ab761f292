// Runs a few seeds of the simulator; `npm run sim` runs hundreds. A seed replays only the code
// that it ran on, so a bug that one exposes gets a direct test or a planted bug.
import { describe, expect, it } from 'vitest';
import { sized } from '../harness/soak-size.ts';
import { simPlanOf } from './scenario/plan.ts';
import { runSimulation } from './run-simulation.ts';

/** Seeds and numbers of tabs. They have rare mixes of faults, and guard no particular bug. */
const pastFailures: [string, number][] = [
  ['3', 10],
  ['31', 8],
  ['plant 25', 6],
  ['203', 20],
  ['test 9', 6],
  ['m463', 5],
  ['11312', 6],
  ['n2324', 7],
  ['419', 20],
];

describe('a group of tabs under faults', () => {
  const seeds = Array.from({ length: sized({ ci: 3, soak: 20 }) }, (_, i) => `test ${i}`);
  it.each(seeds)('finishes its jobs and becomes quiescent (seed %s)', async (seed) => {
    const { violations } = await runSimulation(seed, { peers: 5 + (Number(seed.slice(5)) % 3) });
    expect(violations).toEqual([]);
  });

  it.each(sized({ ci: [], soak: pastFailures }))(
    'finishes its jobs with a seed that once failed (seed %s, %i tabs)',
    async (seed, peers) => {
      expect((await runSimulation(seed, { peers })).violations).toEqual([]);
    },
  );

  it.each(seeds.slice(0, sized({ ci: 1, soak: 3 })))(
    'finishes transient jobs too (seed %s)',
    async (seed) => {
      expect((await runSimulation(seed, { peers: 5, transient: true })).violations).toEqual([]);
    },
  );
});

describe('a run', () => {
  it('is deterministic for a seed', async () => {
    const peers = sized({ ci: 4, soak: 7 });
    const [first, second] = [
      await runSimulation('twice', { peers }),
      await runSimulation('twice', { peers }),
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
