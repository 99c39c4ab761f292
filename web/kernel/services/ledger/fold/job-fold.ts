// Folds a job's set of events into its state (rules 6, 10). Pure, and independent of order and
// duplicates. Each batch of input has its own fold, and the batches in the append chain make up the
// job.
import type { EventId, GroupId, IdentityId, JobId } from '../../../../lib/ids.ts';
import { hasEnded } from '../../../../protocol/jobs/terminal-states.ts';
import {
  countItems,
  overlap,
  subtract,
  type RangeList,
} from '../../../../lib/collections/range-list.ts';
import { partitionPoint } from '../../../../lib/collections/partition-point.ts';
import { RangeSet } from '../../../../lib/collections/range-map.ts';
import { unreachable } from '../../../../lib/unreachable.ts';
import { itemAttemptsMax } from '../../../../protocol/limits.ts';
import type { DecidedSpan, LongItem } from '../../../../protocol/contracts/ledger.ts';
import type { ClosingCheck } from '../../../../protocol/jobs/votes.ts';
import type {
  EventBody,
  LedgerEvent,
  SignedEvent,
} from '../../../../protocol/jobs/ledger-event.ts';
import {
  hasCheckpoints,
  isAudited,
  isVoted,
  type InputBatch,
  type JobManifest,
} from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { failedBy, withdrawnRound } from './item-cell.ts';
import { AppendChain } from './append-chain.ts';
import {
  ChangeCollector,
  netChanges,
  rangeSetOf,
  type DecisionChanges,
} from './decision-changes.ts';
import type { DonorTallies } from './donor-tallies.ts';
import { EventTable } from '../events/event-table.ts';
import type { DonorContribution, FoldScope, UndecidedSpan } from './fold-types.ts';
import { Interruptions } from './interruption-counter.ts';
import { ShardLeases } from './shard-leases.ts';
import type { ComputedEvent } from '../events/packed-events.ts';
import {
  parseTeamKey,
  teamKeyOf,
  BatchFold,
  type DecidedRun,
  type AcceptedSpan,
} from './batch-fold.ts';
import { SettingsFold, type SettingBody } from './settings-fold.ts';
import { auditCheckOf, jobStatusOf, type JobState, type JobStatus } from './job-status.ts';
import { Acceptances } from './acceptance-index.ts';
import { NondeterministicItems } from './nondeterministic-items.ts';
import { Votes, type VoteEvent, type VerdictChange } from '../voting/vote-fold.ts';
import { WorkMeter } from './work-meter.ts';
import { nondeterministicRunOf, votesByItem } from '../../../../protocol/formats/job-rules.ts';
import type { JobActivity } from '../../../../protocol/jobs/activity.ts';

/** By then, the submitter has seen items fail. */
const timeoutsScannedMax = 16;
const unchanged: DecisionChanges = { decided: [], reopened: [] };

export class JobFold {
  readonly settings: SettingsFold;
  readonly #chain: AppendChain;
  readonly #acceptances: Acceptances;
  /** One for every append, whether it counts or not; null is the manifest's own input. */
  readonly #batches = new Map<EventId | null, BatchFold>();
  /** Those that count, in order. */
  #live: BatchFold[] = [];
  #liveOf: readonly InputBatch[];
  /** Rows of computed events whose batch has not been appended yet. */
  readonly #early = new Map<EventId, number[]>();
  readonly #rounds: NonNullable<SettingBody['round']>[] = [];
  readonly #withdrawn = new RangeSet();
  #computedLocally = 0;
  #reused = 0;
  #resumedFrom: JobId | undefined;
  readonly #contributions = new Map<IdentityId, { parts: number; tookMs: number }>();
  /** The number of parts run for a team, by `teamKeyOf`. */
  readonly #partsForTeams = new Map<string, number>();
  readonly leases: ShardLeases;
  readonly work: WorkMeter;
  #homed:
    | { readonly id: EventId; readonly term: number; readonly groups: readonly GroupId[] }
    | undefined;
  readonly #unloadable = new Map<
    EventId,
    { readonly identity: IdentityId; readonly message: string }
  >();
  /** Items that failed in a part that lasted the time limit. Events do not give the cause. */
  readonly #timedOut = new RangeSet();
  readonly #interruptions = new Interruptions();
  /** Undefined for a job whose results are not voted on. */
  readonly votes: Votes | undefined;
  #closing: ClosingCheck[] | undefined;
  /** Sums over the batches, until the next event. */
  #counts: { decided: number; failed: number; withdrawn: number } | undefined;
  #okEvents = 0;
  #sampled = 0;
  /** Undefined in a shard, whose items are only some of the job's. */
  readonly #nondeterministic: NondeterministicItems | undefined;

  constructor(
    private readonly manifest: JobManifest,
    /** Events that are already in the table are not folded. */
    private readonly table = new EventTable(),
    scope?: FoldScope,
  ) {
    this.settings = new SettingsFold(manifest);
    this.#acceptances = new Acceptances(table);
    this.votes = isVoted(manifest) ? new Votes(manifest, scope?.job) : undefined;
    this.#nondeterministic =
      scope === undefined && votesByItem(manifest)
        ? new NondeterministicItems(nondeterministicRunOf(manifest))
        : undefined;
    this.#chain = new AppendChain(manifest, scope?.batch);
    this.leases = new ShardLeases(hasCheckpoints(manifest));
    this.work = new WorkMeter(manifest.itemMs);
    const first = this.#createBatchFold(this.#chain.batches[0]!);
    this.#batches.set(first.id, first);
    if (scope !== undefined)
      first.openRound(scope.round, [[first.first, first.end]], new ChangeCollector());
    this.#liveOf = this.#chain.batches;
    this.#live = this.#liveBatches();
  }

  /**
   * Folds an event that has passed validation.ts. Undefined for a duplicate. Takes O(log n), plus
   * the ranges that it overlaps.
   */
  add(id: EventId, event: LedgerEvent, signed?: SignedEvent): DecisionChanges | undefined {
    if (this.has(id)) return undefined;
    const row = this.table.add(id, event, signed);
    const changes = new ChangeCollector();
    const { body } = event;
    switch (body.kind) {
      case 'computed':
        this.#addComputed(row, event as ComputedEvent, changes);
        break;
      case 'sealed':
      case 'tied':
      case 'recomputed':
      case 'compared':
      case 'repeated':
        this.#applyVerdictChanges(this.votes?.addVoteEvent(id, event as VoteEvent) ?? [], changes);
        break;
      case 'accepted':
        this.#sampled += body.sampled ?? 0;
        for (const { event: of, ...span } of body.spans)
          this.#addAcceptance(of, row, { by: id, ...span }, changes);
        break;
      case 'withdrawn':
        this.#computedLocally = Math.max(this.#computedLocally, body.computedLocally);
        this.#reused = Math.max(this.#reused, body.reused ?? 0);
        if (body.resumedFrom && body.resumedFrom > (this.#resumedFrom ?? ''))
          this.#resumedFrom = body.resumedFrom;
        this.#withdraw(body.ranges, changes);
        break;
      case 'unloadable':
        this.#unloadable.set(id, { identity: event.identity, message: body.message });
        break;
      case 'interrupted':
        this.#interruptions.add(event.identity, body.item, body.ranMs, body.preempted);
        break;
      case 'setting':
        this.#addSetting(id, body, changes);
        break;
      case 'leased':
        this.leases.add(id, { ...event, body });
        break;
      case 'revoked':
        this.leases.close(body.lease, body.ranges);
        break;
      case 'homed':
        if (body.term > this.term || (body.term === this.term && id > this.#homed!.id))
          this.#homed = { id, ...body };
        break;
      case 'sharded':
      case 'lent':
        break;
      default:
        unreachable(body);
    }
    this.#followChain(changes);
    this.#closing = this.#counts = undefined;
    return changes.decided.length + changes.reopened.length === 0 ? unchanged : netChanges(changes);
  }

  has(id: EventId): boolean {
    return this.table.rowOf(id) !== undefined;
  }

  /** An open job counts the items that it has so far. */
  get items(): number {
    return this.#chain.items;
  }

  get committed(): number {
    return this.#decided - this.failed - this.withdrawn;
  }

  get withdrawn(): number {
    return this.#count().withdrawn;
  }

  withdrawnRanges([first, end]: Range = [0, this.items]): RangeList {
    return Array.from(this.#withdrawn.spans(first, end), (range) => [...range]);
  }

  get computedLocally(): number {
    return this.#computedLocally;
  }

  get reused(): number {
    return this.#reused;
  }

  get resumedFrom(): JobId | undefined {
    return this.#resumedFrom;
  }

  /** Items that have failed permanently. */
  get failed(): number {
    return this.#count().failed;
  }

  /**
   * Decided items that the submitter has not accepted. In an audited job, those that have not
   * passed yet.
   */
  get unaccepted(): number {
    return this.#live.reduce(
      (sum, batch) => sum + batch.decided.size - batch.withdrawn - batch.accepted,
      0,
    );
  }

  /** The items that an audit has recomputed, in all its samples. */
  get sampled(): number {
    return this.#sampled + (this.settings.audit.found?.sampled ?? 0);
  }

  /** Items of [from, end) that donors have repeatedly interrupted. */
  longItems(from: number, end: number, max: number): LongItem[] {
    return this.#interruptions.longIn(from, end, max);
  }

  preemptedItems(from: number, end: number): number[] {
    return this.#interruptions.preemptedIn(from, end);
  }

  /** One for each batch that counts. */
  get tallies(): DonorTallies[] {
    return this.#live.map((batch) => batch.tallies);
  }

  /** How many more results there are than needed, summed over the items. */
  get surplus(): number {
    return this.#live.reduce((sum, batch) => sum + batch.surplus, 0);
  }

  get unloadable(): number {
    return this.#unloadable.size;
  }

  /**
   * The load error that one of the donors reported; all tabs choose the same one. '' if the code
   * loads.
   */
  get loadError(): string {
    const [first] = [...this.#unloadable].toSorted(([a], [b]) => (a < b ? -1 : 1));
    return first?.[1].message ?? '';
  }

  /** The highest round opened for any item. */
  get round(): number {
    return this.settings.round;
  }

  /** Whether it takes more input. */
  get open(): boolean {
    return this.#chain.open;
  }

  /** The last append that counts, which the next one must name as its predecessor. */
  get tail(): EventId | null {
    return this.#chain.tail;
  }

  /**
   * Where the items' values are, in order and without gaps. It is the same array until it changes.
   */
  get batches(): readonly InputBatch[] {
    return this.#chain.batches;
  }

  /** The append that brought the item; undefined for the manifest's own input. */
  batchAt(item: number): EventId | undefined {
    return this.#liveIn(item, item + 1)[0]?.id ?? undefined;
  }

  /** Why this append or close conflicts with the current chain; undefined if it does not. */
  conflictWith(body: EventBody): string | undefined {
    if (body.kind !== 'setting' || (body.append === undefined && body.close === undefined))
      return undefined;
    if (!this.open) return body.append === undefined ? undefined : 'The job is closed.';
    const after = body.append === undefined ? body.close!.after : body.append.after;
    return after === this.tail ? undefined : 'Other input was appended to the job first.';
  }

  get state(): JobState {
    return this.#status().state;
  }

  get activity(): JobActivity {
    return this.#status().activity;
  }

  get ended(): boolean {
    return hasEnded(this);
  }

  /** Whether every item of [first, end) has an outcome, or is withdrawn. */
  isDecided(first: number, end: number): boolean {
    if (end > this.items) return false;
    return this.#liveIn(first, end).every((batch) =>
      batch.decided.covers(Math.max(first, batch.first), Math.min(end, batch.end)),
    );
  }

  /** Ranges with an outcome from item `from` on, in ascending order, at most `max`. */
  decidedSpans(from: number, max: number, end = Infinity): DecidedSpan[] {
    const spans: DecidedSpan[] = [];
    let last: DecidedRun | undefined;
    const job = { ended: this.votes !== undefined && this.ended, open: this.open };
    for (const batch of this.#liveIn(from, end)) {
      for (const run of batch.decidedRuns(Math.max(from, batch.first), Math.min(end, batch.end))) {
        const previous = spans.at(-1);
        if (previous !== undefined && previous.range[1] === run.first && sameDecision(last!, run)) {
          previous.range = [previous.range[0], run.end];
          if (previous.shard !== undefined) previous.shard.range = previous.range;
          continue;
        }
        if (spans.length >= max) return spans;
        const { actor, identity, body } = this.table.eventAt(run.row) as ComputedEvent;
        spans.push({
          range: [run.first, run.end],
          outcome: run.outcome,
          event: this.table.idAt(run.row),
          result: body.result,
          resultHash: body.resultHash,
          by: identity,
          actor,
          tookMs: body.tookMs,
          accepted: run.accepted,
          ...(run.raised && { raised: run.raised }),
          ...(body.shard && {
            shard: {
              event: this.table.idAt(run.row),
              range: [run.first, run.end],
              groups: body.shard.groups,
            },
          }),
          ...(this.votes !== undefined &&
            !body.shard && { checked: this.votes.checkOf(run.row, { identity, body }, job) }),
          ...(isAudited(this.manifest) && { checked: auditCheckOf(run, body) }),
        });
        last = run;
      }
    }
    return spans;
  }

  /**
   * Ranges of [from, end) without an outcome, in ascending order, at most `max`, none of them
   * across two batches. Items that an open job may still get count as undecided, because their
   * append may be on its way.
   */
  undecided(from: number, end: number, max: number): UndecidedSpan[] {
    const spans: UndecidedSpan[] = [];
    let joins = false;
    const put = (
      first: number,
      last: number,
      round: number,
      by: readonly IdentityId[],
    ): boolean => {
      const previous = spans.at(-1);
      if (
        joins &&
        previous?.range[1] === first &&
        previous.round === round &&
        sameList(previous.failedBy, by)
      ) {
        previous.range = [previous.range[0], last];
        return true;
      }
      if (spans.length >= max) return false;
      spans.push({ range: [first, last], round, failedBy: [...by] });
      joins = true;
      return true;
    };
    /**
     * Parts with a vote in progress keep their ranges, because only results for the same range are
     * compared.
     */
    const putParts = (
      batch: BatchFold,
      first: number,
      last: number,
      round: number,
      by: readonly IdentityId[],
    ): boolean => {
      let at = first;
      for (const { range, votes } of this.votes?.open.within(batch.id, round, [first, last]) ??
        []) {
        if (at < range[0] && !put(at, range[0], round, by)) return false;
        if (spans.length >= max) return false;
        spans.push({ range: [range[0], range[1]], round, failedBy: [...by], votes });
        joins = false;
        at = range[1];
      }
      return at === last || put(at, last, round, by);
    };
    for (const batch of this.#liveIn(from, end)) {
      joins = false;
      for (const [first, last] of batch.decided.gaps(
        Math.max(from, batch.first),
        Math.min(end, batch.end),
      )) {
        let at = first;
        for (const entry of batch.cells(first, last)) {
          if (at < entry.first && !putParts(batch, at, entry.first, 0, [])) return spans;
          if (!putParts(batch, entry.first, entry.end, entry.value.round, failedBy(entry.value)))
            return spans;
          at = entry.end;
        }
        if (at < last && !putParts(batch, at, last, 0, [])) return spans;
      }
    }
    joins = false;
    if (this.open && Math.max(from, this.items) < end) put(Math.max(from, this.items), end, 0, []);
    return spans;
  }

  /**
   * The checks that must still pass after every item is decided, in a job where trusted donors'
   * results count alone (rule 14).
   */
  closingChecks(): ClosingCheck[] {
    if (this.votes === undefined || this.#decided < this.items) return [];
    return (this.#closing ??= this.votes.closingChecks((row, range) =>
      this.#live.some((batch) => [...batch.decidedRuns(...range)].some((run) => run.row === row)),
    ));
  }

  /** The acting home, then its standbys. */
  get homes(): readonly GroupId[] {
    return this.#homed?.groups ?? [this.settings.home];
  }

  get term(): number {
    return this.#homed?.term ?? 0;
  }

  /** Who ran what, most items first, at most `max`. */
  contributors(max: number): DonorContribution[] {
    const itemsOf = new Map<IdentityId, number>();
    for (const batch of this.#live)
      for (const [identity, items] of batch.itemsOf)
        itemsOf.set(identity, (itemsOf.get(identity) ?? 0) + items);
    return [...this.#contributions]
      .map(([identity, contribution]) => ({
        identity,
        items: itemsOf.get(identity) ?? 0,
        ...contribution,
      }))
      .toSorted((a, b) => b.items - a.items || (a.identity < b.identity ? -1 : 1))
      .slice(0, max);
  }

  *teamContributions(): Generator<{
    identity: IdentityId;
    team: string;
    items: number;
    parts: number;
  }> {
    for (const [teamKey, parts] of this.#partsForTeams)
      yield {
        ...parseTeamKey(teamKey),
        items: this.#live.reduce((sum, batch) => sum + (batch.itemsForTeams.get(teamKey) ?? 0), 0),
        parts,
      };
  }

  /** The batches with items in [from, end). Calls that are submitted singly make thousands. */
  #liveIn(from: number, end: number): BatchFold[] {
    return this.#live.slice(
      partitionPoint(this.#live, (batch) => batch.end <= from),
      partitionPoint(this.#live, (batch) => batch.first < end),
    );
  }

  get #decided(): number {
    return this.#count().decided;
  }

  #count(): { decided: number; failed: number; withdrawn: number } {
    const total = (of: (batch: BatchFold) => number) =>
      this.#live.reduce((sum, batch) => sum + of(batch), 0);
    return (this.#counts ??= {
      decided: total(({ decided }) => decided.size),
      failed: total(({ failed }) => failed),
      withdrawn: total(({ withdrawn }) => withdrawn),
    });
  }

  /**
   * How many identities must fail at an item: `itemAttemptsMax`, or all of the job's donors if they
   * are fewer. An item should not fail because one machine cannot run it.
   */
  #failureQuorum(): number {
    if (this.votes !== undefined) return 0;
    return Math.min(itemAttemptsMax, this.#contributions.size);
  }

  #addComputed(row: number, event: ComputedEvent, changes: ChangeCollector): void {
    const acceptances = this.#acceptances.ofNew(row);
    const { batch, range, shard, failed, tookMs } = event.body;
    this.work.add(event.body);
    if (shard === undefined && tookMs >= this.manifest.itemMs * countItems(failed))
      for (const [first, end] of failed) this.#timedOut.add(first, end);
    if (shard === undefined) this.#credit(event, changes);
    else this.leases.close(shard.lease, subtract([range], shard.gaps));
    if (shard?.unsteady !== undefined) this.#nondeterministic?.report(shard.unsteady);
    if (batch === undefined || this.#batches.has(batch)) {
      this.#addToBatch(row, event, acceptances, changes);
      return;
    }
    const early = this.#early.get(batch);
    if (early === undefined) this.#early.set(batch, [row]);
    else early.push(row);
  }

  #credit(event: ComputedEvent, changes: ChangeCollector): void {
    const failureQuorum = this.#failureQuorum();
    let contribution = this.#contributions.get(event.identity);
    if (contribution === undefined)
      this.#contributions.set(event.identity, (contribution = { parts: 0, tookMs: 0 }));
    contribution.parts += 1;
    contribution.tookMs += event.body.tookMs;
    const teamKey = teamKeyOf(event);
    if (teamKey !== undefined)
      this.#partsForTeams.set(teamKey, (this.#partsForTeams.get(teamKey) ?? 0) + 1);
    if (this.#failureQuorum() !== failureQuorum)
      for (const each of this.#batches.values()) each.redecide(this.#changesOf(each, changes));
  }

  #addToBatch(
    row: number,
    event: ComputedEvent,
    acceptances: readonly AcceptedSpan[],
    changes: ChangeCollector,
  ): void {
    const batch = event.body.batch ?? null;
    const fold = this.#batches.get(batch)!;
    if (fold.add(row, event, acceptances, this.#changesOf(fold, changes))) this.#okEvents++;
    for (const acceptance of acceptances)
      if (fold.overlaps(event, acceptance)) this.#markAccepted(batch);
    if (event.body.shard === undefined)
      this.#applyVerdictChanges(
        this.votes?.addResult(this.table.idAt(row), row, event) ?? [],
        changes,
      );
  }

  #applyVerdictChanges(verdictChanges: readonly VerdictChange[], changes: ChangeCollector): void {
    const recounts = new Map<
      string,
      Pick<VerdictChange, 'batch' | 'round'> & { readonly ranges: VerdictChange['range'][] }
    >();
    for (const { batch, round, range, added, withdrawn } of verdictChanges) {
      const [fold, key] = [this.#batches.get(batch), `${batch} ${round}`];
      if (fold === undefined) continue;
      if (!withdrawn) for (const row of added) fold.count(row, this.#changesOf(fold, changes));
      else if (recounts.has(key)) recounts.get(key)!.ranges.push(range);
      else recounts.set(key, { batch, round, ranges: [range] });
    }
    // A recount includes everything that counts by then, so it comes last. It reads every event of
    // the round, so it is done once.
    for (const { batch, round, ranges } of recounts.values()) {
      const fold = this.#batches.get(batch)!;
      fold.recount(round, ranges, this.#changesOf(fold, changes));
    }
  }

  #addAcceptance(
    of: EventId,
    byRow: number,
    acceptance: AcceptedSpan,
    changes: ChangeCollector,
  ): void {
    const row = this.#acceptances.add(of, byRow, acceptance);
    if (row === undefined) return;
    const event = this.table.eventAt(row) as ComputedEvent;
    const batch = event.body.batch ?? null;
    const fold = this.#batches.get(batch);
    if (fold === undefined || !fold.overlaps(event, acceptance)) return;
    fold.accept(of, event, acceptance, this.#changesOf(fold, changes));
    this.#markAccepted(batch);
  }

  #markAccepted(batch: EventId | null): void {
    if (batch !== null) this.#chain.markAccepted(batch);
  }

  #addSetting(id: EventId, setting: SettingBody, changes: ChangeCollector): void {
    this.settings.add(id, setting);
    const { append, round } = setting;
    if (append !== undefined) {
      const fold = this.#createBatchFold({ batch: id, first: append.first, input: append.input });
      this.#batches.set(id, fold);
      for (const each of this.#rounds)
        fold.openRound(each.round, each.ranges, new ChangeCollector());
      fold.openRound(
        withdrawnRound,
        this.withdrawnRanges([fold.first, fold.end]),
        new ChangeCollector(),
      );
      for (const early of this.#early.get(id) ?? [])
        this.#addToBatch(
          early,
          this.table.eventAt(early) as ComputedEvent,
          this.#acceptances.of(early),
          changes,
        );
      this.#early.delete(id);
    }
    this.#chain.add(id, setting);
    if (round === undefined) return;
    this.#rounds.push(round);
    for (const batch of this.#batches.values())
      batch.openRound(round.round, round.ranges, this.#changesOf(batch, changes));
  }

  #withdraw(ranges: readonly Range[], changes: ChangeCollector): void {
    for (const range of ranges) this.#withdrawn.add(...range);
    for (const batch of this.#batches.values()) {
      const own = ranges.filter((range) => overlap(range, [batch.first, batch.end]));
      if (own.length > 0) batch.openRound(withdrawnRound, own, this.#changesOf(batch, changes));
    }
  }

  /** Changes are reported only for batches that count. */
  #changesOf(batch: BatchFold, changes: ChangeCollector): ChangeCollector {
    return this.#live.includes(batch) ? changes : new ChangeCollector();
  }

  /** If the append chain has changed, reports the difference in decided items. */
  #followChain(changes: ChangeCollector): void {
    if (this.#liveOf === this.batches) return;
    const before = this.#live;
    this.#liveOf = this.batches;
    this.#live = this.#liveBatches();
    const same = before.findIndex((batch, i) => batch !== this.#live[i]);
    const from = same < 0 ? before.length : same;
    const [was, is] = [decidedOf(before.slice(from)), decidedOf(this.#live.slice(from))];
    for (const [first, end] of is.spans())
      for (const [a, b] of was.gaps(first, end)) changes.decided.push([a, b]);
    for (const [first, end] of was.spans())
      for (const [a, b] of is.gaps(first, end)) changes.reopened.push([a, b]);
  }

  #liveBatches(): BatchFold[] {
    return this.batches.map(({ batch }) => this.#batches.get(batch)!);
  }

  #createBatchFold(batch: InputBatch): BatchFold {
    return new BatchFold(batch, {
      table: this.table,
      acceptancesOf: (row) => this.#acceptances.of(row),
      failureQuorum: () => this.#failureQuorum(),
      verdictAt: (row) => (this.votes === undefined ? 'ok' : this.votes.of(row)),
    });
  }

  /**
   * Counts the reports that the code cannot be loaded. Reports are capped for each donor, so that
   * none can fail a job alone.
   */
  #loadFailureCount(): number {
    const times = new Map<IdentityId, number>();
    for (const { identity } of this.#unloadable.values())
      times.set(identity, (times.get(identity) ?? 0) + 1);
    let sum = 0;
    for (const [identity, count] of times)
      sum += identity === this.manifest.submitter ? count : Math.min(count, itemAttemptsMax - 1);
    return sum;
  }

  #status(): JobStatus {
    return jobStatusOf(this, this.manifest, {
      isUnloadable: this.#okEvents === 0 && this.#loadFailureCount() >= itemAttemptsMax,
      nondeterministicItems: this.#nondeterministic?.decisiveCount(
        this.failed,
        this.#live,
        this.votes!,
      ),
      longItem: () =>
        this.#interruptions.first((item) => this.undecided(item, item + 1, 1).length > 0),
      timedOutItem: () => this.#firstTimedOut(),
    });
  }

  #firstTimedOut(): number | undefined {
    let scanned = 0;
    for (const [first, end] of this.#timedOut.spans()) {
      const [span] = this.undecided(first, end, 1);
      if (span !== undefined || ++scanned === timeoutsScannedMax) return span?.range[0];
    }
    return undefined;
  }
}

const decidedOf = (batches: readonly BatchFold[]): RangeSet =>
  rangeSetOf(batches.flatMap((batch) => [...batch.decided.spans()]));

const sameDecision = (a: DecidedRun, b: DecidedRun) =>
  a.row === b.row &&
  a.outcome === b.outcome &&
  a.accepted === b.accepted &&
  a.raised?.name === b.raised?.name &&
  !a.raised?.details &&
  !b.raised?.details;
const sameList = (a: readonly string[], b: readonly string[]) =>
  a.length === b.length && a.every((value, i) => value === b[i]);
