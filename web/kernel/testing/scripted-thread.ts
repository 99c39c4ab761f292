// The thread of a scripted sandbox. Its clock stands still while it is paused, or suspended by a
// throttle.
import type { Clock } from '../../platform/ports.ts';
import { TabClock } from './tab-clock.ts';

/** Code goes on for this long after it is asked to pause. */
export const pauseDelayMs = 20;

export class ScriptedThread {
  readonly clock: TabClock;
  /** It loads its code, or runs a span. */
  hasWork = true;
  readonly #startedAt: number;
  #onSuspended: (() => void) | undefined;
  #isSuspended = false;
  #isPaused = false;

  /** Code that does not yield notices a throttle only before an item. */
  constructor(
    private readonly world: Clock,
    private readonly yields: boolean,
  ) {
    this.clock = new TabClock(world);
    this.#startedAt = world.now();
  }

  get isBusy(): boolean {
    return this.hasWork && !this.clock.frozen;
  }

  get ageMs(): number {
    return this.clock.now() - this.#startedAt;
  }

  throttle(onSuspended: (() => void) | undefined): void {
    [this.#onSuspended, this.#isSuspended] = [onSuspended, false];
    this.#updateClock();
    if (this.yields) this.world.after(pauseDelayMs, () => this.suspendIfThrottled());
  }

  suspendIfThrottled(): boolean {
    if (this.#onSuspended === undefined) return false;
    this.#isSuspended = true;
    this.#updateClock();
    this.#onSuspended();
    return true;
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    this.#updateClock();
  }

  #updateClock(): void {
    if (this.#isPaused || this.#isSuspended) this.clock.sleep();
    else this.clock.thaw();
  }
}
