// Folds the events about one batch of a job's input into the outcomes of its items (rule 6).
import { assert } from '../../../../lib/assert.ts';
import type { EventId, IdentityId } from '../../../../lib/ids.ts';
import { subtract, union } from '../../../../lib/collections/range-list.ts';
import { RangeMap, RangeSet, type Entry } from '../../../../lib/collections/range-map.ts';
import type { InputBatch } from '../../../../protocol/jobs/job-manifest.ts';
import type { RaisedCall } from '../../../../protocol/jobs/ledger-event.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import {
  redecided,
  emptyCellInRound,
  isUndecided,
  isWithdrawn,
  withAccepted,
  withFailed,
  withFailedShard,
  withOk,
  type CellCandidate,
  type ItemCell,
} from './item-cell.ts';
import { batchEnd } from './append-chain.ts';
import { DonorTallies } from './donor-tallies.ts';
import type { ChangeCollector } from './decision-changes.ts';
import type { EventTable } from '../events/event-table.ts';
import type { ComputedEvent } from '../events/packed-events.ts';

/** The submitter's `accepted` event `by` fixes a computed event's outcomes for `range`. */
export interface AcceptedSpan {
  readonly by: EventId;
  readonly range: Range;
  /** Accepted as failures, because donors could not agree. */
  readonly unsteady?: true | undefined;
  readonly raised?: RaisedCall | undefined;
}

/** What all batches of a job share. */
export interface BatchFoldDeps {
  readonly table: EventTable;
  acceptancesOf(row: number): readonly AcceptedSpan[];
  /** How many identities must have failed at an item before it counts as failed. */
  failureQuorum(): number;
  /**
   * Whether the computed event in that row counts; 'nondeterministic' if all its items count as
   * failed.
   */
  verdictAt(row: number): 'ok' | 'nondeterministic' | undefined;
}

/**
 * The common cell (one successful event, possibly accepted) is packed into a number: the event's
 * row, plus `rowsMax` times (the acceptance's row + 1). As objects, these cells would take most of
 * a job's memory.
 */
type PackedCell = ItemCell | number;
const rowsMax = 2 ** 20;

/** A range of items that got their outcome from the computed event in `row`. */
export interface DecidedRun {
  readonly first: number;
  readonly end: number;
  readonly row: number;
  readonly outcome: 'ok' | 'failed';
  readonly accepted: boolean;
  readonly raised?: RaisedCall | undefined;
}

export class BatchFold {
  /** The event that appended it; null for the manifest's own input. */
  readonly id: EventId | null;
  readonly first: number;
  readonly end: number;
  readonly #cells = new RangeMap<PackedCell>();
  /** Includes the withdrawn items. */
  readonly decided = new RangeSet();
  /** How many decided items have their outcome from each identity. */
  readonly itemsOf = new Map<IdentityId, number>();
  /** The same for items computed for a team, by `teamKeyOf`. */
  readonly itemsForTeams = new Map<string, number>();
  readonly tallies = new DonorTallies();
  readonly #byRound = new Map<number, number[]>();
  failed = 0;
  withdrawn = 0;
  surplus = 0;
  accepted = 0;

  constructor(
    batch: InputBatch,
    private readonly deps: BatchFoldDeps,
  ) {
    this.id = batch.batch;
    this.first = batch.first;
    this.end = batchEnd(batch);
  }

  /**
   * Folds the computed event in `row` and its acceptances. Returns whether it has successful items
   * in this batch.
   */
  add(
    row: number,
    event: ComputedEvent,
    acceptances: readonly AcceptedSpan[],
    changes: ChangeCollector,
  ): boolean {
    const { range, round } = event.body;
    const [first, end] = this.#clip(range);
    if (first >= end) return false;
    const rows = this.#byRound.get(round);
    if (rows === undefined) this.#byRound.set(round, [row]);
    else rows.push(row);
    this.tallies.addTime(event.identity, event.body.tookMs);
    this.#fold(row, event, [first, end], acceptances, changes);
    return [...outcomesOf(event.body, [first, end])].some(({ ok }) => ok);
  }

  /** Starts counting the computed event in `row`, which was added earlier. */
  count(row: number, changes: ChangeCollector): void {
    const event = this.deps.table.eventAt(row) as ComputedEvent;
    this.#fold(row, event, this.#clip(event.body.range), [], changes);
  }

  /** Refolds these items of a round, after the set of events that count has changed. */
  recount(round: number, ranges: readonly Range[], changes: ChangeCollector): void {
    const runs: Range[] = [];
    for (const range of union(ranges))
      this.#update(this.#clip(range), changes, (cell, first, end) => {
        if ((cell?.round ?? 0) !== round) return cell;
        runs.push([first, end]);
        return round === 0 ? undefined : emptyCellInRound(round);
      });
    this.#foldRound(round, runs, changes);
  }

  /** Whether the acceptance covers any of the event's items in this batch. */
  overlaps({ body: { range } }: ComputedEvent, acceptance: AcceptedSpan): boolean {
    const [first, end] = this.#clip(acceptance.range);
    return Math.max(first, range[0]) < Math.min(end, range[1]);
  }

  /** Items that the event does not cover are left as they are. */
  accept(
    id: EventId,
    event: ComputedEvent,
    acceptance: AcceptedSpan,
    changes: ChangeCollector,
  ): void {
    this.#accept(id, event, { ...acceptance, range: this.#clip(acceptance.range) }, changes);
  }

  /**
   * Opens `round` for these items: results of lower rounds no longer count, and those of this one
   * do.
   */
  openRound(round: number, ranges: readonly Range[], changes: ChangeCollector): void {
    const opened = new RangeSet();
    for (const range of ranges) {
      this.#update(this.#clip(range), changes, (cell, first, end) => {
        if ((cell?.round ?? 0) >= round) return cell;
        opened.add(first, end);
        return emptyCellInRound(round);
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
        const raised = value.accepted?.raised;
        yield { first, end, row: this.deps.table.rowOf(event)!, outcome, accepted, raised };
      }
    }
  }

  /** The cells that overlap [from, to), in ascending order and clipped to it. */
  *cells(from: number, to: number): Generator<Entry<ItemCell>> {
    for (const { first, end, value } of this.#cells.entries(from, to))
      yield { first, end, value: this.#unpack(value) };
  }

  /** Call when the failure quorum has changed. */
  redecide(changes: ChangeCollector): void {
    this.#update([this.first, this.end], changes, (cell) =>
      cell === undefined || cell.failures === 0 ? cell : redecided(cell, this.deps.failureQuorum()),
    );
  }

  #foldRound(round: number, runs: readonly Range[], changes: ChangeCollector): void {
    if (runs.length === 0) return;
    for (const row of this.#byRound.get(round) ?? []) {
      const event = this.deps.table.eventAt(row) as ComputedEvent;
      const [first, end] = event.body.range;
      for (const run of runs)
        if (run[0] < end && run[1] > first)
          this.#fold(row, event, run, this.deps.acceptancesOf(row), changes);
    }
  }

  #fold(
    row: number,
    event: ComputedEvent,
    within: Range,
    acceptances: readonly AcceptedSpan[],
    changes: ChangeCollector,
  ): void {
    const { range, round, shard } = event.body;
    const id = this.deps.table.idAt(row);
    const candidate: CellCandidate = { id, identity: event.identity };
    const failureQuorum = this.deps.failureQuorum();
    // A delivery was voted on inside its shard.
    const verdict = shard === undefined ? this.deps.verdictAt(row) : 'ok';
    const withFailure = shard === undefined ? withFailed : withFailedShard;
    const outcomes =
      verdict === undefined
        ? []
        : outcomesOf(verdict === 'ok' ? event.body : { ...event.body, failed: [range] }, within);
    for (const { first, end, ok } of outcomes) {
      this.#update([first, end], changes, (cell) =>
        (cell?.round ?? 0) !== round
          ? cell
          : ok
            ? withOk(cell, candidate, failureQuorum)
            : withFailure(cell, candidate, failureQuorum),
      );
    }
    for (const acceptance of acceptances) {
      const run: Range = [
        Math.max(within[0], acceptance.range[0]),
        Math.min(within[1], acceptance.range[1]),
      ];
      if (run[0] < run[1]) this.#accept(id, event, { ...acceptance, range: run }, changes);
    }
  }

  #accept(
    id: EventId,
    event: ComputedEvent,
    { by, range: within, unsteady, raised }: AcceptedSpan,
    changes: ChangeCollector,
  ): void {
    const { round } = event.body;
    const candidate: CellCandidate = { id, identity: event.identity };
    const failureQuorum = this.deps.failureQuorum();
    for (const { first, end, ok } of outcomesOf(event.body, within)) {
      const outcome = ok && !unsteady && !raised ? 'ok' : 'failed';
      this.#update([first, end], changes, (cell) =>
        (cell?.round ?? 0) !== round
          ? cell
          : withAccepted(cell, { by, outcome, candidate, raised }, failureQuorum),
      );
    }
  }

  #update(
    [from, to]: Range,
    changes: ChangeCollector,
    change: (cell: ItemCell | undefined, first: number, end: number) => ItemCell | undefined,
  ): void {
    const { decided, reopened }: ChangeCollector = { decided: [], reopened: [] };
    this.#cells.update(from, to, (packed, first, end) => {
      const before = packed === undefined ? undefined : this.#unpack(packed);
      const after = change(before, first, end);
      if (after === before) return packed;
      this.#count(before, after, end - first);
      const wasOpen = isUndecided(before);
      const isOpen = isUndecided(after);
      if (wasOpen && !isOpen) append(decided, first, end);
      if (!wasOpen && isOpen) append(reopened, first, end);
      return after === undefined ? undefined : this.#pack(after);
    });
    for (const [first, end] of decided) {
      this.decided.add(first, end);
      append(changes.decided, first, end);
    }
    for (const [first, end] of reopened) {
      this.decided.delete(first, end);
      append(changes.reopened, first, end);
    }
    const { size } = this.decided;
    assert(this.failed >= 0 && this.failed <= size, 'failed items are among the decided');
    assert(this.accepted >= 0 && this.accepted <= size, 'accepted items are among the decided');
  }

  #count(before: ItemCell | undefined, after: ItemCell | undefined, items: number): void {
    this.tallies.addCell(before, -items);
    this.tallies.addCell(after, items);
    this.surplus +=
      items * (Math.max(0, (after?.okCount ?? 0) - 1) - Math.max(0, (before?.okCount ?? 0) - 1));
    this.failed +=
      items *
      (Number(after?.decision?.outcome === 'failed') -
        Number(before?.decision?.outcome === 'failed'));
    this.withdrawn += items * (Number(isWithdrawn(after)) - Number(isWithdrawn(before)));
    this.accepted +=
      items *
      (Number(after?.decision?.accepted === true) - Number(before?.decision?.accepted === true));
    const [was, is] = [before?.decision?.event, after?.decision?.event];
    if (was === is) return;
    if (was !== undefined) this.#credit(was, -items);
    if (is !== undefined) this.#credit(is, items);
  }

  /** Credits the identity that wrote the deciding event. */
  #credit(event: EventId, items: number): void {
    const { table } = this.deps;
    const row = table.rowOf(event);
    assert(row !== undefined, 'a deciding event is in the table');
    const computed = table.eventAt(row) as ComputedEvent;
    if (computed.body.shard !== undefined) return;
    const { identity } = computed;
    this.itemsOf.set(identity, (this.itemsOf.get(identity) ?? 0) + items);
    const teamKey = teamKeyOf(computed);
    if (teamKey !== undefined)
      this.itemsForTeams.set(teamKey, (this.itemsForTeams.get(teamKey) ?? 0) + items);
  }

  #unpack(packed: PackedCell): ItemCell {
    if (typeof packed !== 'number') return packed;
    const { table } = this.deps;
    const candidateAt = (row: number): CellCandidate => ({
      id: table.idAt(row),
      identity: table.authorAt(row).identity,
    });
    const candidate = candidateAt(packed % rowsMax);
    const cell = withOk(undefined, candidate, 1);
    if (packed < rowsMax) return cell;
    return withAccepted(
      cell,
      { by: table.idAt(Math.floor(packed / rowsMax) - 1), outcome: 'ok', candidate },
      1,
    );
  }

  #pack(cell: ItemCell): PackedCell {
    const { round, ok, okCount, failures, accepted } = cell;
    if (round !== 0 || ok === null || okCount !== 1 || failures !== 0) return cell;
    if (accepted !== null && (accepted.outcome !== 'ok' || accepted.candidate.id !== ok.id))
      return cell;
    const { table } = this.deps;
    const row = table.rowOf(ok.id)!;
    const by = accepted === null ? 0 : table.rowOf(accepted.by)! + 1;
    return row >= rowsMax || by >= rowsMax ? cell : row + rowsMax * by;
  }

  #clip([first, end]: Range): Range {
    return [Math.max(first, this.first), Math.min(end, this.end)];
  }
}

/** The team's mark followed by the identity; undefined if the part was not computed for a team. */
export const teamKeyOf = ({ identity, body: { team } }: ComputedEvent): string | undefined =>
  team === undefined ? undefined : team + identity;
export const parseTeamKey = (teamKey: string) => ({
  team: teamKey.slice(0, -64),
  identity: teamKey.slice(-64) as IdentityId,
});

/**
 * The ranges of `within` that the event covers, each with its outcome. `failed` is sorted and
 * disjoint (validation.ts).
 */
function* outcomesOf(
  { range, failed, shard }: ComputedEvent['body'],
  within: Range,
): Generator<{ first: number; end: number; ok: boolean }> {
  for (const covered of shard === undefined ? [range] : subtract([range], shard.gaps))
    yield* outcomesIn(covered, failed, within);
}

function* outcomesIn(
  range: Range,
  failed: readonly Range[],
  within: Range,
): Generator<{ first: number; end: number; ok: boolean }> {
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
