// Chromium may run all sandbox frames of a site in one process. A Worker that never yields stops within
// milliseconds if that process ends, but computes on for 2 s if another frame keeps it alive. Paused
// frames must not be the ones that do while the machine's user waits.
import type { Clock } from '../../platform/ports.ts';

export interface Tenant {
  /** It has been asked to pause, or to stop for good. */
  isSuspended(): boolean;
  /** It holds work that a pause can preserve. */
  isWorthKeeping(): boolean;
  /** The grace has ended. */
  hasten(): void;
  /** Removes its frame at once, and calls `leave`. */
  evict(): void;
}

export class SharedProcess {
  /** A frame without a job has no tenant. */
  readonly #frames = new Map<object, Tenant | undefined>();
  #runawayUntil = Number.NEGATIVE_INFINITY;
  #hasGrace = false;

  /** `runawayMs`: for how long this browser lets a killed Worker go on. */
  constructor(
    private readonly clock: Clock,
    private readonly runawayMs: number,
  ) {}

  get hasGrace(): boolean {
    return this.#hasGrace;
  }

  allowGrace(on: boolean): void {
    const ends = this.#hasGrace && !on;
    this.#hasGrace = on;
    if (!ends) return;
    for (const tenant of this.#frames.values()) tenant?.hasten();
    this.review();
  }

  get size(): number {
    return this.#frames.size;
  }

  enter(frame: object, tenant?: Tenant): void {
    this.#frames.set(frame, tenant);
  }

  /** `mayBeRunning`: its Worker has not verifiably stopped. */
  leave(frame: object, mayBeRunning: boolean): void {
    this.#frames.delete(frame);
    if (mayBeRunning) this.#runawayUntil = this.clock.now() + this.runawayMs;
    if (this.size === 0) this.#runawayUntil = Number.NEGATIVE_INFINITY;
    this.review();
  }

  isWorthKeeping(): boolean {
    return [...this.#frames.values()].some((tenant) => tenant?.isWorthKeeping());
  }

  /** Ends the process if it has to. Call it when a tenant has been suspended. */
  review(): void {
    const tenants = [...this.#frames.values()];
    if (!tenants.every((tenant) => tenant?.isSuspended())) return;
    const mustEndRunaway = !this.#hasGrace && this.clock.now() < this.#runawayUntil;
    // Each one that leaves causes the next review.
    if (mustEndRunaway || !this.isWorthKeeping()) tenants[0]?.evict();
  }
}
