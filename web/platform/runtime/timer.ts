import type { Cancel, Clock } from '../ports.ts';

/** A restartable timer with at most one pending call of `run`. A delay of Infinity means never. */
export class Timer {
  #cancel: Cancel | undefined;
  #dueAt = Infinity;

  constructor(
    private readonly clock: Clock,
    private readonly run: () => void,
  ) {}

  /** Does nothing if a call is pending. */
  start(ms: number): void {
    if (this.#cancel === undefined) this.restart(ms);
  }

  /** Brings a pending call forward, but never postpones it. */
  startWithin(ms: number): void {
    if (this.clock.now() + ms < this.#dueAt) this.restart(ms);
  }

  /** Replaces a pending call. */
  restart(ms: number): void {
    this.cancel();
    if (ms === Infinity) return;
    this.#dueAt = this.clock.now() + ms;
    this.#cancel = this.clock.after(Math.max(0, ms), () => {
      this.cancel();
      this.run();
    });
  }

  cancel(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#dueAt = Infinity;
  }
}
