// Limits a byte rate, with bursts. Waiting callers are served in order.
import type { Scope } from './scope.ts';

/** The time over which the rate is measured. */
const rateOverMs = 5_000;

export class ByteThrottle {
  /** When the next bytes could go if there were no bursts. */
  #freeAt = -Infinity;
  readonly #passed: { readonly at: number; readonly bytes: number }[] = [];

  constructor(
    private readonly scope: Scope,
    private readonly bytesPerSecond: number,
    private readonly burstBytes: number,
  ) {}

  /** Waits until `bytes` may be sent. Closing the scope ends all waits immediately. */
  async pass(bytes: number): Promise<void> {
    const now = this.scope.now();
    const burstMs = (this.burstBytes / this.bytesPerSecond) * 1_000;
    this.#freeAt = Math.max(this.#freeAt, now - burstMs) + (bytes / this.bytesPerSecond) * 1_000;
    if (this.#freeAt > now) await this.scope.sleep(this.#freeAt - now);
    this.#passed.push({ at: this.scope.now(), bytes });
    this.#pruneHistory();
  }

  /** Bytes per second, over the last seconds. */
  rate(): number {
    this.#pruneHistory();
    return this.#passed.reduce((sum, { bytes }) => sum + bytes, 0) / (rateOverMs / 1_000);
  }

  #pruneHistory(): void {
    const from = this.scope.now() - rateOverMs;
    const first = this.#passed.findIndex(({ at }) => at > from);
    this.#passed.splice(0, first < 0 ? this.#passed.length : first);
  }
}
