// Measures items per second over a sliding window.
const finestBucketMs = 500;
/** Shards are delivered up to a minute apart. */
const burstyBucketMs = 9_000;
const buckets = 10;

export class ItemRateMeter {
  readonly #counts = Array.from({ length: buckets }, () => 0);
  /** The number of the bucket written last. */
  #last = 0;
  #bucketMs = finestBucketMs;
  #firstMs: number | undefined;

  add(nowMs: number, count: number, isBursty = false): void {
    if (isBursty && this.#bucketMs !== burstyBucketMs) this.#widen(nowMs);
    this.#firstMs ??= nowMs;
    this.#advance(nowMs);
    this.#counts[this.#last % buckets]! += count;
  }

  perSecond(nowMs: number): number {
    if (this.#firstMs === undefined) return 0;
    this.#advance(nowMs);
    const total = this.#counts.reduce((sum, count) => sum + count, 0);
    // At the start, only the time that has passed counts; but with less than a second the figure
    // would be meaningless.
    const overMs = Math.min(this.#bucketMs * buckets, Math.max(1_000, nowMs - this.#firstMs));
    return (total * 1_000) / overMs;
  }

  /** The first burst is the work of about one bucket. */
  #widen(nowMs: number): void {
    this.#bucketMs = burstyBucketMs;
    this.#counts.fill(0);
    this.#last = 0;
    this.#firstMs = nowMs - burstyBucketMs;
  }

  #advance(nowMs: number): void {
    const bucket = Math.floor(nowMs / this.#bucketMs);
    if (bucket - this.#last >= buckets) this.#counts.fill(0);
    else for (let at = this.#last + 1; at <= bucket; at++) this.#counts[at % buckets] = 0;
    this.#last = Math.max(this.#last, bucket);
  }
}
