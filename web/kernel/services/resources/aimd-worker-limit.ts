// How many workers may run beside other programs: additive increase, multiplicative decrease, like
// a TCP congestion window. Pure. The evidence is the time that probes in our own workers lost
// because the system ran something else (worker/timing/contention-probe.ts). A probe counts gaps
// and not speed, so a processor that slows down, or has slow cores, is not taken for another
// program.
//
//   With w threads of ours and f of others on c cores, each gets c / (w + f): a probe runs s = max(1, (w + f) / c) times slower.
//   Dividing by what our own w explain, max(1, w / c), leaves what f take.

/** After this time, old evidence counts half. */
const halfLifeMs = 500;
/**
 * Workers yield when others surely took more than this share of what they would have had. With as
 * many threads as cores, others then still have nine tenths.
 */
const takenMin = 0.11;
/**
 * Gaps are random, so a loss seen in n gaps is reduced by this many standard deviations of their
 * number.
 */
const deviations = 1.6;
/** A scout that lost less than this has found free capacity. */
const clearMax = 0.06;
/**
 * How many consecutive scouts must find capacity: a thread that has slept is served first for a
 * while, even on a full processor.
 */
const clearsMin = 2;
/** How much of a core our own page, network and storage need beside the workers. */
const ownHelpers = 0.25;
/**
 * How long nothing is added after a decrease. This doubles if the decrease followed an increase
 * that was a mistake.
 */
const holdMsMin = 1_000;
export const holdMsMax = 6_000;
/** If a decrease comes this soon after an increase, the increase was a mistake. */
const regretMs = 10_000;
/**
 * How long to ignore probes after a decrease: they may come from workers that have just been
 * stopped.
 */
const settleMs = 250;
/** How many increases lead from no workers to all, whatever the number of cores. */
const stepsToFull = 2;
/**
 * A page that took this long to respond, twice within `lagWindowMs`, halves the workers: the user
 * may be about to use it.
 */
export const lagMsMin = 150;
const lagWindowMs = 3_000;
/** A longer delay means that the machine slept, or the page was frozen. */
const lagMsMax = 5_000;

export interface YieldingState {
  /**
   * How many workers may run. Anything above `full` means no limit, so that a raised core limit
   * applies immediately.
   */
  readonly window: number;
  readonly reason: 'yielding' | 'slow-page' | null;
  /**
   * Sums that decay over time: how long probes ran (wall-clock time), how much of that they lost,
   * and in how many gaps.
   */
  readonly ranMs: number;
  readonly lostMs: number;
  readonly gaps: number;
  readonly evidenceAtMs: number;
  /** How many consecutive scouts have found capacity since a worker was last added. */
  readonly clears: number;
  readonly shedAtMs: number;
  readonly grownAtMs: number;
  readonly holdMs: number;
  readonly laggedAtMs: number;
}

export const initialYieldingState: YieldingState = {
  window: Infinity,
  reason: null,
  ranMs: 0,
  lostMs: 0,
  gaps: 0,
  evidenceAtMs: 0,
  clears: 0,
  shedAtMs: -Infinity,
  grownAtMs: -Infinity,
  holdMs: holdMsMin,
  laggedAtMs: -Infinity,
};

export interface TimedProbe {
  readonly atMs: number;
  /**
   * How long the probe ran (wall-clock time), how much of that the system gave to something else,
   * and in how many gaps.
   */
  readonly ranMs: number;
  readonly lostMs: number;
  readonly gaps: number;
  /** How many threads of ours want a core at that time, the probe's own included; at least 1. */
  readonly ownThreads: number;
}

export interface WorkerCapacity {
  readonly cores: number;
  /** How many workers the donor allows. */
  readonly full: number;
  /** How many workers run now. */
  readonly running: number;
}

/** The share, from 0 to 1, that others took of what `ownThreads` would have had alone. */
export function takenByOthers(
  ranMs: number,
  lostMs: number,
  ownThreads: number,
  cores: number,
): number {
  if (ranMs <= 0) return 0;
  const got = 1 - Math.min(1, lostMs / ranMs);
  const alone = Math.min(1, cores / (ownThreads + ownHelpers));
  return Math.max(0, 1 - got / alone);
}

/** Applies a probe that a worker made between two items. */
export function afterProbe(
  before: YieldingState,
  probe: TimedProbe,
  capacity: WorkerCapacity,
): YieldingState {
  if (probe.atMs - before.shedAtMs < settleMs) return before;
  const decay = 0.5 ** (Math.max(0, probe.atMs - before.evidenceAtMs) / halfLifeMs);
  const state = {
    ...before,
    ranMs: before.ranMs * decay + probe.ranMs,
    lostMs: before.lostMs * decay + probe.lostMs,
    gaps: before.gaps * decay + probe.gaps,
    evidenceAtMs: probe.atMs,
  };
  const confidentMs =
    state.lostMs * Math.max(0, 1 - deviations / Math.sqrt(Math.max(1, state.gaps)));
  const taken = takenByOthers(state.ranMs, confidentMs, probe.ownThreads, capacity.cores);
  if (taken < takenMin || Math.min(state.window, capacity.full) === 0) return state;
  const slowdown = state.ranMs / Math.max(state.ranMs - state.lostMs, state.ranMs / 100);
  const others = Math.max(0, slowdown * capacity.cores - probe.ownThreads);
  return decrease(state, probe.atMs, Math.floor(capacity.cores - others), capacity, 'yielding');
}

/**
 * Applies a scout's probe. It shows what one more worker would get, so the window grows if there is
 * capacity.
 */
export function afterScout(
  before: YieldingState,
  probe: TimedProbe,
  capacity: WorkerCapacity,
): YieldingState {
  const taken = takenByOthers(probe.ranMs, probe.lostMs, probe.ownThreads, capacity.cores);
  // While workers run, this is evidence like their own probes. If the scout ran alone, nothing has
  // to yield, but nothing is added either.
  if (taken > clearMax) {
    const doubtful = { ...before, clears: 0 };
    return capacity.running > 0 ? afterProbe(doubtful, probe, capacity) : doubtful;
  }
  if (before.window >= capacity.full || probe.atMs - before.shedAtMs < before.holdMs) return before;
  const clears = before.clears + 1;
  if (clears < clearsMin) return { ...before, clears };
  const window = before.window + Math.max(1, Math.ceil(capacity.full / stepsToFull));
  const grown = { ...before, clears: 0, grownAtMs: probe.atMs };
  return window < capacity.full
    ? { ...grown, window }
    : { ...grown, window: Infinity, reason: null };
}

/** Other programs fill the processor beside our workers. Each call halves the workers. */
export function afterContention(
  before: YieldingState,
  atMs: number,
  capacity: WorkerCapacity,
): YieldingState {
  if (capacity.running === 0 || atMs - before.shedAtMs < settleMs) return before;
  return decrease(before, atMs, capacity.full, capacity, 'yielding');
}

/** The page responded late. */
export function afterLag(
  before: YieldingState,
  atMs: number,
  lagMs: number,
  capacity: WorkerCapacity,
): YieldingState {
  if (lagMs < lagMsMin || lagMs > lagMsMax) return before;
  const again = atMs - before.laggedAtMs < lagWindowMs;
  const state = { ...before, laggedAtMs: atMs };
  // If no workers run, they cannot be the cause.
  if (!again || capacity.running === 0) return state;
  return decrease({ ...state, laggedAtMs: -Infinity }, atMs, capacity.full, capacity, 'slow-page');
}

function decrease(
  state: YieldingState,
  atMs: number,
  freeCores: number,
  capacity: WorkerCapacity,
  reason: 'yielding' | 'slow-page',
): YieldingState {
  const now = Math.min(state.window, capacity.full, Math.max(1, capacity.running));
  const regretted = atMs - state.grownAtMs < regretMs;
  return {
    ...state,
    window: Math.max(0, Math.min(now >> 1, freeCores)),
    reason,
    // Earlier evidence does not apply to the new window.
    ranMs: 0,
    lostMs: 0,
    gaps: 0,
    clears: 0,
    shedAtMs: atMs,
    holdMs: regretted ? Math.min(holdMsMax, state.holdMs * 2) : holdMsMin,
  };
}
