// One tab's clock on top of the world clock, with its own origin and drift. Timers are deferred
// while the tab is frozen, late while it is hidden, and never fire once it is dead.
import type { Cancel, Clock } from '../../kernel/platform.ts';

export interface TabClockOptions {
  /** The initial value of `now`. */
  readonly originMs: number;
  /** The offset of the user's wall clock. */
  readonly wallOffMs: number;
  /** Milliseconds of this clock per millisecond of the world. */
  readonly rate: number;
}

/** Keeps rounding errors from firing a timer early by its own clock. */
const epsilonMs = 1e-6;
/** Browsers round the timers of a hidden page up to this step. */
const throttledStepMs = 1_000;

export class TabClock implements Clock {
  #state: 'runs' | 'frozen' | 'dead' = 'runs';
  #throttled = false;
  #overdue: (() => void)[] = [];
  readonly #startedAt: number;
  #wallOffMs: number;

  constructor(
    private readonly world: Clock,
    private readonly options: TabClockOptions,
  ) {
    this.#startedAt = world.now();
    this.#wallOffMs = options.wallOffMs;
  }

  now(): number {
    return this.options.originMs + (this.world.now() - this.#startedAt) * this.options.rate;
  }

  wall(): number {
    return this.world.wall() + this.#wallOffMs;
  }

  /** Shifts the wall clock. */
  jump(ms: number): void {
    this.#wallOffMs += ms;
  }

  after(ms: number, run: () => void): Cancel {
    let cancelled = false;
    const late = this.#throttled && ms > 0 ? Math.ceil(ms / throttledStepMs) * throttledStepMs : ms;
    const cancel = this.world.after(late > 0 ? late / this.options.rate + epsilonMs : 0, () =>
      this.#fire(() => void (cancelled || run())),
    );
    return () => {
      cancelled = true;
      cancel();
    };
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

  /** Runs overdue timers in order, each as a separate task. */
  thaw(): void {
    if (this.#state !== 'frozen') return;
    this.#state = 'runs';
    for (const run of this.#overdue.splice(0)) this.world.after(0, () => this.#fire(run));
  }

  die(): void {
    this.#state = 'dead';
    this.#overdue = [];
  }

  #fire(run: () => void): void {
    if (this.#state === 'runs') run();
    else if (this.#state === 'frozen') this.#overdue.push(run);
  }
}
