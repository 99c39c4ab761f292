// How many workers may run beside other programs: additive increase, multiplicative decrease, like a TCP congestion window. Pure. The
// evidence is the time that probes in our own workers lost because the system ran something else (worker/probe.ts). A probe counts gaps and
// not speed, so a processor that slows down, or has slow cores, is not taken for another program.
//
//   With w threads of ours and f of others on c cores, each gets c / (w + f): a probe runs s = max(1, (w + f) / c) times slower.
//   Dividing by what our own w explain, max(1, w / c), leaves what f take.

/** After this time, old evidence counts half. */
const halfLifeMs = 500;
/**
 * Workers yield when others surely took more than this share of what they would have had. With as many threads as cores, others then still
 * have nine tenths.
 */
const takenMin = 0.11;
/** Gaps are random, so a loss seen in n gaps is reduced by this many standard deviations of their number. */
const deviations = 1.6;
/** A scout that lost less than this has found free capacity. */
const clearMax = 0.06;
/** How many consecutive scouts must find capacity: a thread that has slept is served first for a while, even on a full processor. */
const clearsMin = 2;
/** How much of a core our own page, network and storage need beside the workers. */
const ownHelpers = 0.25;
/** How long nothing is added after a decrease. This doubles if the decrease followed an increase that was a mistake. */
const holdMsMin = 1_000;
export const holdMsMax = 6_000;
/** If a decrease comes this soon after an increase, the increase was a mistake. */
const regretMs = 10_000;
/** How long to ignore probes after a decrease: they may come from workers that have just been stopped. */
const settleMs = 250;
/** How many increases lead from no workers to all, whatever the number of cores. */
const stepsToFull = 2;
/** A page that took this long to respond, twice within `lagWindowMs`, halves the workers: the user may be about to use it. */
export const lagMsMin = 150;
const lagWindowMs = 3_000;
/** A longer delay means that the machine slept, or the page was frozen. */
const lagMsMax = 5_000;

export interface Yielding {
  /** How many workers may run. Anything above `full` means no limit, so that a raised core limit applies immediately. */
  readonly window: number;
  readonly why: 'yielding' | 'slow-page' | null;
  /** Sums that decay over time: how long probes ran (wall-clock time), how much of that they lost, and in how many gaps. */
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

export const unhindered: Yielding = {
  window: Infinity,
  why: null,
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

export interface Probe {
  readonly atMs: number;
  /** How long the probe ran (wall-clock time), how much of that the system gave to something else, and in how many gaps. */
  readonly ranMs: number;
  readonly lostMs: number;
  readonly gaps: number;
  /** How many threads of ours want a core at that time, the probe's own included; at least 1. */
  readonly ownThreads: number;
}

export interface Room {
  readonly cores: number;
  /** How many workers the donor allows. */
  readonly full: number;
  /** How many workers run now. */
  readonly running: number;
}

/** The share, from 0 to 1, that others took of what `ownThreads` would have had alone. */
export function takenByOthers(ranMs: number, lostMs: number, ownThreads: number, cores: number): number {
  if (ranMs <= 0) return 0;
  const got = 1 - Math.min(1, lostMs / ranMs);
  const alone = Math.min(1, cores / (ownThreads + ownHelpers));
  return Math.max(0, 1 - got / alone);
}

/** Applies a probe that a worker made between two items. */
export function probed(before: Yielding, probe: Probe, room: Room): Yielding {
  if (probe.atMs - before.shedAtMs < settleMs) return before;
  const kept = 0.5 ** (Math.max(0, probe.atMs - before.evidenceAtMs) / halfLifeMs);
  const state = {
    ...before,
    ranMs: before.ranMs * kept + probe.ranMs,
    lostMs: before.lostMs * kept + probe.lostMs,
    gaps: before.gaps * kept + probe.gaps,
    evidenceAtMs: probe.atMs,
  };
  const sureMs = state.lostMs * Math.max(0, 1 - deviations / Math.sqrt(Math.max(1, state.gaps)));
  const taken = takenByOthers(state.ranMs, sureMs, probe.ownThreads, room.cores);
  if (taken < takenMin || Math.min(state.window, room.full) === 0) return state;
  const slowdown = state.ranMs / Math.max(state.ranMs - state.lostMs, state.ranMs / 100);
  const others = Math.max(0, slowdown * room.cores - probe.ownThreads);
  return shed(state, probe.atMs, Math.floor(room.cores - others), room, 'yielding');
}

/** Applies a scout's probe. It shows what one more worker would get, so the window grows if there is capacity. */
export function scouted(before: Yielding, probe: Probe, room: Room): Yielding {
  const taken = takenByOthers(probe.ranMs, probe.lostMs, probe.ownThreads, room.cores);
  // While workers run, this is evidence like their own probes. If the scout ran alone, nothing has to yield, but nothing is added either.
  if (taken > clearMax) {
    const doubtful = { ...before, clears: 0 };
    return room.running > 0 ? probed(doubtful, probe, room) : doubtful;
  }
  if (before.window >= room.full || probe.atMs - before.shedAtMs < before.holdMs) return before;
  const clears = before.clears + 1;
  if (clears < clearsMin) return { ...before, clears };
  const window = before.window + Math.max(1, Math.ceil(room.full / stepsToFull));
  const grown = { ...before, clears: 0, grownAtMs: probe.atMs };
  return window < room.full ? { ...grown, window } : { ...grown, window: Infinity, why: null };
}

/** Other programs fill the processor beside our workers. Each call halves the workers. */
export function crowded(before: Yielding, atMs: number, room: Room): Yielding {
  if (room.running === 0 || atMs - before.shedAtMs < settleMs) return before;
  return shed(before, atMs, room.full, room, 'yielding');
}

/** The page responded late. */
export function lagged(before: Yielding, atMs: number, lagMs: number, room: Room): Yielding {
  if (lagMs < lagMsMin || lagMs > lagMsMax) return before;
  const again = atMs - before.laggedAtMs < lagWindowMs;
  const state = { ...before, laggedAtMs: atMs };
  // If no workers run, they cannot be the cause.
  if (!again || room.running === 0) return state;
  return shed({ ...state, laggedAtMs: -Infinity }, atMs, room.full, room, 'slow-page');
}

function shed(state: Yielding, atMs: number, leaves: number, room: Room, why: 'yielding' | 'slow-page'): Yielding {
  const now = Math.min(state.window, room.full, Math.max(1, room.running));
  const regretted = atMs - state.grownAtMs < regretMs;
  return {
    ...state,
    window: Math.max(0, Math.min(now >> 1, leaves)),
    why,
    // Earlier evidence does not apply to the new window.
    ranMs: 0,
    lostMs: 0,
    gaps: 0,
    clears: 0,
    shedAtMs: atMs,
    holdMs: regretted ? Math.min(holdMsMax, state.holdMs * 2) : holdMsMin,
  };
}
