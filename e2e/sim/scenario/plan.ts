// Generates the plan of a run from its seed: tabs, jobs, and every fault with its time. Each kind
// of fault is enabled per seed, so some runs have a single kind and others many at once.
import { SeededRng } from '../seeded-rng.ts';

export type SimFault =
  /**
   * `backMs` null: restarts only after the faults end, or never if `lost`. `polite`: a graceful
   * shutdown.
   */
  | {
      readonly kind: 'crash';
      readonly tab: number;
      readonly polite: boolean;
      readonly backMs: number | null;
    }
  | { readonly kind: 'lost'; readonly tab: number }
  | { readonly kind: 'freeze'; readonly tab: number; readonly ms: number }
  | { readonly kind: 'throttle'; readonly tab: number; readonly ms: number }
  /**
   * A current owner of a part freezes until its lease may have expired, then continues as if it
   * still owned it.
   */
  | { readonly kind: 'nap'; readonly which: number; readonly ms: number }
  /** A majority of one record's holders crash, and restart without their records. */
  | { readonly kind: 'forget'; readonly which: number; readonly ms: number }
  /** One bit flips in a stored slice. */
  | { readonly kind: 'flip'; readonly tab: number; readonly which: number }
  /** The wall clock jumps. */
  | { readonly kind: 'jump'; readonly tab: number; readonly ms: number }
  | {
      readonly kind: 'cut';
      readonly tab: number;
      readonly other: number;
      readonly oneWay: boolean;
      readonly ms: number;
    }
  | {
      readonly kind: 'partition';
      readonly left: readonly number[];
      readonly flaps: number;
      readonly ms: number;
    }
  | { readonly kind: 'mute'; readonly tab: number; readonly other: number; readonly ms: number }
  | { readonly kind: 'directory'; readonly forget: boolean; readonly ms: number }
  | { readonly kind: 'refuse'; readonly tab: number; readonly share: number; readonly ms: number }
  | { readonly kind: 'full'; readonly tab: number; readonly ms: number }
  | { readonly kind: 'input'; readonly tab: number }
  | { readonly kind: 'consent'; readonly tab: number; readonly ms: number }
  | { readonly kind: 'sandbox'; readonly tab: number }
  /** Some of the tab's messages have a flipped bit. */
  | { readonly kind: 'junk'; readonly tab: number; readonly ms: number }
  /**
   * The tab takes leases that it does not use, and releases and ends other tabs' parts with fake
   * tokens.
   */
  | { readonly kind: 'hoard'; readonly tab: number; readonly ms: number }
  /**
   * An overloaded machine: these tabs stall repeatedly and independently, then run all overdue
   * timers. Some reload meanwhile, and their databases open late.
   */
  | {
      readonly kind: 'slow';
      readonly tabs: readonly number[];
      readonly ms: number;
      readonly stallMsMax: number;
      readonly reloads: readonly {
        readonly tab: number;
        readonly atMs: number;
        readonly openMs: number;
      }[];
    }
  /**
   * A second tab opens in the same browser. Later it either closes, or takes over when the first
   * one closes.
   */
  | {
      readonly kind: 'twin';
      readonly tab: number;
      readonly ms: number;
      readonly takesOver: boolean;
    }
  | { readonly kind: 'pause'; readonly job: number; readonly ms: number }
  | { readonly kind: 'cancel'; readonly job: number };
export type SimFaultKind = SimFault['kind'];

export interface JobPlan {
  readonly atMs: number;
  readonly submitter: number;
  /** The total, including appends. */
  readonly items: number;
  /**
   * The sizes of the appends made while the job runs, after which it is closed. Empty for a job
   * that is not open.
   */
  readonly appends: readonly number[];
  readonly itemMs: number;
  readonly priority: number;
  /** Items that always throw, and items that never end. */
  readonly throws: ReadonlySet<number>;
  readonly hangs: ReadonlySet<number>;
  /** The input object, or null for a range. Appends are always ranges. */
  readonly source: SourcePlan | null;
  /** Items save checkpoints, and the first item takes `longItemMs`. */
  readonly saves: boolean;
  /** Items save incremental checkpoints on request, and the first item takes `stoppableItemMs`. */
  readonly stoppable: boolean;
  readonly transient?: boolean;
  /** Selects a manifest version that can be sharded. */
  readonly shardable?:
    | { readonly v: 3; readonly redundancy: 1 | 2 }
    | { readonly v: 4; readonly redundancy: 2 | 3 | 'adaptive' | 'audited' };
  /** This share of all calls returns a unique wrong value; `unsteady` items always do. */
  readonly flaky?: { readonly share: number; readonly unsteady: ReadonlySet<number> };
}

export const isNondeterministic = ({ flaky }: JobPlan): boolean => flaky?.share === 1;

/** A job's input object, uploaded by a tab that need not be the submitter. */
export interface SourcePlan {
  readonly tab: number;
  readonly itemBytes: number;
  /** Some items span two segments. */
  readonly segments: number;
}

export interface PutPlan {
  readonly atMs: number;
  readonly tab: number;
  readonly bytes: number;
}

export interface TabPlan {
  readonly startMs: number;
  readonly donates: boolean;
  readonly cores: number;
  readonly rate: number;
  readonly wallOffMs: number;
  readonly writeMsMax: number;
}

export interface SimPlan {
  readonly tabs: readonly TabPlan[];
  /** Without it, all tabs form one group. */
  readonly groupSize?: number;
  readonly delayMs: number;
  /** The maximum extra delay of a message. With `heavy`, delays are rare but long. */
  readonly jitterMs: number;
  readonly heavy: boolean;
  readonly noticeMs: number;
  /** The tab that serves forged slices, if any. */
  readonly forger: number | null;
  readonly jobs: readonly JobPlan[];
  readonly puts: readonly PutPlan[];
  readonly faults: readonly (readonly [atMs: number, fault: SimFault])[];
  /** When the faults end and closed tabs restart. */
  readonly calmMs: number;
}

/** All tabs have joined by this time, and faults begin. */
const faultsStartMs = 2_000;
type DrawnKind = Exclude<SimFaultKind, 'slow' | 'twin'>;
const kinds: readonly DrawnKind[] = [
  'crash',
  'lost',
  'freeze',
  'throttle',
  'nap',
  'forget',
  'flip',
  'jump',
  'cut',
  'partition',
  'mute',
  'directory',
  'refuse',
  'full',
  'input',
  'consent',
  'sandbox',
  'junk',
  'hoard',
  'pause',
  'cancel',
];
/** Faults that hit the whole group occur once or twice, those that hit one tab more often. */
const occurrencesMax: Record<DrawnKind, number> = {
  crash: 6,
  lost: 1,
  freeze: 2,
  throttle: 3,
  nap: 3,
  forget: 1,
  flip: 4,
  jump: 3,
  cut: 4,
  partition: 2,
  mute: 4,
  directory: 2,
  refuse: 3,
  full: 2,
  input: 4,
  consent: 3,
  sandbox: 4,
  junk: 2,
  hoard: 1,
  pause: 1,
  cancel: 1,
};
const enabledShare: Partial<Record<DrawnKind, number>> = {
  cancel: 0.15,
  lost: 0.3,
  crash: 0.6,
  forget: 0.1,
  junk: 0.15,
  hoard: 0.1,
};
const slowShare = 0.12;
const twinShare = 0.2;
const sourceShare = 0.3;
const savesShare = 0.15;
const stoppableShare = 0.5;
export const longItemMs = 14_000;
/** Long enough for a few checkpoints. */
export const stoppableItemMs = 36_000;
/** Room for the job number and the item index. */
export const sourceItemBytesMin = 4;
const donorsMin = 4;

export function simPlanOf(seed: string, peers: number): SimPlan {
  const draw = new SeededRng(`plan ${seed}`);
  const submitters = draw
    .shuffled(Array.from({ length: peers }, (_, i) => i))
    .slice(0, draw.int(1, 3));
  const watchers = draw.chance(0.5)
    ? draw.int(0, Math.max(0, Math.min(peers - donorsMin, peers >> 1)))
    : 0;
  const tabs = Array.from({ length: peers }, (_, i): TabPlan => ({
    startMs: draw.int(0, faultsStartMs - 1_200),
    donates: i >= watchers,
    cores: draw.int(1, 2),
    rate: 1 + (draw.fraction() - 0.5) * 0.02,
    wallOffMs: draw.chance(0.3) ? draw.int(-60_000, 60_000) : 0,
    writeMsMax: draw.chance(0.2) ? 40 : 2,
  }));
  const donors = peers - watchers;
  const faultyMs = draw.int(2_500, 5_000);
  const calmMs = faultsStartMs + faultyMs;
  const jobs = Array.from({ length: draw.pick([1, 1, 2, 3]) }, (_, number): JobPlan => {
    const appends = draw.chance(0.2)
      ? Array.from({ length: draw.int(1, 3) }, () => draw.int(1, 8))
      : [];
    const items = appends.reduce((sum, more) => sum + more, draw.int(4, 28));
    const some = (share: number, countMax: number) =>
      new Set(
        draw.chance(share)
          ? Array.from({ length: draw.int(1, countMax) }, () => draw.int(0, items - 1))
          : [],
      );
    const hangs = some(0.15, 1);
    return {
      atMs: draw.int(1_000, faultsStartMs + (faultyMs >> 2)),
      submitter: draw.pick(submitters),
      items,
      appends,
      itemMs: draw.int(20, Math.max(30, Math.min(1_250, Math.floor((donors * 3_000) / items)))),
      priority: draw.int(-1, 1),
      throws: new Set([...some(0.3, 3)].filter((item) => !hangs.has(item))),
      hangs,
      source: sourceOf(seed, number, peers),
      saves: hangs.size === 0 && new SeededRng(`saves ${seed} ${number}`).chance(savesShare),
      stoppable: new SeededRng(`stoppable ${seed} ${number}`).chance(stoppableShare),
    };
  });
  const puts = Array.from({ length: draw.int(0, 3) }, (): PutPlan => ({
    atMs: draw.int(2_000, calmMs),
    tab: draw.int(0, peers - 1),
    bytes: draw.pick([0, 1, 777, 40_000]),
  }));
  const extensionMs = jobs.some(({ saves, stoppable }) => saves && stoppable) ? stoppableItemMs : 0;
  const faults = kinds
    .filter((kind) => draw.chance(enabledShare[kind] ?? 0.35))
    .flatMap((kind) =>
      Array.from(
        { length: draw.int(1, occurrencesMax[kind]) },
        () =>
          [
            draw.int(faultsStartMs, calmMs - 500),
            drawFault(kind, draw, peers, jobs.length, submitters),
          ] as const,
      ),
    )
    .concat(
      overloadOf(seed, peers, calmMs),
      uploaderCrashesOf(seed, jobs, calmMs),
      secondTabsOf(seed, peers, submitters, calmMs),
    )
    .concat(interruptionsOf(seed, peers, calmMs, extensionMs))
    .toSorted(([a], [b]) => a - b);
  const kindsDrawn = new Set(faults.map(([, { kind }]) => kind));
  const forger =
    draw.chance(0.3) && !kindsDrawn.has('lost') && !kindsDrawn.has('junk')
      ? draw.int(0, peers - 1)
      : null;
  return {
    forger: forger !== null && submitters.includes(forger) ? null : forger,
    tabs,
    delayMs: draw.int(1, 15),
    jitterMs: draw.pick([0, 10, 60]),
    heavy: draw.chance(0.25),
    noticeMs: draw.int(3_000, 15_000),
    jobs,
    puts,
    faults,
    calmMs: calmMs + extensionMs,
  };
}

/**
 * While long items run, a donor stops or closes its tab every few seconds. Uses its own random
 * stream.
 */
function interruptionsOf(
  seed: string,
  peers: number,
  fromMs: number,
  ms: number,
): (readonly [number, SimFault])[] {
  const draw = new SeededRng(`interrupting ${seed}`);
  return Array.from({ length: Math.floor(ms / 3_000) }, (_, n) => {
    const tab = draw.int(0, peers - 1);
    const fault: SimFault = draw.chance(0.5)
      ? { kind: 'consent', tab, ms: 2_000 }
      : { kind: 'crash', tab, polite: draw.chance(0.2), backMs: 1_500 };
    return [fromMs + n * 3_000, fault];
  });
}

/** Uses its own random stream, so the rest of the plan does not depend on it. */
function sourceOf(seed: string, job: number, peers: number): SourcePlan | null {
  const draw = new SeededRng(`source ${seed} ${job}`);
  if (!draw.chance(sourceShare)) return null;
  return {
    tab: draw.int(0, peers - 1),
    itemBytes: draw.pick([sourceItemBytesMin, 100, 1_500]),
    segments: draw.int(1, 3),
  };
}

/**
 * Usually the second tab is a submitter's, which collects results in both. Uses its own random
 * stream.
 */
function secondTabsOf(
  seed: string,
  peers: number,
  submitters: readonly number[],
  calmMs: number,
): (readonly [number, SimFault])[] {
  const draw = new SeededRng(`twin ${seed}`);
  if (!draw.chance(twinShare)) return [];
  return Array.from({ length: draw.int(1, 2) }, () => [
    draw.int(faultsStartMs, calmMs - 1_500),
    {
      kind: 'twin',
      tab: draw.chance(0.6) ? draw.pick(submitters) : draw.int(0, peers - 1),
      ms: draw.int(200, 3_000),
      takesOver: draw.chance(0.5),
    },
  ]);
}

/** Some uploaders of an input object leave soon after the job is submitted. */
function uploaderCrashesOf(
  seed: string,
  jobs: readonly JobPlan[],
  calmMs: number,
): (readonly [number, SimFault])[] {
  const draw = new SeededRng(`leaving ${seed}`);
  return jobs.flatMap(({ source, atMs }): (readonly [number, SimFault])[] =>
    source !== null && draw.chance(0.5)
      ? [
          [
            Math.min(calmMs - 500, atMs + draw.int(50, 2_000)),
            { kind: 'crash', tab: source.tab, polite: draw.chance(0.25), backMs: null },
          ],
        ]
      : [],
  );
}

/** Uses its own random stream, so the other faults do not depend on it. */
function overloadOf(seed: string, peers: number, calmMs: number): (readonly [number, SimFault])[] {
  const draw = new SeededRng(`slow ${seed}`);
  if (!draw.chance(slowShare)) return [];
  const all = Array.from({ length: peers }, (_, i) => i);
  const atMs = draw.int(faultsStartMs, calmMs - 1_500);
  const ms = Math.min(calmMs - atMs, draw.int(1_500, 5_000));
  const tabs = draw.chance(0.6) ? all : draw.shuffled(all).slice(0, draw.int(1, peers));
  const reloads = draw
    .shuffled([...tabs])
    .slice(0, draw.int(0, 3))
    .map((tab) => ({ tab, atMs: draw.int(0, ms), openMs: draw.int(0, 8_000) }));
  return [
    [atMs, { kind: 'slow', tabs, ms, stallMsMax: draw.pick([1_000, 3_000, 10_000]), reloads }],
  ];
}

function drawFault(
  kind: DrawnKind,
  draw: SeededRng,
  peers: number,
  jobs: number,
  submitters: readonly number[],
): SimFault {
  const tab = draw.int(0, peers - 1);
  const other = (tab + draw.int(1, peers - 1)) % peers;
  const ms = draw.int(200, draw.chance(0.3) ? 12_000 : 3_000);
  switch (kind) {
    case 'crash':
      return { kind, tab, polite: draw.chance(0.25), backMs: draw.chance(0.6) ? ms : null };
    case 'lost':
      return {
        kind,
        tab: draw.pick(
          Array.from({ length: peers }, (_, i) => i).filter((i) => !submitters.includes(i)),
        ),
      };
    case 'cut':
      return { kind, tab, other, oneWay: draw.chance(0.5), ms };
    case 'partition':
      return {
        kind,
        left: draw
          .shuffled(Array.from({ length: peers }, (_, i) => i))
          .slice(0, draw.int(1, peers >> 1)),
        flaps: draw.chance(0.4) ? draw.int(2, 5) : 1,
        ms,
      };
    case 'mute':
      return { kind, tab, other, ms };
    case 'directory':
      return { kind, forget: draw.chance(0.5), ms };
    case 'refuse':
      return { kind, tab, share: draw.pick([0.1, 0.5, 1]), ms };
    case 'pause':
      return { kind, job: draw.int(0, jobs - 1), ms };
    case 'cancel':
      return { kind, job: draw.int(0, jobs - 1) };
    case 'nap':
      return { kind, which: draw.int(0, 1_000), ms: draw.int(2_300, 7_500) };
    case 'forget':
      return { kind, which: draw.int(0, 1_000), ms };
    case 'flip':
      return { kind, tab, which: draw.int(0, 1_000_000) };
    case 'jump':
      return { kind, tab, ms: draw.int(-600_000, 600_000) };
    case 'input':
    case 'sandbox':
      return { kind, tab };
    case 'freeze':
    case 'throttle':
    case 'full':
    case 'consent':
    case 'junk':
      return { kind, tab, ms };
    case 'hoard':
      return { kind, tab, ms: Math.min(ms, 3_000) };
  }
}

export const faultKindsOf = (plan: SimPlan): SimFaultKind[] => [
  ...new Set(plan.faults.map(([, { kind }]) => kind)),
];
