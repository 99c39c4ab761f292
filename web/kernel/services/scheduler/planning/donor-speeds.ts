// Estimates how long each member takes per item of one job, from the times in its results. A donor
// states those times itself, so they may only order donors, and never exclude one.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { PeerId } from '../../../lib/ids.ts';
import { groupPeersMax } from '../../../limits.ts';
import type { PartTiming } from './part-sizing.ts';

/** The span of the moving average. Machines slow down, and items change along the input. */
const partsAveraged = 5;
/** Shorter times are mostly noise, and work shedding balances such items. */
const itemMsMin = 50;

export class DonorSpeeds {
  readonly #averages = new Map<PeerId, { readonly parts: number; readonly itemMs: number }>();
  /** The members that have let a part become overdue, and have delivered none since. */
  readonly #defaulters = new Set<PeerId>();

  /** The average is geometric, so that one long item does not make its donor look slow. */
  onResult(donor: PeerId, { items, tookMs }: PartTiming): void {
    const latestMs = Math.max(itemMsMin, tookMs / items);
    const before = this.#averages.get(donor) ?? { parts: 0, itemMs: latestMs };
    const parts = Math.min(before.parts + 1, partsAveraged);
    const itemMs = before.itemMs * (latestMs / before.itemMs) ** (1 / parts);
    this.#averages.delete(donor);
    this.#averages.set(donor, { parts, itemMs });
    evictOldest(this.#averages, 2 * groupPeersMax);
    this.#defaulters.delete(donor);
  }

  onOverdue(donor: PeerId): void {
    this.#defaulters.add(donor);
  }

  isMeasured(donor: PeerId): boolean {
    return this.#averages.has(donor);
  }

  /** Infinity for a defaulter, and the median for a donor without a result. */
  itemMsOf(donor: PeerId): number {
    if (this.#defaulters.has(donor)) return Infinity;
    return this.#averages.get(donor)?.itemMs ?? this.medianItemMs;
  }

  get medianItemMs(): number {
    const times = [...this.#averages.values()].map(({ itemMs }) => itemMs);
    return times.toSorted((a, b) => a - b)[times.length >> 1] ?? itemMsMin;
  }
}
