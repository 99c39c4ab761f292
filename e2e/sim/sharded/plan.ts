// Generates a plan with several groups: the faults of a single-group run spread over a longer time,
// plus faults that hit entire groups.
import { SeededRng } from '../seeded-rng.ts';
import { simPlanOf, type JobPlan, type SimPlan } from '../scenario/plan.ts';

/** Groups are named by one of their tabs, because membership changes during a run. */
export type GroupFault =
  | { readonly kind: 'group lost'; readonly tab: number }
  | { readonly kind: 'groups cut'; readonly tabs: readonly number[]; readonly ms: number };

export interface ShardedPlan extends SimPlan {
  readonly groupFaults: readonly (readonly [atMs: number, fault: GroupFault])[];
  /** This tab returns wrong values for checked jobs. */
  readonly liar: number;
  /** What else the run covers. */
  readonly labels?: readonly string[];
}

const kinds = ['plain', 'checked', 'checkpoints', 'open'] as const;
const submitAtMs = 6_000;
const faultsFromMs = 10_000;
/** A job survives the loss of its home only once it has standbys. */
const groupLossFromMs = 45_000;
const calmMs = 100_000;

export const kindOf = ({ saves, appends, shardable }: JobPlan): (typeof kinds)[number] =>
  saves
    ? 'checkpoints'
    : appends.length > 0
      ? 'open'
      : shardable?.redundancy === 2
        ? 'checked'
        : 'plain';

export function shardedPlanOf(
  seed: string,
  shape?: readonly [groups: number, groupSize: number],
): ShardedPlan {
  const draw = new SeededRng(`sharded ${seed}`);
  const [groups, groupSize] =
    shape ??
    draw.pick([
      [3, 4],
      [4, 3],
    ] as const);
  const peers = groups * groupSize;
  const base = simPlanOf(seed, peers);
  const anyTab = () => draw.int(0, peers - 1);
  const jobs = base.jobs.map((job): JobPlan => {
    const kind = draw.pick(kinds);
    const redundancy = kind === 'checked' ? 2 : 1;
    const itemMs = draw.pick(kind === 'checkpoints' ? [15_000, 25_000] : [1_000, 5_000, 10_000]);
    const items = Math.ceil(
      (peers * draw.int(50_000, 90_000)) / (itemMs * redundancy * base.jobs.length),
    );
    return {
      ...job,
      atMs: submitAtMs,
      items,
      itemMs,
      appends: kind === 'open' ? [items >> 2, 1, items >> 2] : [],
      throws: new Set([...job.throws].map(() => draw.int(0, items - 1))),
      hangs: new Set(),
      source: job.source && { ...job.source, itemBytes: 100 },
      saves: kind === 'checkpoints',
      shardable: { v: 3, redundancy },
    };
  });
  const groupFaults: [number, GroupFault][] = [];
  const losesGroup = draw.chance(0.5);
  if (losesGroup)
    groupFaults.push([
      draw.int(groupLossFromMs, 80_000),
      { kind: 'group lost', tab: draw.chance(0.5) ? jobs[0]!.submitter : anyTab() },
    ]);
  // Data is safe from a group's loss only if it could be copied to another group before.
  const cutFromMs = groupFaults[0]?.[0] ?? faultsFromMs;
  if (draw.chance(0.6))
    groupFaults.push([
      cutFromMs + draw.int(1, 19_000),
      { kind: 'groups cut', tabs: [anyTab(), anyTab()], ms: draw.int(10_000, 80_000) },
    ]);
  const faults = base.faults
    .filter(([, { kind }]) => !(losesGroup && kind === 'lost'))
    .map(([, fault]) => [draw.int(faultsFromMs, calmMs - 15_000), fault] as const);
  const tabs = base.tabs.map((tab, number) => ({ ...tab, donates: tab.donates || number > 0 }));
  return {
    ...base,
    tabs,
    groupSize,
    forger: null,
    puts: [],
    jobs,
    faults,
    groupFaults,
    liar: anyTab(),
    calmMs,
  };
}
