// Exponential backoff for parts that could not be claimed (rules 3, 4 and 7). Pure. Every granted
// lease costs a holder a disk write, so both kinds of failure back off:
//
//   contended      another peer has the missing leases, and will announce its claim and release
//   out of reach   too few holders can grant a lease: this tab is partitioned, or they have left,
//                  lost their records or cannot write. Retried as soon as a holder returns
import { backoffMs } from '../../../../lib/async/backoff.ts';
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { RecordId } from '../../../../lib/ids.ts';
import { holdersLostMs } from '../../../../protocol/limits.ts';

export type ClaimFailureKind = 'contended' | 'out-of-reach';

const firstMs: Record<ClaimFailureKind, number> = { contended: 400, 'out-of-reach': 1_000 };
const claimBackoffMsMax: Record<ClaimFailureKind, number> = {
  contended: 3_200,
  'out-of-reach': 30_000,
};
/**
 * How long an append may be in flight to its holders. A holder that lacks the part by then will
 * never get it.
 */
export const vanishedMs = 1_000;
/**
 * How long a report that a part is gone stays valid unless repeated: a peer may have owned the part
 * meanwhile.
 */
export const goneReportTtlMs = 5_000;

interface BackoffState {
  readonly how: ClaimFailureKind;
  readonly since: number;
  readonly last: number;
  readonly until: number;
  readonly times: number;
  /** Since when so many holders have lacked the record that the others are no majority. */
  readonly goneSince: number | undefined;
  /** When they last reported that. */
  readonly goneAt: number;
}

export class ClaimBackoff {
  readonly #states = new Map<RecordId, BackoffState>();

  /**
   * Records a failed claim. `gone`: whether the holders that still have the record are too few for
   * a majority; undefined if too few have replied to know. `fraction` in [0, 1) is the jitter. The
   * first contended retry uses the full interval, so that one claimant wins soon.
   */
  failed(
    id: RecordId,
    how: ClaimFailureKind,
    gone: boolean | undefined,
    now: number,
    fraction: number,
  ): void {
    const existing = this.#states.get(id);
    const before = existing?.how === how ? existing : undefined;
    const times = (before?.times ?? 0) + 1;
    const maxMs = backoffMs(times, firstMs[how], claimBackoffMsMax[how]);
    const minMs = times === 1 && how === 'contended' ? 0 : maxMs / 2;
    const reportedGoneSince =
      existing !== undefined && now - existing.goneAt <= goneReportTtlMs
        ? existing.goneSince
        : undefined;
    this.#states.delete(id);
    this.#states.set(id, {
      how,
      since: before?.since ?? now,
      last: now,
      until: now + minMs + (maxMs - minMs) * fraction,
      times,
      goneSince:
        gone === false ? undefined : gone === true ? (reportedGoneSince ?? now) : reportedGoneSince,
      goneAt: gone === true ? now : (existing?.goneAt ?? -Infinity),
    });
    evictOldest(this.#states, 4_096);
  }

  isBackingOff(id: RecordId, now: number): boolean {
    const state = this.#states.get(id);
    return state !== undefined && now < state.until;
  }

  /** The number of consecutive failures of the same kind. */
  failureCount(id: RecordId): number {
    return this.#states.get(id)?.times ?? 0;
  }

  /** Call when the part was claimed, released or removed. */
  reset(id: RecordId): void {
    this.#states.delete(id);
  }

  /** Whether this tab's own attempts have reached no majority for `holdersLostMs`. */
  isLost(id: RecordId, now: number): boolean {
    const state = this.#states.get(id);
    if (state === undefined || state.how !== 'out-of-reach') return false;
    return (
      state.last - state.since >= holdersLostMs &&
      now - state.last <= 2 * claimBackoffMsMax['out-of-reach']
    );
  }

  hasVanished(id: RecordId, now: number): boolean {
    const since = this.#states.get(id)?.goneSince;
    return since !== undefined && now - since >= vanishedMs;
  }

  /** Ends the backoff of parts that were out of reach without the returning holders. */
  onHoldersBack(now: number, concerns: (id: RecordId) => boolean): void {
    for (const [id, state] of this.#states)
      if (state.how === 'out-of-reach' && concerns(id))
        this.#states.set(id, { ...state, since: now, last: now, until: now, times: 0 });
  }
}
