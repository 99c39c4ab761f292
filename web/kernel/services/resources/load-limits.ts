// How many workers may compute beside other programs. Pure.
//
// A page cannot see who keeps the processor busy, and it is often Lull's own compiler or garbage
// collector. So contention first lowers a soft limit, which loses no work: runs beyond it are
// throttled. Our own load ends with that, as a burst does by itself. Only load that lasts lowers the
// hard limit, beyond which runs are paused or ended.
//
//   contention --about 1 s--> throttle --4 s--> evict half --3 s--> evict down to the soft limit

/** This many busy samples in a row lower the soft limit. */
const busySamplesMin = 4;
/**
 * How long a throttle lasts until half of the runs are evicted, and then the rest. In between,
 * Chromium lets a killed Worker compute for 2 s.
 */
const evictHalfAfterMs = 4_000;
const evictRestAfterMs = 7_000;
/** The overload drains this many times faster than it builds up, so bursts do not add up. */
const drainRate = 2;

/** 'busy': no core is spare. 'full': one is, but another worker would take it. */
export type Occupancy = 'busy' | 'full' | 'free';

export interface LoadSample {
  readonly occupancy: Occupancy;
  /** Lull's own start-ups or transfers can account for it. */
  readonly isOwn: boolean;
  /** Since the previous sample. */
  readonly elapsedMs: number;
}

export interface WorkerUse {
  /** By the donor's settings. */
  readonly allowed: number;
  /** Runs that hold a core. */
  readonly running: number;
  /** Those of them that a throttle has not suspended. */
  readonly computing: number;
}

export interface LoadLimits {
  /** Infinity while all workers may compute. Never above `hard`. */
  readonly soft: number;
  readonly hard: number;
  /** A leaky bucket of the time for which a throttle has not helped. */
  readonly overloadMs: number;
  /** The latest sample, and how many in a row have agreed. */
  readonly occupancy: Occupancy;
  readonly streak: number;
}

export const noLoadLimits: LoadLimits = {
  soft: Infinity,
  hard: Infinity,
  overloadMs: 0,
  occupancy: 'free',
  streak: 0,
};

export function afterSample(before: LoadLimits, sample: LoadSample, use: WorkerUse): LoadLimits {
  const { occupancy, isOwn, elapsedMs } = sample;
  const streak = occupancy === before.occupancy ? before.streak + 1 : 1;
  const wanted = softLimitOf({ ...before, occupancy, streak }, use);
  const soft = wanted >= use.allowed ? Infinity : wanted;
  const isOverloaded = Math.max(before.soft, soft) < before.hard && occupancy !== 'free' && !isOwn;
  const overloadMs = Math.max(0, before.overloadMs + (isOverloaded ? 1 : -drainRate) * elapsedMs);
  if (overloadMs >= evictRestAfterMs) return { soft, hard: soft, overloadMs: 0, occupancy, streak };
  const evictsHalf = before.overloadMs < evictHalfAfterMs && overloadMs >= evictHalfAfterMs;
  const hard = Math.min(before.hard, evictsHalf ? Math.ceil(use.running / 2) : Infinity);
  return { soft, hard: Math.max(soft, hard), overloadMs, occupancy, streak };
}

/** The steps double, so that it takes about as long on any number of cores. */
function softLimitOf({ soft, hard, occupancy, streak }: LoadLimits, use: WorkerUse): number {
  const proven = Math.max(soft, Math.min(hard, use.computing));
  switch (occupancy) {
    case 'busy':
      if (streak < busySamplesMin) return soft;
      return Math.max(0, Math.min(soft, use.computing) - 2 ** (streak - busySamplesMin));
    case 'full':
      // One sample may be luck: a thread that has slept is served first for a while.
      return streak > 1 ? proven : soft;
    case 'free':
      // Beyond the hard limit new runs start, and one too many may have to be killed.
      return Math.max(proven + 1, Math.min(hard, proven + 2 ** (streak - 1)));
  }
}
