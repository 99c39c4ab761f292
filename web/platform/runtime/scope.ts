// The lifetime of a service: its timers, sleeps and cleanups, which all end when the scope closes.
import type { Cancel, Clock } from '../ports.ts';

type Cleanup = () => Promise<void> | void;

export class Scope implements Clock {
  readonly #timers = new Set<Cancel>();
  readonly #sleepers = new Set<(hasElapsed: boolean) => void>();
  readonly #cleanups = new Set<Cleanup>();
  #isClosed = false;

  constructor(private readonly clock: Clock) {}

  get isClosed(): boolean {
    return this.#isClosed;
  }

  now(): number {
    return this.clock.now();
  }

  wall(): number {
    return this.clock.wall();
  }

  /** `run` is never called once the scope has closed. */
  after(ms: number, run: () => void): Cancel {
    if (this.#isClosed) return () => undefined;
    const cancel = this.clock.after(ms, () => {
      this.#timers.delete(cancel);
      run();
    });
    this.#timers.add(cancel);
    return () => {
      this.#timers.delete(cancel);
      cancel();
    };
  }

  /**
   * Calls `run` after each interval until the scope closes, without waiting for the work that it
   * starts. A function gives each interval anew, for jitter.
   */
  every(ms: number | (() => number), run: () => void): void {
    this.after(typeof ms === 'number' ? ms : ms(), () => {
      this.every(ms, run);
      run();
    });
  }

  /**
   * Resolves to true after `ms`, or to false as soon as the scope is closed, so that no caller is
   * left waiting. A loop must end on false, or it would spin.
   */
  sleep(ms: number): Promise<boolean> {
    if (this.#isClosed) return Promise.resolve(false);
    return new Promise((resolve) => {
      this.#sleepers.add(resolve);
      this.after(ms, () => {
        this.#sleepers.delete(resolve);
        resolve(true);
      });
    });
  }

  /** Runs `cleanup` when the scope closes, or immediately if it has. */
  defer(cleanup: Cleanup): void {
    if (this.#isClosed) void cleanup();
    else this.#cleanups.add(cleanup);
  }

  /** Defers `cancel`. The result calls it earlier, and the scope then lets go of it. */
  adopt(cancel: Cancel): Cancel {
    this.defer(cancel);
    return () => {
      if (this.#cleanups.delete(cancel)) cancel();
    };
  }

  /**
   * Cancels the timers, ends the sleeps and calls the cleanups in reverse order, all before it
   * returns. Resolves when the cleanups have finished; one that fails does not hinder the others.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const cancel of this.#timers) cancel();
    this.#timers.clear();
    for (const wake of this.#sleepers) wake(false);
    this.#sleepers.clear();
    const cleanups = [...this.#cleanups].toReversed();
    this.#cleanups.clear();
    await Promise.all(cleanups.map(async (cleanup) => cleanup()));
  }
}
