// Generates a plan with checked jobs, in one group or several: flaky functions, a liar, cancels,
// and outages of any number of tabs.
import { SeededRng } from '../seeded-rng.ts';
import type { SimFault, JobPlan } from '../scenario/plan.ts';
import { shardedPlanOf, type ShardedPlan } from './plan.ts';

const kinds = [
  'pairs',
  'triples',
  'adaptive',
  'flaky',
  'nondeterministic',
  'lanes',
  'audited',
] as const;
type Kind = (typeof kinds)[number];

export function checkedPlanOf(seed: string): ShardedPlan {
  const draw = new SeededRng(`checked ${seed}`);
  const isSharded = draw.chance(0.4);
  const base = shardedPlanOf(seed, isSharded ? [2, 4] : [1, 6]);
  const everyTab = base.tabs.map((_, tab) => tab);
  const drawn = base.jobs.map(() => draw.pick(kinds));
  const jobs = base.jobs.map((job, number) => jobOf(drawn[number]!, job, draw, isSharded));
  const faults: (readonly [number, SimFault])[] = [...base.faults];
  const labels: string[] = [...drawn, isSharded ? 'several groups' : 'one group'];
  for (let outages = draw.int(1, 2); outages > 0; outages--) {
    const atMs = draw.int(10_000, 50_000);
    const down = draw.chance(0.5)
      ? everyTab
      : draw.shuffled([...everyTab]).slice(0, draw.int(2, everyTab.length - 1));
    labels.push(down === everyTab ? 'all crash' : 'some crash');
    for (const tab of down)
      faults.push([atMs, { kind: 'crash', tab, polite: false, backMs: draw.int(500, 20_000) }]);
  }
  if (draw.chance(0.25)) {
    faults.push([draw.int(10_000, 40_000), { kind: 'cancel', job: draw.int(0, jobs.length - 1) }]);
    labels.push('cancel');
  }
  // The submitter's machine runs the audit and is never outvoted, so it must donate and must not
  // lie.
  const tabs = base.tabs.map((tab) => ({ ...tab, donates: true }));
  const liar = draw.pick(
    everyTab.filter((tab) => !jobs.some(({ submitter }) => submitter === tab)),
  );
  const groups = isSharded ? {} : { groupFaults: [] };
  return { ...base, ...groups, tabs, jobs, faults, liar, labels };
}

function jobOf(kind: Kind, base: JobPlan, draw: SeededRng, isSharded: boolean): JobPlan {
  const items = draw.int(30, 80);
  const throws = new Set([...base.throws].map(() => draw.int(1, items - 1)));
  const itemMs = draw.pick(isSharded ? [1_000, 2_000] : [100, 1_000]);
  const job = {
    ...base,
    items,
    itemMs,
    throws,
    appends: [],
    saves: false,
    shardable: { v: 4, redundancy: 2 } as const,
  };
  switch (kind) {
    case 'pairs':
      return job;
    case 'triples':
      return { ...job, shardable: { v: 4, redundancy: 3 } };
    case 'adaptive':
    case 'audited':
      return { ...job, shardable: { v: 4, redundancy: kind } };
    case 'flaky':
      return {
        ...job,
        throws: new Set(),
        flaky: { share: 0.03, unsteady: new Set([draw.int(0, items - 1)]) },
      };
    case 'nondeterministic':
      return {
        ...job,
        items: 100,
        itemMs: 500,
        throws: new Set(),
        flaky: { share: 1, unsteady: new Set() },
      };
    case 'lanes':
      return { ...job, items: draw.int(2, 8), itemMs: 25_000, throws: new Set(), saves: true };
  }
}
