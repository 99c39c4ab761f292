// Serves the time by the server's clock and by the median of other clients' clocks (one sample per
// address), so that a tab need not trust the server's clock alone.
import { evictOldest } from '../../web/lib/collections/evict-oldest.ts';

export interface ClockResponse {
  /** By this server's clock, in ms since 1970. */
  readonly server: number;
  /** By the median clock of the other clients; null if there are none. */
  readonly others: number | null;
}

export class ClockSamples {
  /** How far each address was ahead of this server at its last request. */
  readonly #aheadMs = new Map<string, number>();

  constructor(private readonly now: () => number) {}

  /** `clientTime` is the time by the client's clock; NaN if it sent none. */
  exchange(address: string, clientTime: number): ClockResponse {
    const server = this.now();
    this.#aheadMs.delete(address);
    const others = [...this.#aheadMs.values()].toSorted((a, b) => a - b);
    if (Number.isFinite(clientTime)) this.#aheadMs.set(address, clientTime - server);
    evictOldest(this.#aheadMs, 100);
    return { server, others: others.length === 0 ? null : server + others[others.length >> 1]! };
  }
}
