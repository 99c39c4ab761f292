// Indexes the submitter's acceptances by the computed event that they name (rule 6). Only row
// numbers are stored; details are read on demand.
import type { EventId } from '../../../../lib/ids.ts';
import type { EventTable } from '../events/event-table.ts';
import type { AcceptedSpan } from './batch-fold.ts';

export class Acceptances {
  /** Acceptances that arrived before their computed event. */
  readonly #early = new Map<EventId, AcceptedSpan[]>();
  /** For the row of each computed event, the rows of the acceptances that name it. */
  readonly #acceptedBy = new Map<number, number | number[]>();

  constructor(private readonly table: EventTable) {}

  /**
   * Records that the event in `byRow` accepts part of event `of`. Returns the row of `of`, if it is
   * here and is a computed event.
   */
  add(of: EventId, byRow: number, acceptance: AcceptedSpan): number | undefined {
    const row = this.table.rowOf(of);
    if (row === undefined) {
      const early = this.#early.get(of);
      if (early === undefined) this.#early.set(of, [acceptance]);
      else early.push(acceptance);
      return undefined;
    }
    if (!this.table.isComputed(row)) return undefined;
    this.#link(row, byRow);
    return row;
  }

  /** The acceptances that were waiting for a newly added computed event. */
  ofNew(row: number): readonly AcceptedSpan[] {
    const id = this.table.idAt(row);
    const early = this.#early.get(id);
    if (early === undefined) return [];
    this.#early.delete(id);
    for (const { by } of early) this.#link(row, this.table.rowOf(by)!);
    return early;
  }

  /** The acceptances of the computed event in `row`. */
  of(row: number): AcceptedSpan[] {
    const of = this.table.idAt(row);
    return [this.#acceptedBy.get(row) ?? []].flat().flatMap((byRow) => {
      const by = this.table.idAt(byRow);
      const { body } = this.table.eventAt(byRow);
      return body.kind === 'accepted'
        ? body.spans.flatMap(({ event, ...span }): AcceptedSpan[] =>
            event === of ? [{ by, ...span }] : [],
          )
        : [];
    });
  }

  #link(row: number, byRow: number): void {
    const existing = this.#acceptedBy.get(row);
    if (existing === undefined) this.#acceptedBy.set(row, byRow);
    else if (typeof existing === 'number') {
      if (existing !== byRow) this.#acceptedBy.set(row, [existing, byRow]);
    } else if (!existing.includes(byRow)) existing.push(byRow);
  }
}
