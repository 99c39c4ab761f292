// Counts each donor's successes, failures and time in one batch, as the batch's cells change.
import type { IdentityId } from '../../../../lib/ids.ts';
import type { DonorTally } from '../../../../protocol/contracts/ledger.ts';
import type { ItemCell } from './item-cell.ts';

type Counts = { -readonly [Key in Exclude<keyof DonorTally, 'identity'>]: number };

export class DonorTallies {
  readonly #counts = new Map<IdentityId, Counts>();

  /** `items` is negative for a cell that is being replaced. */
  addCell(cell: ItemCell | undefined, items: number): void {
    if (cell === undefined) return;
    const { ok, failed } = cell;
    if (ok !== null) this.#countsOf(ok.identity).succeeded += items;
    for (const { identity } of failed) {
      const counts = this.#countsOf(identity);
      counts.failed += items;
      if (ok !== null && ok.identity !== identity) counts.overruled += items;
    }
  }

  addTime(identity: IdentityId, tookMs: number): void {
    this.#countsOf(identity).tookMs += tookMs;
  }

  static sum(all: Iterable<DonorTallies>): DonorTally[] {
    const total = new DonorTallies();
    for (const tallies of all)
      for (const [identity, { succeeded, failed, overruled, tookMs }] of tallies.#counts) {
        const counts = total.#countsOf(identity);
        counts.succeeded += succeeded;
        counts.failed += failed;
        counts.overruled += overruled;
        counts.tookMs += tookMs;
      }
    return [...total.#counts].map(([identity, counts]) => ({ identity, ...counts }));
  }

  #countsOf(identity: IdentityId): Counts {
    const counts = this.#counts.get(identity) ?? {
      succeeded: 0,
      failed: 0,
      overruled: 0,
      tookMs: 0,
    };
    this.#counts.set(identity, counts);
    return counts;
  }
}
