// Detects other programs that compete for the processor, and feeds aimd-worker-limit.ts. It uses
// three signals: the probes in our workers, a scout (a briefly busy thread) when those are missing
// because no worker runs or items are long, and the lag of the page's timers.
//
// Probes are needed because operating systems do not tell a Worker that it was preempted.
import type { Clock, Machine } from '../../platform.ts';
import type { ProbeMeasurement } from '../../protocol/sandbox/sandbox-types.ts';
import { Timer } from '../../runtime/timer.ts';
import { isForeignPressure } from './blocking-constraints.ts';
import {
  afterContention,
  afterLag,
  afterProbe,
  afterScout,
  takenByOthers,
  initialYieldingState,
  type WorkerCapacity,
  type YieldingState,
} from './aimd-worker-limit.ts';

export const tickMs = 250;
/**
 * How often a scout checks for free capacity. Below: how often one runs beside workers whose probes
 * are silent or may be wrong.
 */
const capacityEveryMs = 1_000;
/** With more cores, one more thread reveals less, so the scout has to run longer. */
export const capacityScoutMs = (cores: number) => Math.min(100, Math.max(30, 15 * cores));
const silentEveryMs = 500;
const crossCheckEveryMs = 3_000;
/**
 * How often a scout runs when there are fewer workers than cores. Some systems share the processor
 * by program and not by thread (Linux: autogroups, control groups). They may leave our worker a
 * core of its own and crowd everything else onto the others: then the worker loses nothing, and the
 * other program half.
 */
const spareCoreEveryMs = 750;
const crossCheckScoutMs = 10;
/**
 * On Linux a thread that has slept is served first for some 10 ms, and for longer if it is its
 * program's only one on that core. Measured beside two other busy threads: half of all 10 ms scouts
 * lose nothing, a third at 20 ms, one in ten at 30 ms.
 */
const spareCoreScoutMs = 30;
/**
 * How long after the first worker began the page is busy starting it, so that its own bursts look
 * like another program.
 */
const startingMs = 1_000;
/**
 * When a scout has lost time, up to this many longer ones follow immediately. A burst of our own
 * page affects one of them; another program affects all.
 */
const followUpsMax = 4;
/**
 * How many of them must lose as much as another program would take. A single one may only have met
 * a burst of the page.
 */
const positivesMin = 2;
/** Short enough to hit the next tick, even if this one was late. */
const nextTickMs = tickMs / 2;
const blindEveryMs = 20_000;
const silentAfterMs = 1_500;
/** Older measurements are discarded. */
const staleMs = 30_000;

/**
 * The share of time that a scout loses if all cores are busy beside it: because others want what
 * our workers leave, or because one more program fills it. If it loses less, no other program is in
 * our way: systems sometimes wake our own workers on the scout's core while another core is idle.
 */
const saturatedLossShare = ({ cores, running }: WorkerCapacity) =>
  1 - cores / (Math.max(cores, running + 1) + 1);

interface ScoutPlan {
  /**
   * Whether it checks for capacity for one more worker, rather than for other programs beside the
   * workers.
   */
  readonly forCapacity: boolean;
  /** The whole processor is busy, and not with our workers. */
  readonly pressed: boolean;
  /** Long enough to be conclusive. A shorter scout only triggers follow-ups. */
  readonly counts: boolean;
  readonly ms: number;
}

export interface ForeignLoadDeps {
  readonly clock: Clock;
  readonly machine: Machine;
  room(): WorkerCapacity;
  /** `window` or `taken` has changed. */
  changed(): void;
}

export class ForeignLoadMonitor {
  #state: YieldingState = initialYieldingState;
  #active = false;
  readonly #timer: Timer;
  #tickDueAt = Infinity;
  #scouting = false;
  #scoutedAt = -Infinity;
  #followUps = 0;
  /** How many scouts since the first loss have lost as much as another program would take. */
  #positives = 0;
  #probedAt = -Infinity;
  #leftAt = -Infinity;
  /** When the first of the running workers began; undefined while none runs. */
  #workingSince: number | undefined;
  #notifiedShare: number | null = null;

  constructor(private readonly deps: ForeignLoadDeps) {
    this.#timer = new Timer(deps.clock, () => this.#tick());
  }

  get window(): number {
    return this.#state.window;
  }
  get reason(): YieldingState['reason'] {
    return this.#state.reason;
  }

  /** Rounded to tenths; null while nothing is measured. */
  get taken(): number | null {
    const { ranMs, lostMs, evidenceAtMs } = this.#state;
    const { cores, running } = this.deps.room();
    if (ranMs === 0 || this.deps.clock.now() - evidenceAtMs > 2 * silentAfterMs) return null;
    return Math.round(10 * takenByOthers(ranMs, lostMs, running, cores)) / 10;
  }

  /** Call with true while work runs, or would run if other programs left capacity. */
  setActive(on: boolean): void {
    if (on === this.#active) return this.onRoomChanged();
    this.#active = on;
    const now = this.deps.clock.now();
    if (on) {
      if (now - this.#leftAt > staleMs) this.#state = initialYieldingState;
      this.#probedAt = now;
      this.#scheduleTick();
      return;
    }
    this.#leftAt = now;
    this.#scheduleTick(Infinity);
  }

  onRoomChanged(): void {
    if (this.#active && this.#tickDueAt === Infinity) this.#scheduleTick();
  }

  /** The donor has chosen not to yield, so all throttling is lifted. */
  reset(): void {
    this.#state = initialYieldingState;
  }

  /** A worker has sent a probe. */
  onProbe(measurement: ProbeMeasurement): void {
    if (!this.#active) return;
    const atMs = this.deps.clock.now();
    this.#probedAt = atMs;
    const capacity = this.deps.room();
    if (this.#isStarting(capacity, atMs)) return;
    // A single loss may be chance, so a scout checks immediately.
    if (measurement.gaps > 0) this.#followUps = Math.max(1, this.#followUps);
    this.#setState(
      afterProbe(
        this.#state,
        { ...measurement, atMs, ownThreads: Math.max(1, capacity.running) },
        capacity,
      ),
    );
  }

  /** The page was slow to respond. */
  onLag(ms: number): void {
    // Browsers slow down hidden pages, so that is not our workers' doing.
    if (this.#active && this.deps.machine.visible())
      this.#setState(afterLag(this.#state, this.deps.clock.now(), ms, this.deps.room()));
  }

  #isStarting({ running }: WorkerCapacity, now: number): boolean {
    if (running === 0) this.#workingSince = undefined;
    else this.#workingSince ??= now;
    return now - (this.#workingSince ?? -Infinity) < startingMs;
  }

  #scheduleTick(ms = tickMs): void {
    this.#tickDueAt = this.deps.clock.now() + ms;
    this.#timer.restart(ms);
  }

  #tick(): void {
    const lagMs = this.deps.clock.now() - this.#tickDueAt;
    const { running, full } = this.deps.room();
    // With no worker to shed and none to restore, there is nothing to measure.
    const isAtRest = running === 0 && this.window >= full && this.taken === null;
    this.#scheduleTick(isAtRest ? Infinity : tickMs);
    this.onLag(lagMs);
    void this.#scout();
    if (this.taken !== this.#notifiedShare) this.#notify();
  }

  async #scout(): Promise<void> {
    const { clock, machine } = this.deps;
    if (this.#scouting) return;
    const plan = this.#dueScout(clock.now(), this.deps.room());
    if (plan === undefined) return;
    this.#scouting = true;
    this.#scoutedAt = clock.now();
    try {
      const measurement =
        (await machine.scout?.(plan.ms)) ??
        (plan.forCapacity ? this.#assumeCapacity(plan.ms) : undefined);
      if (measurement !== undefined && this.#active)
        this.#onScoutResult(plan, measurement, clock.now(), this.deps.room());
    } finally {
      this.#scouting = false;
    }
  }

  #dueScout(now: number, capacity: WorkerCapacity): ScoutPlan | undefined {
    const since = now - this.#scoutedAt;
    const capacityMs = capacityScoutMs(this.deps.machine.cores);
    if (this.#state.window < capacity.full) {
      // Capacity found sooner would not be used. Once some is found, a second, longer scout follows
      // immediately.
      if (now - this.#state.shedAtMs < this.#state.holdMs) return undefined;
      const found = this.#state.clears > 0;
      return since < (found ? nextTickMs : capacityEveryMs)
        ? undefined
        : {
            forCapacity: true,
            pressed: false,
            counts: true,
            ms: found ? 2 * capacityMs : capacityMs,
          };
    }
    if (capacity.running === 0 || this.#isStarting(capacity, now)) return undefined;
    const hasSpareCore = capacity.running < capacity.cores;
    const pressed = isForeignPressure(
      this.deps.machine.signals?.().pressure ?? null,
      capacity.running,
      capacity.cores,
    );
    const isSuspected = this.#followUps > 0 || pressed;
    const silent = now - this.#probedAt > silentAfterMs;
    const calmMs = silent ? silentEveryMs : hasSpareCore ? spareCoreEveryMs : crossCheckEveryMs;
    if (since < (isSuspected ? nextTickMs : calmMs)) return undefined;
    return {
      forCapacity: false,
      pressed,
      counts: isSuspected || hasSpareCore,
      ms: isSuspected ? capacityMs : hasSpareCore ? spareCoreScoutMs : crossCheckScoutMs,
    };
  }

  #onScoutResult(
    { forCapacity, pressed, counts }: ScoutPlan,
    measurement: ProbeMeasurement,
    atMs: number,
    capacity: WorkerCapacity,
  ): void {
    if (forCapacity) {
      this.#followUps = this.#positives = 0;
      return this.#setState(
        afterScout(
          this.#state,
          { ...measurement, atMs, ownThreads: capacity.running + 1 },
          capacity,
        ),
      );
    }
    // Either signal alone may be caused by us. Foreign pressure together with a delayed scout is
    // not.
    if (pressed && measurement.gaps > 0)
      return this.#setState(afterContention(this.#state, atMs, capacity));
    this.#followUps =
      measurement.gaps > 0 && this.#followUps < followUpsMax ? this.#followUps + 1 : 0;
    if (this.#followUps === 0) this.#positives = 0;
    if (
      counts &&
      measurement.lostMs >= saturatedLossShare(capacity) * measurement.ranMs &&
      ++this.#positives >= positivesMin
    )
      this.#setState(afterContention(this.#state, atMs, capacity));
  }

  /** If nothing can be measured, one more worker is tried now and then. */
  #assumeCapacity(ms: number): ProbeMeasurement | undefined {
    return this.deps.clock.now() - this.#state.shedAtMs < blindEveryMs
      ? undefined
      : { ranMs: ms, lostMs: 0, gaps: 0 };
  }

  #setState(next: YieldingState): void {
    const before = this.#state;
    this.#state = next;
    if (before.window !== next.window || before.reason !== next.reason) this.#notify();
  }

  #notify(): void {
    this.#notifiedShare = this.taken;
    this.deps.changed();
  }
}
