// Estimates the tab's download bandwidth as the recent peak of bytes received in one second, over all links.
import type { Clock } from '../platform.ts';

const secondMs = 1_000;
/** The half-life of the peak. */
const halvedEveryMs = 60_000;

export class InboundRate {
  #since = -Infinity;
  #bytes = 0;
  #best = 0;
  #lastAt = -Infinity;

  constructor(private readonly clock: Clock) {}

  add(bytes: number): void {
    this.#turn();
    this.#bytes += bytes;
    this.#lastAt = this.clock.now();
  }

  /** Time since data last arrived on any link; null if none has. */
  quietMs(): number | null {
    return this.#lastAt === -Infinity ? null : this.clock.now() - this.#lastAt;
  }

  /** In bytes per second. */
  best(): number {
    this.#turn();
    return Math.max(this.#best, this.#bytes);
  }

  /** Starts a new second if the last one is over. */
  #turn(): void {
    const now = this.clock.now();
    const tookMs = now - this.#since;
    if (tookMs < secondMs) return;
    this.#best = Math.max(this.#bytes, this.#best * 0.5 ** (tookMs / halvedEveryMs));
    this.#bytes = 0;
    this.#since = now;
  }
}
