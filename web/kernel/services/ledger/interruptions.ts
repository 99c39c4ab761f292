// Counts how often each item was interrupted by a returning donor, and how long it had run. Independent of the order of events.
import type { IdentityId } from '../../lib/ids.ts';
import { interruptionsMax } from '../../limits.ts';
import type { LongItem } from '../../protocol/contracts/ledger.ts';

interface Told {
  readonly times: Map<IdentityId, number>;
  ranMs: number;
}

/** How many long items are scanned for the job's reason. */
const lookedMax = 16;

export class Interruptions {
  readonly #items = new Map<number, Told>();
  /** Items that were interrupted often enough, in ascending order. */
  #long: number[] = [];

  add(identity: IdentityId, item: number, ranMs: number): void {
    let told = this.#items.get(item);
    if (told === undefined) this.#items.set(item, (told = { times: new Map(), ranMs: 0 }));
    const before = timesOf(told);
    told.times.set(identity, (told.times.get(identity) ?? 0) + 1);
    told.ranMs = Math.max(told.ranMs, ranMs);
    if (before < interruptionsMax && timesOf(told) >= interruptionsMax) this.#long = [...this.#long, item].toSorted((a, b) => a - b);
  }

  /** Items of [from, end) that were interrupted often enough, in ascending order, at most `max`. */
  longIn(from: number, end: number, max: number): LongItem[] {
    return this.#long
      .filter((item) => item >= from && item < end)
      .slice(0, max)
      .map((item) => this.#longItem(item));
  }

  /** The first long item that is still undecided. Only the first few are scanned. */
  first(open: (item: number) => boolean): LongItem | undefined {
    const item = this.#long.slice(0, lookedMax).find(open);
    return item === undefined ? undefined : this.#longItem(item);
  }

  #longItem(item: number): LongItem {
    const told = this.#items.get(item)!;
    return { item, times: timesOf(told), ranMs: told.ranMs };
  }
}

/** Each identity counts at most `interruptionsMax` times. */
const timesOf = ({ times }: Told) => [...times.values()].reduce((sum, count) => sum + Math.min(count, interruptionsMax), 0);

/** Addressed to the submitter, who alone can fix it. */
export function longWords({ item, times, ranMs }: LongItem): string {
  const seconds = Math.max(1, Math.round(ranMs / 1_000));
  return `Item ${item} takes longer than donors stay idle: it was interrupted ${times} times, after up to ${seconds} s. Split it into smaller items, or use task.checkpoint.`;
}
