// Measures uploads and downloads.
import type { Transfer } from './activity.ts';

export class TransferMeter {
  #untimedBytes = 0;
  #elapsedMs = 0;
  #lastMs: number | undefined;

  constructor(private readonly clock: { now(): number }) {}

  get elapsedMs(): number {
    return this.#elapsedMs;
  }

  /**
   * Starts the clock, and leaves out the time since the last reading. Without this call, the clock
   * starts at the first bytes, because an upload spends seconds on reading and hashing before them.
   */
  resume(): void {
    this.#lastMs = this.clock.now();
  }

  read(doneBytes: number, totalBytes: number): Transfer {
    if (this.#lastMs === undefined) this.#untimedBytes = doneBytes;
    else this.#elapsedMs += this.clock.now() - this.#lastMs;
    if (this.#lastMs !== undefined || doneBytes > 0) this.resume();
    const timedBytes = doneBytes - this.#untimedBytes;
    const bytesPerSecond = this.#elapsedMs > 0 ? (1_000 * timedBytes) / this.#elapsedMs : 0;
    return { doneBytes, totalBytes, bytesPerSecond };
  }
}
