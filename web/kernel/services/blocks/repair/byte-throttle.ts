// Limits a byte rate, with bursts. Waiting callers are served in order.
import type { Clock } from '../../../platform.ts';

/** The time over which the rate is measured. */
const rateOverMs = 5_000;

export class ByteThrottle {
  /** When the next bytes could go if there were no bursts. */
  #freeAt = -Infinity;
  readonly #sleepers = new Set<() => void>();
  readonly #passed: { readonly at: number; readonly bytes: number }[] = [];

  constructor(
    private readonly clock: Clock,
    private readonly bytesPerSecond: number,
    private readonly burstBytes: number,
  ) {}

  /** Waits until `bytes` may be sent. `stop` ends all waits immediately. */
  async pass(bytes: number): Promise<void> {
    const now = this.clock.now();
    const burstMs = (this.burstBytes / this.bytesPerSecond) * 1_000;
    this.#freeAt = Math.max(this.#freeAt, now - burstMs) + (bytes / this.bytesPerSecond) * 1_000;
    await this.#sleep(this.#freeAt - now);
    this.#passed.push({ at: this.clock.now(), bytes });
    this.#pruneHistory();
  }

  /** Bytes per second, over the last seconds. */
  rate(): number {
    this.#pruneHistory();
    return this.#passed.reduce((sum, { bytes }) => sum + bytes, 0) / (rateOverMs / 1_000);
  }

  stop(): void {
    for (const wake of this.#sleepers) wake();
    this.#freeAt = -Infinity;
  }

  #pruneHistory(): void {
    const from = this.clock.now() - rateOverMs;
    const first = this.#passed.findIndex(({ at }) => at > from);
    this.#passed.splice(0, first < 0 ? this.#passed.length : first);
  }

  #sleep(ms: number): Promise<void> {
    if (ms <= 0) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = () => {
        cancel();
        this.#sleepers.delete(wake);
        resolve();
      };
      const cancel = this.clock.after(ms, wake);
      this.#sleepers.add(wake);
    });
  }
}
