// Counts how often each item was interrupted by a returning donor or a waiting job, and how long it had run.
// Independent of the order of events.
import type { IdentityId } from '../../../../lib/ids.ts';
import { interruptionsMax } from '../../../../protocol/limits.ts';
import type { LongItem } from '../../../../protocol/contracts/ledger.ts';

interface ItemInterruptions {
  readonly times: Map<IdentityId, number>;
  ranMs: number;
}

/** How many long items are scanned for the job's activity. */
const scannedMax = 16;

export class Interruptions {
  readonly #items = new Map<number, ItemInterruptions>();
  readonly #preempted = new Set<number>();
  /** Items that were interrupted often enough, in ascending order. */
  #long: number[] = [];

  add(identity: IdentityId, item: number, ranMs: number, wasPreempted = false): void {
    if (wasPreempted) this.#preempted.add(item);
    let entry = this.#items.get(item);
    if (entry === undefined) this.#items.set(item, (entry = { times: new Map(), ranMs: 0 }));
    const before = timesOf(entry);
    entry.times.set(identity, (entry.times.get(identity) ?? 0) + 1);
    entry.ranMs = Math.max(entry.ranMs, ranMs);
    if (before < interruptionsMax && timesOf(entry) >= interruptionsMax)
      this.#long = [...this.#long, item].toSorted((a, b) => a - b);
  }

  /** Items of [from, end) that were interrupted often enough, in ascending order, at most `max`. */
  longIn(from: number, end: number, max: number): LongItem[] {
    return this.#long
      .filter((item) => item >= from && item < end)
      .slice(0, max)
      .map((item) => this.#longItem(item));
  }

  /** Items of [from, end) that have yielded to another job, in no order. */
  preemptedIn(from: number, end: number): number[] {
    return [...this.#preempted].filter((item) => item >= from && item < end);
  }

  /** The first long item that is still undecided. Only the first few are scanned. */
  first(isUndecided: (item: number) => boolean): LongItem | undefined {
    const item = this.#long.slice(0, scannedMax).find(isUndecided);
    return item === undefined ? undefined : this.#longItem(item);
  }

  #longItem(item: number): LongItem {
    const entry = this.#items.get(item)!;
    return { item, times: timesOf(entry), ranMs: entry.ranMs };
  }
}

/** Each identity counts at most `interruptionsMax` times. */
const timesOf = ({ times }: ItemInterruptions) =>
  [...times.values()].reduce((sum, count) => sum + Math.min(count, interruptionsMax), 0);
