// Estimates the tab's download bandwidth as the recent peak of bytes received in one second, over
// all links.
import type { Clock } from '../../platform/ports.ts';

const secondMs = 1_000;
/** The half-life of the peak. */
const halfLifeMs = 60_000;

export class InboundRate {
  #since = -Infinity;
  #bytes = 0;
  #peak = 0;
  #lastAt = -Infinity;

  constructor(private readonly clock: Clock) {}

  add(bytes: number): void {
    this.#rollWindow();
    this.#bytes += bytes;
    this.#lastAt = this.clock.now();
  }

  /** Time since data last arrived on any link; null if none has. */
  quietMs(): number | null {
    return this.#lastAt === -Infinity ? null : this.clock.now() - this.#lastAt;
  }

  /** In bytes per second. */
  peak(): number {
    this.#rollWindow();
    return Math.max(this.#peak, this.#bytes);
  }

  /** Starts a new second if the last one is over. */
  #rollWindow(): void {
    const now = this.clock.now();
    const tookMs = now - this.#since;
    if (tookMs < secondMs) return;
    this.#peak = Math.max(this.#bytes, this.#peak * 0.5 ** (tookMs / halfLifeMs));
    this.#bytes = 0;
    this.#since = now;
  }
}
