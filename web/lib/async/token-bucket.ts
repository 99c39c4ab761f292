// Limits a rate, but allows bursts.
import { evictOldest } from '../collections/evict-oldest.ts';

export interface Rate {
  readonly burst: number;
  readonly perSecond: number;
}

export class TokenBucket {
  #tokens: number;
  #at: number;

  /** @param nowMs any monotonic clock */
  constructor(
    private readonly rate: Rate,
    private readonly nowMs: () => number,
  ) {
    this.#tokens = rate.burst;
    this.#at = nowMs();
  }

  /** Negative while in debt. */
  get tokens(): number {
    this.#fill();
    return this.#tokens;
  }

  /** Takes `count` tokens and returns true, or returns false and changes nothing. */
  take(count = 1): boolean {
    this.#fill();
    if (this.#tokens < count) return false;
    this.#tokens -= count;
    return true;
  }

  /**
   * Takes `count` tokens, going into debt if necessary. Returns the ms until they are available;
   * callers that wait that long proceed in FIFO order.
   */
  reserve(count = 1): number {
    this.#fill();
    this.#tokens -= count;
    return Math.max(0, (-this.#tokens * 1_000) / this.rate.perSecond);
  }

  #fill(): void {
    const now = this.nowMs();
    this.#tokens = Math.min(
      this.rate.burst,
      this.#tokens + ((now - this.#at) * this.rate.perSecond) / 1_000,
    );
    this.#at = now;
  }
}

/**
 * One bucket per key, such as an address. If there are too many, the oldest is evicted and starts
 * full again.
 */
export class TokenBuckets {
  readonly #perKey = new Map<string, TokenBucket>();

  constructor(
    private readonly rate: Rate,
    private readonly nowMs: () => number,
  ) {}

  take(key: string, count = 1): boolean {
    return this.#bucketOf(key).take(count);
  }

  /** See `TokenBucket.reserve`. */
  reserve(key: string, count: number): number {
    return this.#bucketOf(key).reserve(count);
  }

  #bucketOf(key: string): TokenBucket {
    let bucket = this.#perKey.get(key);
    if (bucket === undefined) {
      this.#perKey.set(key, (bucket = new TokenBucket(this.rate, this.nowMs)));
      evictOldest(this.#perKey, 10_000);
    }
    return bucket;
  }
}
