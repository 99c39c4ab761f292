// Hysteresis for re-coding: decides when the number of identities has been stable for long enough
// to change k. Pure.
import { kFor } from '../coding/redundancy-policy.ts';

const ks = [2, 3, 4] as const;

export class RecodeHysteresis {
  /** For each k, since when there have been enough identities without a break. */
  readonly #since = new Map<number, number>();
  #identities = 0;
  #roseAt = -Infinity;

  constructor(
    private readonly upAfterMs: number,
    private readonly settledAfterMs: number,
  ) {}

  /** Sets how many identities currently store data. */
  update(identities: number, now: number): void {
    for (const k of ks) {
      if (kFor(identities) < k) this.#since.delete(k);
      else if (!this.#since.has(k)) this.#since.set(k, now);
    }
    if (identities > this.#identities) this.#roseAt = now;
    if (identities < this.#identities) this.#roseAt = -Infinity;
    this.#identities = identities;
  }

  /** The highest k for which there have been enough identities for long enough. */
  upK(now: number): number {
    return Math.max(
      1,
      ...ks.filter((k) => now - (this.#since.get(k) ?? Infinity) >= this.upAfterMs),
    );
  }

  /** When `upK` may change next; Infinity if time alone will not change it. */
  changesAt(now: number): number {
    return Math.min(
      Infinity,
      ...[...this.#since.values()].map((since) => since + this.upAfterMs).filter((at) => at > now),
    );
  }

  /**
   * When a growing group counts as settled. Until then, holders of missing slices may still be
   * returning.
   */
  settledAt(): number {
    return this.#roseAt + this.settledAfterMs;
  }
}
