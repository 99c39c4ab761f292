// Folds the events about one batch of a job's input into the outcomes of its items (rule 6).
import type { EventId, IdentityId } from '../../lib/ids.ts';
import { subtract, union } from '../../lib/range-list.ts';
import { RangeMap, RangeSet, type Entry } from '../../lib/ranges.ts';
import type { InputBatch } from '../../protocol/job-manifest.ts';
import type { Range } from '../../protocol/schemas.ts';
import { decidedAnew, openedAt, withAccepted, withFailed, withFailedShard, withOk, type Candidate, type Cell } from './cell.ts';
import { endOf } from './chain.ts';
import type { Changes } from './changes.ts';
import type { EventTable } from './event-table.ts';
import type { Computed } from './packed-events.ts';

/** The submitter's `accepted` event `by` fixes a computed event's outcomes for `range`. */
export interface Taking {
  readonly by: EventId;
  readonly range: Range;
  /** Accepted as failures, because donors could not agree. */
  readonly unsteady?: true | undefined;
}

/** What all batches of a job share. */
export interface PartNeeds {
  readonly table: EventTable;
  acceptancesOf(row: number): readonly Taking[];
  /** How many identities must have failed at an item before it counts as failed. */
  failureQuorum(): number;
  /** Whether the computed event in that row counts; 'unsteady' if all its items count as failed. */
  verdictAt(row: number): 'ok' | 'unsteady' | undefined;
}

/** The common cell (one successful event, possibly accepted) is packed into a number: the event's row, plus `rowsMax` times (the acceptance's row + 1). As objects, these cells would take most of a job's memory. */
type Kept = Cell | number;
const rowsMax = 2 ** 20;

/** A range of items that got their outcome from the computed event in `row`. */
export interface DecidedRun {
  readonly first: number;
  readonly end: number;
  readonly row: number;
  readonly outcome: 'ok' | 'failed';
  readonly accepted: boolean;
}

export class BatchFold {
  /** The event that appended it; null for the manifest's own input. */
  readonly id: EventId | null;
  readonly first: number;
  readonly end: number;
  readonly #cells = new RangeMap<Kept>();
  readonly decided = new RangeSet();
  /** How many decided items have their outcome from each identity. */
  readonly itemsOf = new Map<IdentityId, number>();
  /** The same for items computed for a team, by `teamKeyOf`. */
  readonly itemsForTeams = new Map<string, number>();
  readonly #byRound = new Map<number, number[]>();
  failed = 0;
  surplus = 0;
  accepted = 0;

  constructor(
    batch: InputBatch,
    private readonly needs: PartNeeds,
  ) {
    this.id = batch.batch;
    this.first = batch.first;
    this.end = endOf(batch);
  }

  /** Folds the computed event in `row` and its acceptances. Returns whether it has successful items in this batch. */
  add(row: number, event: Computed, takings: readonly Taking[], changes: Changes): boolean {
    const { range, round } = event.body;
    const [first, end] = this.#clip(range);
    if (first >= end) return false;
    const known = this.#byRound.get(round);
    if (known === undefined) this.#byRound.set(round, [row]);
    else known.push(row);
    this.#fold(row, event, [first, end], takings, changes);
    return [...outcomesOf(event.body, [first, end])].some(({ ok }) => ok);
  }

  /** Starts counting the computed event in `row`, which was added earlier. */
  count(row: number, changes: Changes): void {
    const event = this.needs.table.eventAt(row) as Computed;
    this.#fold(row, event, this.#clip(event.body.range), [], changes);
  }

  /** Refolds these items of a round, after the set of events that count has changed. */
  countAnew(round: number, ranges: readonly Range[], changes: Changes): void {
    const runs: Range[] = [];
    for (const range of union(ranges))
      this.#update(this.#clip(range), changes, (cell, first, end) => {
        if ((cell?.round ?? 0) !== round) return cell;
        runs.push([first, end]);
        return round === 0 ? undefined : openedAt(round);
      });
    this.#foldRound(round, runs, changes);
  }

  /** Whether the acceptance covers any of the event's items in this batch. */
  isOf({ body: { range } }: Computed, taking: Taking): boolean {
    const [first, end] = this.#clip(taking.range);
    return Math.max(first, range[0]) < Math.min(end, range[1]);
  }

  /** Items that the event does not cover are left as they are. */
  take(id: EventId, event: Computed, taking: Taking, changes: Changes): void {
    this.#take(id, event, { ...taking, range: this.#clip(taking.range) }, changes);
  }

  /** Opens `round` for these items: results of lower rounds no longer count, and those of this one do. */
  open(round: number, ranges: readonly Range[], changes: Changes): void {
    const opened = new RangeSet();
    for (const range of ranges) {
      this.#update(this.#clip(range), changes, (cell, first, end) => {
        if ((cell?.round ?? 0) >= round) return cell;
        opened.add(first, end);
        return openedAt(round);
      });
    }
    this.#foldRound(round, [...opened.spans()], changes);
  }

  /** Ranges with an outcome that overlap [from, to), in ascending order and clipped to it. */
  *decidedRuns(from: number, to: number): Generator<DecidedRun> {
    for (const { first, end, value } of this.#cells.entries(from, to)) {
      if (typeof value === 'number') {
        yield { first, end, row: value % rowsMax, outcome: 'ok', accepted: value >= rowsMax };
      } else if (value.decision !== null) {
        const { event, outcome, accepted } = value.decision;
        yield { first, end, row: this.needs.table.rowOf(event)!, outcome, accepted };
      }
    }
  }

  /** The cells that overlap [from, to), in ascending order and clipped to it. */
  *cells(from: number, to: number): Generator<Entry<Cell>> {
    for (const { first, end, value } of this.#cells.entries(from, to)) yield { first, end, value: this.#opened(value) };
  }

  /** Call when the failure quorum has changed. */
  decideAnew(changes: Changes): void {
    this.#update([this.first, this.end], changes, (cell) =>
      cell === undefined || cell.failures === 0 ? cell : decidedAnew(cell, this.needs.failureQuorum()),
    );
  }

  #foldRound(round: number, runs: readonly Range[], changes: Changes): void {
    if (runs.length === 0) return;
    for (const row of this.#byRound.get(round) ?? []) {
      const event = this.needs.table.eventAt(row) as Computed;
      const [first, end] = event.body.range;
      for (const run of runs) if (run[0] < end && run[1] > first) this.#fold(row, event, run, this.needs.acceptancesOf(row), changes);
    }
  }

  #fold(row: number, event: Computed, within: Range, takings: readonly Taking[], changes: Changes): void {
    const { range, round, shard } = event.body;
    const id = this.needs.table.idAt(row);
    const candidate: Candidate = { id, identity: event.identity };
    const failureQuorum = this.needs.failureQuorum();
    // A delivery was voted on inside its shard.
    const says = shard === undefined ? this.needs.verdictAt(row) : 'ok';
    const withFailure = shard === undefined ? withFailed : withFailedShard;
    const outcomes = says === undefined ? [] : outcomesOf(says === 'ok' ? event.body : { ...event.body, failed: [range] }, within);
    for (const { first, end, ok } of outcomes) {
      this.#update([first, end], changes, (cell) =>
        (cell?.round ?? 0) !== round ? cell : ok ? withOk(cell, candidate, failureQuorum) : withFailure(cell, candidate, failureQuorum),
      );
    }
    for (const taking of takings) {
      const run: Range = [Math.max(within[0], taking.range[0]), Math.min(within[1], taking.range[1])];
      if (run[0] < run[1]) this.#take(id, event, { ...taking, range: run }, changes);
    }
  }

  #take(id: EventId, event: Computed, { by, range: within, unsteady }: Taking, changes: Changes): void {
    const { round } = event.body;
    const candidate: Candidate = { id, identity: event.identity };
    const failureQuorum = this.needs.failureQuorum();
    for (const { first, end, ok } of outcomesOf(event.body, within)) {
      const outcome = ok && !unsteady ? 'ok' : 'failed';
      this.#update([first, end], changes, (cell) =>
        (cell?.round ?? 0) !== round ? cell : withAccepted(cell, { by, outcome, candidate }, failureQuorum),
      );
    }
  }

  #update([from, to]: Range, changes: Changes, change: (cell: Cell | undefined, first: number, end: number) => Cell | undefined): void {
    const { decided, reopened }: Changes = { decided: [], reopened: [] };
    this.#cells.update(from, to, (kept, first, end) => {
      const before = kept === undefined ? undefined : this.#opened(kept);
      const after = change(before, first, end);
      if (after === before) return kept;
      this.#count(before, after, end - first);
      const wasOpen = (before?.decision ?? null) === null;
      const isOpen = (after?.decision ?? null) === null;
      if (wasOpen && !isOpen) append(decided, first, end);
      if (!wasOpen && isOpen) append(reopened, first, end);
      return after === undefined ? undefined : this.#closed(after);
    });
    for (const [first, end] of decided) {
      this.decided.add(first, end);
      append(changes.decided, first, end);
    }
    for (const [first, end] of reopened) {
      this.decided.delete(first, end);
      append(changes.reopened, first, end);
    }
  }

  #count(before: Cell | undefined, after: Cell | undefined, items: number): void {
    this.surplus += items * (Math.max(0, (after?.okCount ?? 0) - 1) - Math.max(0, (before?.okCount ?? 0) - 1));
    this.failed += items * (Number(after?.decision?.outcome === 'failed') - Number(before?.decision?.outcome === 'failed'));
    this.accepted += items * (Number(after?.decision?.accepted === true) - Number(before?.decision?.accepted === true));
    const [was, is] = [before?.decision?.event, after?.decision?.event];
    if (was === is) return;
    if (was !== undefined) this.#credit(was, -items);
    if (is !== undefined) this.#credit(is, items);
  }

  /** Credits the identity that wrote the deciding event. That event is in the table, or it could not decide. */
  #credit(event: EventId, items: number): void {
    const { table } = this.needs;
    const computed = table.eventAt(table.rowOf(event)!) as Computed;
    if (computed.body.shard !== undefined) return;
    const { identity } = computed;
    this.itemsOf.set(identity, (this.itemsOf.get(identity) ?? 0) + items);
    const giver = giverOf(computed);
    if (giver !== undefined) this.itemsForTeams.set(giver, (this.itemsForTeams.get(giver) ?? 0) + items);
  }

  #opened(kept: Kept): Cell {
    if (typeof kept !== 'number') return kept;
    const { table } = this.needs;
    const candidateAt = (row: number): Candidate => ({ id: table.idAt(row), identity: table.authorAt(row).identity });
    const candidate = candidateAt(kept % rowsMax);
    const cell = withOk(undefined, candidate, 1);
    if (kept < rowsMax) return cell;
    return withAccepted(cell, { by: table.idAt(Math.floor(kept / rowsMax) - 1), outcome: 'ok', candidate }, 1);
  }

  #closed(cell: Cell): Kept {
    const { round, ok, okCount, failures, accepted } = cell;
    if (round !== 0 || ok === null || okCount !== 1 || failures !== 0) return cell;
    if (accepted !== null && (accepted.outcome !== 'ok' || accepted.candidate.id !== ok.id)) return cell;
    const { table } = this.needs;
    const row = table.rowOf(ok.id)!;
    const by = accepted === null ? 0 : table.rowOf(accepted.by)! + 1;
    return row >= rowsMax || by >= rowsMax ? cell : row + rowsMax * by;
  }

  #clip([first, end]: Range): Range {
    return [Math.max(first, this.first), Math.min(end, this.end)];
  }
}

/** The team's mark followed by the identity; undefined if the part was not computed for a team. */
export const giverOf = ({ identity, body: { team } }: Computed): string | undefined => (team === undefined ? undefined : team + identity);
export const giverFrom = (giver: string) => ({ team: giver.slice(0, -64), identity: giver.slice(-64) as IdentityId });

/** The ranges of `within` that the event covers, each with its outcome. `failed` is sorted and disjoint (checks.ts). */
function* outcomesOf({ range, failed, shard }: Computed['body'], within: Range): Generator<{ first: number; end: number; ok: boolean }> {
  for (const covered of shard === undefined ? [range] : subtract([range], shard.gaps)) yield* outcomesIn(covered, failed, within);
}

function* outcomesIn(range: Range, failed: readonly Range[], within: Range): Generator<{ first: number; end: number; ok: boolean }> {
  const first = Math.max(range[0], within[0]);
  const end = Math.min(range[1], within[1]);
  let at = first;
  for (const [from, to] of failed) {
    const low = Math.max(from, at);
    const high = Math.min(to, end);
    if (low >= high) continue;
    if (at < low) yield { first: at, end: low, ok: true };
    yield { first: low, end: high, ok: false };
    at = high;
  }
  if (at < end) yield { first: at, end, ok: true };
}

function append(ranges: [number, number][], first: number, end: number): void {
  const last = ranges.at(-1);
  if (last !== undefined && last[1] === first) last[1] = end;
  else ranges.push([first, end]);
}
