// Detects CPU contention from inside a computing thread. A probe computes in steps of 0.1 ms and
// reads the clock between them. A step that takes many times as long was preempted by another
// program. Counting such gaps, rather than measuring speed, ignores thermal throttling and slow
// cores next to fast ones.
//
//   step step step ........gap........ step step      ranMs is all of it, lostMs the gap

export interface ProbeMeasurement {
  readonly ranMs: number;
  readonly lostMs: number;
  readonly gaps: number;
}

const stepMs = 0.1;
/**
 * More than a coarse clock (1 ms in Firefox) makes of one step, and less than the shortest time
 * slice that systems give (3 ms).
 */
const gapFloorMs = 1.5;
/**
 * A clock may be coarser than any time slice (17 ms in a Firefox that resists fingerprinting). Then
 * every tick would look like a gap, and an idle machine would always seem busy. With such a clock,
 * only what took several ticks counts as a gap.
 */
const gapTicksMin = 1.5;
/** Longer than any time slice: the machine slept or the page was frozen. */
const gapMsMax = 1_000;
/**
 * If steps take longer than this, measure them again: the code had not been compiled yet when they
 * were sized.
 */
const calibrationMs = 1;

export type Clock = () => number;

/** A probe's calibration for this processor and clock. */
export interface ProbeCalibration {
  readonly rounds: number;
  /** A step that took longer than this was interrupted. */
  readonly gapMsMin: number;
}

/** Computes something that the compiler cannot remove. */
export function spin(rounds: number): number {
  let x = rounds | 1;
  for (let i = 0; i < rounds; i++) x = (Math.imul(x, 1_664_525) + 1_013_904_223) | 0;
  return x;
}

/** Keeps a clock that stands still from holding up the work. */
const roundsMax = 16_000_000;

/**
 * Measures how long a step takes here. The best of several tries counts, so that an interruption
 * does not.
 */
export function calibrateProbe(now: Clock): ProbeCalibration {
  return { rounds: roundsOfStep(now), gapMsMin: Math.max(gapFloorMs, gapTicksMin * tickMs(now)) };
}

function roundsOfStep(now: Clock): number {
  let rounds = 1_000;
  for (let best = 0; ;) {
    best = Infinity;
    for (let i = 0; i < 3; i++) {
      const began = now();
      spin(rounds);
      best = Math.min(best, now() - began);
    }
    if (best >= calibrationMs || rounds >= roundsMax)
      return Math.max(1, Math.round((rounds * stepMs) / Math.max(best, calibrationMs)));
    rounds *= best < calibrationMs / 8 ? 8 : 2;
  }
}

const ticksSeen = 3;
/** A clock that moves at all has ticked often enough after this many reads. */
const readsMax = 4_000_000;

/** The smallest step in which the clock was seen to advance; 0 if it stands still. */
function tickMs(now: Clock): number {
  let smallest = Infinity;
  let last = now();
  for (let reads = 0, ticks = 0; ticks < ticksSeen; reads++) {
    if (reads >= readsMax) return 0;
    const at = now();
    if (at === last) continue;
    smallest = Math.min(smallest, at - last);
    last = at;
    ticks++;
  }
  return smallest;
}

/**
 * Steps count even if the clock did not move, so a coarse or stopped clock makes a probe at most
 * this many times longer.
 */
const stepsTooMany = 8;

/** Computes for `ms` of its own time, or until `ranMsMax` have passed by the clock. */
export function probe(
  now: Clock,
  { rounds, gapMsMin }: ProbeCalibration,
  ms: number,
  ranMsMax: number,
): ProbeMeasurement {
  const began = now();
  let last = began;
  let lostMs = 0;
  let sleptMs = 0;
  let gaps = 0;
  let stepsLeft = Math.ceil((ms / stepMs) * stepsTooMany);
  do {
    spin(rounds);
    const at = now();
    const took = at - last;
    last = at;
    if (took > gapMsMax) sleptMs += took;
    else if (took > gapMsMin) {
      lostMs += took - stepMs;
      gaps++;
    }
  } while (
    last - began - sleptMs - lostMs < ms &&
    last - began - sleptMs < ranMsMax &&
    --stepsLeft > 0
  );
  return { ranMs: last - began - sleptMs, lostMs, gaps };
}

/** When to probe, and for how long: little while all is well, more after a gap was seen. */
const everyMs = 100;
const usualMs = 1;
/** After a gap, probe for a tenth of the time until this much has been probed. */
const suspiciousShare = 0.1;
const suspiciousMs = 20;
/**
 * The shortest probe after a gap. Each probe sends a report, and the relay accepts only so many per
 * second (`chatterPerSecondMax`).
 */
const suspiciousMsMin = 3;
const suspiciousMsMax = 10;
const ranMsMax = 60;

/** Probes for one Worker. Call `between` between two items; it probes only every so often. */
export class Prober {
  #lastAt = 0;
  #suspiciousLeftMs = 0;

  /** Without `step`, the first call of `between` measures it. */
  constructor(
    private readonly now: Clock,
    private step?: ProbeCalibration,
  ) {}

  /** Returns a measurement, if one was due. */
  between(): ProbeMeasurement | undefined {
    const at = this.now();
    if (this.step === undefined) {
      this.step = calibrateProbe(this.now);
      this.#lastAt = this.now();
      return undefined;
    }
    const since = at - this.#lastAt;
    const suspicious = this.#suspiciousLeftMs > 0;
    if (since < (suspicious ? suspiciousMsMin / suspiciousShare : everyMs)) return undefined;
    const ms = suspicious ? Math.min(since * suspiciousShare, suspiciousMsMax) : usualMs;
    const reading = probe(this.now, this.step, ms, ranMsMax);
    this.#lastAt = this.now();
    this.#suspiciousLeftMs = Math.max(0, this.#suspiciousLeftMs - ms);
    if (reading.gaps > 0) this.#suspiciousLeftMs = suspiciousMs;
    return reading;
  }
}
