// One tab's clock on top of the world clock, with its own origin and drift. Timers are deferred
// while the tab is frozen or asleep, late while it is hidden, and never fire once it is dead.
import type { Cancel, Clock } from '../../platform/ports.ts';

export interface TabClockOptions {
  /** The initial value of `now`. Default: the world's. */
  readonly originMs?: number;
  /** The offset of the user's wall clock. */
  readonly wallOffMs?: number;
  /** Milliseconds of this clock per millisecond of the world. */
  readonly rate?: number;
}

/** Keeps rounding errors from firing a timer early by its own clock. */
const epsilonMs = 1e-6;
/** Browsers round the timers of a hidden page up to this step. */
const throttledStepMs = 1_000;
/** Longer timers are cancelled at death, so that they do not keep the tab in memory. */
const longTimerMs = 10_000;

export class TabClock implements Clock {
  #state: 'runs' | 'frozen' | 'dead' = 'runs';
  #throttled = false;
  #overdue: (() => void)[] = [];
  readonly #longTimers = new Set<Cancel>();
  readonly #startedAt: number;
  #wallOffMs: number;
  #sleptMs = 0;
  #asleepSince: number | undefined;

  constructor(
    private readonly world: Clock,
    private readonly options: TabClockOptions = {},
  ) {
    this.#startedAt = options.originMs === undefined ? 0 : world.now();
    this.#wallOffMs = options.wallOffMs ?? 0;
  }

  now(): number {
    const { originMs = 0, rate = 1 } = this.options;
    const awakeMs = (this.#asleepSince ?? this.world.now()) - this.#startedAt - this.#sleptMs;
    return originMs + awakeMs * rate;
  }

  wall(): number {
    return this.world.wall() + this.#wallOffMs;
  }

  /** Shifts the wall clock. */
  jump(ms: number): void {
    this.#wallOffMs += ms;
  }

  after(ms: number, run: () => void): Cancel {
    const { rate } = this.options;
    const late = this.#throttled && ms > 0 ? Math.ceil(ms / throttledStepMs) * throttledStepMs : ms;
    const due = this.now() + late;
    const sleptMs = this.#sleptMs;
    let cancelled = false;
    const fire = () => {
      this.#longTimers.delete(cancel);
      if (cancelled || !this.alive) return;
      if (this.frozen) this.#overdue.push(fire);
      else if (sleptMs === this.#sleptMs) run();
      else cancel = this.after(due - this.now(), run);
    };
    let cancel = this.world.after(
      late > 0 && rate !== undefined ? late / rate + epsilonMs : late,
      fire,
    );
    if (late > longTimerMs) this.#longTimers.add(cancel);
    return () => {
      cancelled = true;
      this.#longTimers.delete(cancel);
      cancel();
    };
  }

  get alive(): boolean {
    return this.#state !== 'dead';
  }

  get frozen(): boolean {
    return this.#state === 'frozen';
  }

  throttle(on: boolean): void {
    this.#throttled = on;
  }

  freeze(): void {
    if (this.#state === 'runs') this.#state = 'frozen';
  }

  /** Freezes monotonic time too, as a suspended machine does. */
  sleep(): void {
    this.freeze();
    this.#asleepSince ??= this.world.now();
  }

  /** Ends a freeze or a sleep. Runs overdue timers in order, each as a separate task. */
  thaw(): void {
    if (!this.frozen) return;
    this.#state = 'runs';
    if (this.#asleepSince !== undefined) this.#sleptMs += this.world.now() - this.#asleepSince;
    this.#asleepSince = undefined;
    for (const fire of this.#overdue.splice(0)) this.world.after(0, fire);
  }

  die(): void {
    this.#state = 'dead';
    this.#overdue = [];
    for (const cancel of this.#longTimers) cancel();
  }
}
