// Exponential backoff for parts that could not be claimed (rules 3, 4 and 7). Pure. Every granted lease costs a holder a disk write, so both kinds of failure back off:
//
//   contended      another peer has the missing leases, and will announce its claim and release
//   out of reach   too few holders can grant a lease: this tab is partitioned, or they have left,
//                  lost their records or cannot write. Retried as soon as a holder returns
import { backOffMs } from '../../lib/back-off.ts';
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { RecordId } from '../../lib/ids.ts';
import { holdersLostMs } from '../../limits.ts';

export type InVain = 'contended' | 'out-of-reach';

const firstMs: Record<InVain, number> = { contended: 400, 'out-of-reach': 1_000 };
export const inVainMsMax: Record<InVain, number> = { contended: 3_200, 'out-of-reach': 30_000 };
/** How long an append may be in flight to its holders. A holder that lacks the part by then will never get it. */
export const vanishedMs = 1_000;
/** How long a report that a part is gone stays valid unless repeated: a peer may have owned the part meanwhile. */
export const goneSaidMs = 5_000;

interface Failing {
  readonly how: InVain;
  readonly since: number;
  readonly last: number;
  readonly until: number;
  readonly times: number;
  /** Since when so many holders have lacked the record that the others are no majority. */
  readonly goneSince: number | undefined;
  /** When they last reported that. */
  readonly goneAt: number;
}

export class AskedInVain {
  readonly #of = new Map<RecordId, Failing>();

  /** Records a failed claim. `gone`: whether the holders that still have the record are too few for a majority; undefined if too few have replied to know. `fraction` in [0, 1) is the jitter. The first contended retry uses the full interval, so that one claimant wins soon. */
  failed(id: RecordId, how: InVain, gone: boolean | undefined, now: number, fraction: number): void {
    const known = this.#of.get(id);
    const before = known?.how === how ? known : undefined;
    const times = (before?.times ?? 0) + 1;
    const mostMs = backOffMs(times, firstMs[how], inVainMsMax[how]);
    const leastMs = times === 1 && how === 'contended' ? 0 : mostMs / 2;
    const said = known !== undefined && now - known.goneAt <= goneSaidMs ? known.goneSince : undefined;
    this.#of.delete(id);
    this.#of.set(id, {
      how,
      since: before?.since ?? now,
      last: now,
      until: now + leastMs + (mostMs - leastMs) * fraction,
      times,
      goneSince: gone === false ? undefined : gone === true ? (said ?? now) : said,
      goneAt: gone === true ? now : (known?.goneAt ?? -Infinity),
    });
    forgetOldest(this.#of, 4_096);
  }

  waits(id: RecordId, now: number): boolean {
    const failing = this.#of.get(id);
    return failing !== undefined && now < failing.until;
  }

  /** The number of consecutive failures of the same kind. */
  times(id: RecordId): number {
    return this.#of.get(id)?.times ?? 0;
  }

  /** Call when the part was claimed, released or removed. */
  forget(id: RecordId): void {
    this.#of.delete(id);
  }

  /** Whether this tab's own attempts have reached no majority for `holdersLostMs`. */
  isLost(id: RecordId, now: number): boolean {
    const failing = this.#of.get(id);
    if (failing === undefined || failing.how !== 'out-of-reach') return false;
    return failing.last - failing.since >= holdersLostMs && now - failing.last <= 2 * inVainMsMax['out-of-reach'];
  }

  hasVanished(id: RecordId, now: number): boolean {
    const since = this.#of.get(id)?.goneSince;
    return since !== undefined && now - since >= vanishedMs;
  }

  /** Ends the backoff of parts that were out of reach without the returning holders. */
  holdersBack(now: number, concerns: (id: RecordId) => boolean): void {
    for (const [id, failing] of this.#of)
      if (failing.how === 'out-of-reach' && concerns(id)) this.#of.set(id, { ...failing, since: now, last: now, until: now, times: 0 });
  }
}
