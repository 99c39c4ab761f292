// How much the relay may forward in one day (UTC). The last tenth is reserved for addresses that
// have used little, so that one large job cannot disconnect everybody else.
import { evictOldest } from '../../web/kernel/lib/collections/evict-oldest.ts';

const dayMs = 86_400_000;
const reservedShare = 0.1;
const smallShare = 0.01;
const addressesMax = 100_000;

export class DailyQuota {
  readonly #usedBy = new Map<string, number>();
  #usedBytes = 0;
  #day = 0;

  constructor(
    private readonly bytesMax: number,
    private readonly wallMs: () => number,
  ) {}

  get leftBytes(): number {
    const day = Math.floor(this.wallMs() / dayMs);
    if (day !== this.#day) {
      this.#day = day;
      this.#usedBytes = 0;
      this.#usedBy.clear();
    }
    return this.bytesMax - this.#usedBytes;
  }

  /** Counts the bytes and returns true, or returns false and changes nothing. */
  take(address: string, bytes: number): boolean {
    const left = this.leftBytes - bytes;
    const used = (this.#usedBy.get(address) ?? 0) + bytes;
    if (left < (used > smallShare * this.bytesMax ? reservedShare * this.bytesMax : 0))
      return false;
    this.#usedBytes += bytes;
    this.#usedBy.set(address, used);
    evictOldest(this.#usedBy, addressesMax);
    return true;
  }
}
