// Samples the processor while workers run or are held back, and keeps the limits that follow from it
// (load-limits.ts).
import type { Clock, Machine } from '../../../platform/ports.ts';
import type { ProbeMeasurement } from '../../../protocol/sandbox/sandbox-types.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import { afterSample, noLoadLimits, type LoadLimits, type WorkerUse } from './load-limits.ts';
import { measureOccupancy } from './measure-occupancy.ts';

/** Between two samples: while the soft limit may be about to move, during a throttle, otherwise. */
const changingMs = 150;
const throttledMs = 350;
const steadyMs = 750;
/** A page that lags this much twice within `lagWindowMs` halves the workers for `lagHoldMs`. */
const lagMsMin = 150;
const lagWindowMs = 3_000;
const lagHoldMs = 1_000;
/** A longer delay means that the machine slept, or the page was frozen. */
const lagMsMax = 5_000;
/** Limits are forgotten after this long without sampling. */
const staleMs = 30_000;
const noProbes: ProbeMeasurement = { ranMs: 0, lostMs: 0, gaps: 0 };

export interface ForeignLoadDeps {
  readonly clock: Clock;
  readonly machine: Machine;
  workers(): WorkerUse & { readonly starting: number };
  /** A running total, in both directions. */
  transferredBytes(): number;
  /** `state` has changed. */
  changed(): void;
}

export interface ForeignLoad extends Pick<LoadLimits, 'soft' | 'hard'> {
  readonly isPageSlow: boolean;
  /** The share of a core that others take, in tenths; null while nothing is measured. */
  readonly taken: number | null;
}

export const noForeignLoad: ForeignLoad = {
  soft: Infinity,
  hard: Infinity,
  isPageSlow: false,
  taken: null,
};

export class ForeignLoadMonitor {
  #limits = noLoadLimits;
  #state = noForeignLoad;
  #isActive = false;
  #isSampling = false;
  readonly #timer: Timer;
  #dueAt = Infinity;
  #previous = { atMs: -Infinity, bytes: 0 };
  #probes = noProbes;
  #laggedAt = -Infinity;
  #slowUntil = -Infinity;

  constructor(private readonly deps: ForeignLoadDeps) {
    this.#timer = new Timer(deps.clock, () => void this.#sample());
  }

  get state(): ForeignLoad {
    return this.#state;
  }

  /** Call with true while work runs, or would run if other programs left capacity. */
  setActive(on: boolean): void {
    if (on === this.#isActive) return;
    this.#isActive = on;
    const isStale = this.deps.clock.now() - this.#previous.atMs > staleMs;
    // Only a sample could end a throttle, so none outlasts the sampling.
    const hard = isStale ? Infinity : this.#limits.hard;
    this.#schedule(on ? changingMs : Infinity);
    this.#apply({ ...noLoadLimits, soft: hard, hard }, null);
  }

  onWorkersChanged(): void {
    if (this.#isActive && this.#dueAt === Infinity) this.#schedule(changingMs);
  }

  /** Lifts the limits, without a call of `changed`. */
  reset(): void {
    [this.#limits, this.#state, this.#slowUntil] = [noLoadLimits, noForeignLoad, -Infinity];
  }

  onProbe({ ranMs, lostMs, gaps }: ProbeMeasurement): void {
    const sum = this.#probes;
    this.#probes = { ranMs: sum.ranMs + ranMs, lostMs: sum.lostMs + lostMs, gaps: sum.gaps + gaps };
  }

  /** The page was slow to respond, and the user may be about to use it. */
  onLag(ms: number): void {
    // Browsers slow down hidden pages, so that is not our workers' doing.
    if (!this.#isActive || !this.deps.machine.visible() || ms < lagMsMin || ms > lagMsMax) return;
    const now = this.deps.clock.now();
    const computing = Math.min(this.#limits.soft, this.deps.workers().computing);
    const isRepeated = now - this.#laggedAt < lagWindowMs;
    this.#laggedAt = isRepeated ? -Infinity : now;
    if (!isRepeated || computing === 0) return;
    this.#slowUntil = now + lagHoldMs;
    this.#apply({ ...this.#limits, soft: computing >> 1 }, this.#state.taken);
  }

  async #sample(): Promise<void> {
    const { clock, machine } = this.deps;
    if (this.#isSampling) return;
    this.onLag(clock.now() - this.#dueAt);
    const isLimited = this.#limits.soft < Infinity;
    if (!isLimited && this.deps.workers().running === 0) {
      this.#schedule(Infinity);
      return this.#apply(noLoadLimits, null);
    }
    this.#isSampling = true;
    const [before, bytes] = [this.#previous, this.deps.transferredBytes()];
    const sinceMs = Math.max(1, clock.now() - before.atMs);
    const bytesPerSecond = (Math.max(0, bytes - before.bytes) * 1_000) / sinceMs;
    const own = { ...this.deps.workers(), bytesPerSecond, probes: this.#probes };
    this.#previous = { atMs: clock.now(), bytes };
    const { rivals, ...found } = await measureOccupancy(machine, own, isLimited);
    // The latest probes have competed with the scout.
    [this.#isSampling, this.#probes] = [false, noProbes];
    if (!this.#isActive) return;
    // The core that a scout has found may be one that a worker has just left.
    const isStale = this.deps.workers().computing < own.computing;
    const isHeld = found.occupancy !== 'busy' && (isStale || clock.now() < this.#slowUntil);
    const sample = { ...found, elapsedMs: sinceMs > lagMsMax ? 0 : sinceMs };
    const limits = isHeld ? this.#limits : afterSample(this.#limits, sample, own);
    this.#schedule(intervalOf(limits));
    this.#apply(limits, limits.hard < Infinity ? Math.round((10 * rivals) / (1 + rivals)) / 10 : 0);
  }

  #schedule(ms: number): void {
    this.#dueAt = this.deps.clock.now() + ms;
    this.#timer.restart(ms);
  }

  #apply(limits: LoadLimits, taken: number | null): void {
    const { soft, hard } = limits;
    const isPageSlow = soft < hard && this.deps.clock.now() < this.#slowUntil;
    const before = this.#state;
    [this.#limits, this.#state] = [limits, { soft, hard, isPageSlow, taken }];
    if (JSON.stringify(before) !== JSON.stringify(this.#state)) this.deps.changed();
  }
}

function intervalOf({ soft, hard, occupancy }: LoadLimits): number {
  if (occupancy === 'busy' ? soft > 0 : occupancy === 'free' && soft < hard) return changingMs;
  return soft < hard || (occupancy === 'free' && soft < Infinity) ? throttledMs : steadyMs;
}
