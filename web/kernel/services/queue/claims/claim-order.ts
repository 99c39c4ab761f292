// Chooses the record that a claimant requests next, and tallies its holders' replies. Pure.
import { backoffMs } from '../../../../lib/async/backoff.ts';
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { PeerId } from '../../../../lib/ids.ts';
import { rendezvousRank } from '../../../../lib/distributed/rendezvous-hashing.ts';
import type { QueuedRecord } from '../records/record-index.ts';
import { majorityOf } from '../records/holder-selection.ts';

/**
 * How far down the queue a claimant looks for a record on which it ranks high: two for each
 * claimant, or one if it is alone.
 */
export const claimWindow = (claimants: number) => (claimants <= 1 ? 1 : 2 * claimants);

/**
 * Staggers the claims on a newly free record: each rank waits one more slot, up to `claimSlotsMax`.
 * Otherwise all idle donors would request it together, and none would get a majority.
 */
export const claimSlotMs = 50;
export const claimSlotsMax = 6;

/** The highest rank that may request a record that has been free for `freeMs`. */
export const maxRankAfter = (freeMs: number) =>
  freeMs >= claimSlotsMax * claimSlotMs ? Infinity : Math.floor(freeMs / claimSlotMs);

/**
 * The first free record if this is the only claimant. Otherwise, among the first `claimWindow` free
 * ones, the record on which `self` ranks highest, which avoids contention. Queue order breaks ties.
 * `maxRankOf`: the highest rank that may request a record yet.
 */
export function chooseNextRecord(
  records: Iterable<QueuedRecord>,
  isFree: (entry: QueuedRecord) => boolean,
  self: PeerId,
  claimants: readonly PeerId[],
  maxRankOf: (entry: QueuedRecord) => number = () => Infinity,
): QueuedRecord | undefined {
  const window = claimWindow(claimants.length);
  let seen = 0;
  let best: QueuedRecord | undefined;
  let bestRank = Infinity;
  for (const entry of records) {
    if (!isFree(entry)) continue;
    const rank = window === 1 ? 0 : rendezvousRank(entry.id, self, claimants);
    if (rank < bestRank && rank <= maxRankOf(entry)) [best, bestRank] = [entry, rank];
    if (++seen >= window || bestRank === 0) break;
  }
  return best;
}

export type ClaimVerdict = 'owned' | 'refused' | 'unreadable' | 'open';

/** Owning a record takes a majority of its named holders, and a body decoded from their slices. */
export function claimVerdictOf(tally: {
  readonly holders: number;
  readonly k: number;
  readonly granted: number;
  /** Slices received, including forged ones. */
  readonly slices: number;
  /** Whether k of them decoded to the body. */
  readonly read: boolean;
  readonly pending: number;
}): ClaimVerdict {
  const needed = majorityOf(tally.holders);
  if (tally.granted >= needed && tally.read) return 'owned';
  if (tally.granted + tally.pending < needed) return 'refused';
  if (tally.read) return 'open';
  if (tally.slices + tally.pending < tally.k) return 'refused';
  return tally.pending === 0 ? 'unreadable' : 'open';
}

const deferFirstMs = 1_000;
const deferMsMax = 30_000;

/**
 * Backs off from senders whose records recently proved bogus: the holders are absent or lack them,
 * or the slices do not decode. Their records come last for a time that doubles, round-robin among
 * such senders, so that one member's fake records cannot use up all attempts of a claim. If all
 * records are from one member, nothing changes.
 */
export class SenderBackoff {
  readonly #of = new Map<
    string,
    { readonly times: number; readonly at: number; readonly until: number }
  >();

  failed(charged: string, now: number): void {
    const before = this.#of.get(charged);
    // Failures in one burst of attempts count once.
    const times =
      before === undefined ? 1 : now < before.at + deferFirstMs ? before.times : before.times + 1;
    this.#of.delete(charged);
    this.#of.set(charged, {
      times,
      at: now,
      until: now + backoffMs(times, deferFirstMs, deferMsMax),
    });
    evictOldest(this.#of, 256);
  }

  succeeded(charged: string): void {
    this.#of.delete(charged);
  }

  isDeferred(charged: string, now: number): boolean {
    const one = this.#of.get(charged);
    return one !== undefined && now < one.until;
  }

  /** The deferred senders, least recently failed first. */
  deferred(now: number): string[] {
    return [...this.#of].flatMap(([charged, { until }]) => (now < until ? [charged] : []));
  }
}
