// Generates the plan of a large-scale run from its seed: joins, jobs, departures and partitions.
// Times are the same at any size, and what happens in a group does not depend on the number of
// groups.
import { SeededRng } from '../seeded-rng.ts';
import type { JobPlan } from '../scenario/plan.ts';

export interface ScaleOptions {
  readonly seed: string;
  readonly peers: number;
  /** The number of groups to fill, which determines the group size. */
  readonly groups: number;
  /** The share of peers that leave once; see `Departure`. */
  readonly churn: number;
  /** Default: two for each group. */
  readonly jobs?: number;
  /** 'short' takes a third of the time, for the tests. Default 'full'. */
  readonly pace?: 'full' | 'short';
  /** The share of messages lost; default 0.05. */
  readonly lossShare?: number;
  /** Freezes frames, to prove that nothing mutates them. Slow. */
  readonly freezes?: boolean;
  readonly progress?: (line: string) => void;
}

export interface Departure {
  readonly atMs: number;
  readonly peer: number;
  /** Shuts down gracefully. */
  readonly polite: boolean;
  /**
   * The tab returns after this long with its store. With `replaced`, a new user takes its place and
   * the store is lost.
   */
  readonly backMs: number;
  readonly replaced: boolean;
}

/** A closed job over a range, whose items all succeed. */
export const plainJob = {
  appends: [],
  priority: 0,
  throws: new Set<number>(),
  hangs: new Set<number>(),
  source: null,
  saves: false,
  stoppable: false,
} satisfies Partial<JobPlan>;

export interface PlannedPartition {
  readonly atMs: number;
  readonly ms: number;
  /**
   * 'halves' and 'thirds' put each group on one of two or three sides. 'inside' splits a tenth of
   * the groups in two.
   */
  readonly kind: 'halves' | 'inside' | 'thirds';
}

export interface ScalePlan {
  readonly startMs: readonly number[];
  readonly departures: readonly Departure[];
  readonly jobs: readonly JobPlan[];
  readonly cuts: readonly PlannedPartition[];
  /** When the faults end and every departed tab is back or replaced. */
  readonly calmMs: number;
}

interface Pace {
  readonly joinMs: number;
  readonly workFromMs: number;
  readonly workUntilMs: number;
  readonly backMsMax: number;
  readonly cuts: readonly PlannedPartition[];
  readonly calmMs: number;
}

const paces: Record<'full' | 'short', Pace> = {
  full: {
    joinMs: 3_500,
    workFromMs: 4_500,
    workUntilMs: 12_000,
    backMsMax: 3_000,
    // The second partition outlasts failure detection, and ends early enough for members to rejoin
    // before `calmMs`.
    cuts: [
      { kind: 'halves', atMs: 5_500, ms: 3_500 },
      { kind: 'inside', atMs: 4_000, ms: 11_000 },
      { kind: 'thirds', atMs: 11_500, ms: 3_500 },
    ],
    calmMs: 16_000,
  },
  short: {
    joinMs: 2_500,
    workFromMs: 4_000,
    workUntilMs: 7_000,
    backMsMax: 1_500,
    cuts: [
      { kind: 'halves', atMs: 4_500, ms: 1_500 },
      { kind: 'inside', atMs: 5_000, ms: 3_500 },
      { kind: 'thirds', atMs: 7_500, ms: 1_000 },
    ],
    calmMs: 9_000,
  },
};
const replacedShare = 1 / 3;
const politeShare = 1 / 4;

export function scalePlanOf({
  seed,
  peers,
  groups,
  churn,
  jobs = 2 * groups,
  pace = 'full',
}: ScaleOptions): ScalePlan {
  const { joinMs, workFromMs, workUntilMs, backMsMax, cuts, calmMs } = paces[pace];
  const draw = new SeededRng(`scale plan ${seed}`);
  const startMs = Array.from({ length: peers }, () => draw.int(0, joinMs));
  const leavers = draw.sample(peers, Math.round(peers * churn));
  return {
    startMs,
    departures: leavers.map((peer) => ({
      peer,
      atMs: draw.int(workFromMs, workUntilMs),
      polite: draw.chance(politeShare),
      backMs: draw.int(1_000, backMsMax),
      replaced: draw.chance(replacedShare),
    })),
    jobs: Array.from({ length: jobs }, () => ({
      ...plainJob,
      atMs: draw.int(workFromMs, workUntilMs),
      submitter: draw.int(0, peers - 1),
      items: draw.int(8, 16),
      itemMs: draw.int(200, 800),
    })),
    cuts,
    calmMs,
  };
}
