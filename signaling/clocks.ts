// Serves the time by the server's clock and by the median of other clients' clocks (one sample per address), so that a tab need not trust the server's clock alone.
import { forgetOldest } from '../web/kernel/lib/forget-oldest.ts';

export interface TimeTold {
  /** By this server's clock, in ms since 1970. */
  readonly server: number;
  /** By the median clock of the other clients; null if there are none. */
  readonly others: number | null;
}

export class Clocks {
  /** How far each address was ahead of this server at its last request. */
  readonly #aheadMs = new Map<string, number>();

  constructor(private readonly now: () => number) {}

  /** `clientTime` is the time by the client's clock; NaN if it sent none. */
  ask(address: string, here: number): TimeTold {
    const server = this.now();
    this.#aheadMs.delete(address);
    const others = [...this.#aheadMs.values()].toSorted((a, b) => a - b);
    if (Number.isFinite(here)) this.#aheadMs.set(address, here - server);
    forgetOldest(this.#aheadMs, 100);
    return { server, others: others.length === 0 ? null : server + others[others.length >> 1]! };
  }
}
