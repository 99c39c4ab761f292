// Backs off from peers whose links fail right after they open. Such dials succeed, so without this
// every caller redials at once, and Chromium's 500 connections for a page are used up in seconds.
import { backoffMs } from '../../lib/async/backoff.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { PeerId } from '../../lib/ids.ts';
import { linksMax, redialAfterMs } from '../../protocol/limits.ts';
import type { Clock } from '../../platform/ports.ts';

/** A link that lasts this long is stable, and resets the backoff. */
const stableAfterMs = 5_000;
const backoffMsMax = 8_000;

export class FlapDamping {
  readonly #flaps = new Map<PeerId, { readonly count: number; readonly retryAt: number }>();

  constructor(private readonly clock: Clock) {}

  /** The last link to `peer` has closed; `failed` unless one side chose to close it. */
  onClosed(peer: PeerId, openedAt: number, failed: boolean): void {
    const now = this.clock.now();
    const previous = this.#flaps.get(peer)?.count ?? 0;
    this.#flaps.delete(peer);
    if (!failed || now - openedAt >= stableAfterMs) return;
    // The first failure may be an accident, so it is retried at once.
    const waitMs = previous === 0 ? 0 : backoffMs(previous, redialAfterMs, backoffMsMax);
    this.#flaps.set(peer, { count: previous + 1, retryAt: now + waitMs });
    evictOldest(this.#flaps, linksMax);
  }

  suppresses(peer: PeerId): boolean {
    return this.clock.now() < (this.#flaps.get(peer)?.retryAt ?? -Infinity);
  }
}
