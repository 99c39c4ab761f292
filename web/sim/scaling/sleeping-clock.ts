// The clock of a machine that can be suspended. Its timers and monotonic time then stand still.
import type { Cancel, Clock } from '../../kernel/platform.ts';

export class SleepingClock implements Clock {
  #sleptMs = 0;
  #asleepSince: number | undefined;
  readonly #parked: (() => void)[] = [];

  constructor(private readonly clock: Clock) {}

  get isAsleep(): boolean {
    return this.#asleepSince !== undefined;
  }

  now(): number {
    return (this.#asleepSince ?? this.clock.now()) - this.#sleptMs;
  }

  wall(): number {
    return this.clock.wall();
  }

  after(ms: number, run: () => void): Cancel {
    const [due, sleptBefore] = [this.now() + ms, this.#sleptMs];
    let cancel: Cancel | undefined;
    const fire = (sleptMs: number): void => {
      if (cancel === undefined) return;
      if (this.isAsleep) this.#parked.push(() => fire(sleptMs));
      else if (sleptMs === this.#sleptMs) run();
      else arm(Math.max(0, due - this.now()), this.#sleptMs);
    };
    const arm = (inMs: number, sleptMs: number) =>
      void (cancel = this.clock.after(inMs, () => fire(sleptMs)));
    arm(ms, sleptBefore);
    return () => {
      cancel?.();
      cancel = undefined;
    };
  }

  /** Runs `run` now, or on waking. */
  whenAwake(run: () => void): void {
    if (this.isAsleep) this.#parked.push(run);
    else run();
  }

  sleep(): void {
    this.#asleepSince ??= this.clock.now();
  }

  wake(): void {
    this.#sleptMs = this.clock.now() - this.now();
    this.#asleepSince = undefined;
    for (const run of this.#parked.splice(0)) run();
  }
}
