// How long one job's items take, from the times in its results. A donor states those times itself,
// so they may only order donors, and never exclude one.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { PeerId } from '../../../../lib/ids.ts';
import { groupPeersMax, itemMsMax } from '../../../../protocol/limits.ts';

/** A part that was run: how many items it had, and how long they took together in the sandbox. */
export interface PartTiming {
  readonly items: number;
  readonly tookMs: number;
}

/**
 * How many parts an estimate is based on. Only the latest count, because machines slow down, and
 * items change along the input.
 */
export const timingsMax = 16;
/** Differences between shorter times are mostly noise, and shedding balances such items. */
const resolutionMs = 50;
/** A donor that takes this many times as long as others is slow. */
export const slowFactor = 3;

export const totalOf = (parts: readonly PartTiming[]): PartTiming => ({
  items: parts.reduce((sum, { items }) => sum + items, 0),
  tookMs: parts.reduce((sum, { tookMs }) => sum + tookMs, 0),
});

/** 0 without any part. */
export function meanItemMs(parts: readonly PartTiming[]): number {
  const { items, tookMs } = totalOf(parts);
  return tookMs / Math.max(1, items);
}

interface DonorTimes {
  readonly parts: number;
  readonly itemMs: number;
  readonly longestPartMs: number;
}

export class ItemTimes {
  /** The group's latest parts, latest last. */
  recent: readonly PartTiming[] = [];
  /** How many parts the group has finished since this tab joined it. */
  parts = 0;
  /** By what factor an item has exceeded its donor's average, at most. */
  spread = 1;
  readonly #averages = new Map<PeerId, DonorTimes>();
  /** The members that have let a part become late, and have delivered none since. */
  readonly #defaulters = new Set<PeerId>();

  /** The average is geometric, so that one long item does not make its donor look slow. */
  onResult(donor: PeerId, { items, tookMs }: PartTiming): void {
    this.recent = [...this.recent, { items, tookMs }].slice(-timingsMax);
    this.parts++;
    const latestMs = Math.min(itemMsMax, Math.max(resolutionMs, tookMs / items));
    const before = this.#averages.get(donor) ?? { parts: 0, itemMs: latestMs, longestPartMs: 0 };
    this.spread = Math.max(this.spread, latestMs / before.itemMs);
    const parts = Math.min(before.parts + 1, timingsMax);
    const itemMs = before.itemMs * (latestMs / before.itemMs) ** (1 / parts);
    this.#averages.delete(donor);
    const longestPartMs = Math.max(before.longestPartMs, tookMs);
    this.#averages.set(donor, { parts, itemMs, longestPartMs });
    evictOldest(this.#averages, 2 * groupPeersMax);
    this.#defaulters.delete(donor);
  }

  onLate(donor: PeerId): void {
    this.#defaulters.add(donor);
  }

  measuredMs(donor: PeerId): number | undefined {
    return this.#averages.get(donor)?.itemMs;
  }

  longestPartMs(donor: PeerId): number | undefined {
    return this.#averages.get(donor)?.longestPartMs;
  }

  /** Whether an item time is near that of the latest parts, most of which are from quick donors. */
  isUsual(itemMs: number): boolean {
    const times = this.recent.map((part) => meanItemMs([part])).toSorted((a, b) => a - b);
    return itemMs <= slowFactor * Math.max(resolutionMs, times[(times.length - 1) >> 1] ?? 0);
  }

  /** The longest possible time for a defaulter, and the median for a donor without a result. */
  of(donor: PeerId): number {
    if (this.#defaulters.has(donor)) return itemMsMax;
    return this.measuredMs(donor) ?? this.medianMs;
  }

  get medianMs(): number {
    const times = [...this.#averages.values()].map(({ itemMs }) => itemMs);
    return times.toSorted((a, b) => a - b)[times.length >> 1] ?? resolutionMs;
  }
}
