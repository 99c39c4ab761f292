// Indexes the submitter's acceptances by the computed event that they name (rule 6). Only row numbers are stored; details are read on demand.
import type { EventId } from '../../lib/ids.ts';
import type { EventTable } from './event-table.ts';
import type { Taking } from './batch-fold.ts';

export class Takings {
  /** Acceptances that arrived before their computed event. */
  readonly #early = new Map<EventId, Taking[]>();
  /** For the row of each computed event, the rows of the acceptances that name it. */
  readonly #takenBy = new Map<number, number | number[]>();

  constructor(private readonly table: EventTable) {}

  /** Records that the event in `byRow` accepts part of event `of`. Returns the row of `of`, if it is here and is a computed event. */
  add(of: EventId, byRow: number, taking: Taking): number | undefined {
    const row = this.table.rowOf(of);
    if (row === undefined) {
      const early = this.#early.get(of);
      if (early === undefined) this.#early.set(of, [taking]);
      else early.push(taking);
      return undefined;
    }
    if (!this.table.isComputed(row)) return undefined;
    this.#note(row, byRow);
    return row;
  }

  /** The acceptances that were waiting for a newly added computed event. */
  ofNew(row: number): readonly Taking[] {
    const id = this.table.idAt(row);
    const early = this.#early.get(id);
    if (early === undefined) return [];
    this.#early.delete(id);
    for (const { by } of early) this.#note(row, this.table.rowOf(by)!);
    return early;
  }

  /** The acceptances of the computed event in `row`. */
  of(row: number): Taking[] {
    const of = this.table.idAt(row);
    return [this.#takenBy.get(row) ?? []].flat().flatMap((byRow) => {
      const by = this.table.idAt(byRow);
      const { body } = this.table.eventAt(byRow);
      return body.kind === 'accepted' ? body.spans.flatMap(({ event, ...span }): Taking[] => (event === of ? [{ by, ...span }] : [])) : [];
    });
  }

  #note(row: number, byRow: number): void {
    const known = this.#takenBy.get(row);
    if (known === undefined) this.#takenBy.set(row, byRow);
    else if (typeof known === 'number') {
      if (known !== byRow) this.#takenBy.set(row, [known, byRow]);
    } else if (!known.includes(byRow)) known.push(byRow);
  }
}
