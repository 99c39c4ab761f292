// Limits how much the visitors of a public site can make it download and send.
import { TokenBucket, TokenBuckets, type Rate } from '../../web/lib/async/token-bucket.ts';
import type { ServerLimits } from '../limits.ts';

const addressShare = 0.1;

const perDay = (bytes: number): Rate => ({ burst: bytes, perSecond: bytes / 86_400 });

export class RegistryQuota {
  readonly #requests: TokenBuckets;
  readonly #bytes: TokenBuckets;
  readonly #bytesOfAll: TokenBucket;

  constructor(limits: ServerLimits, nowMs: () => number) {
    this.#requests = new TokenBuckets(limits.registryRequestRate, nowMs);
    this.#bytes = new TokenBuckets(perDay(limits.registryBytesPerDayMax * addressShare), nowMs);
    this.#bytesOfAll = new TokenBucket(perDay(limits.registryBytesPerDayMax), nowMs);
  }

  /** Counts a request. */
  admits(address: string): boolean {
    return this.#requests.take(address) && this.hasBytesFor(address);
  }

  hasBytesFor(address: string): boolean {
    return this.#bytes.take(address, 0) && this.#bytesOfAll.take(0);
  }

  /** A size is known only afterwards, so a quota can go into debt. */
  charge(address: string, bytes: number): void {
    this.#bytes.reserve(address, bytes);
    this.#bytesOfAll.reserve(bytes);
  }
}
