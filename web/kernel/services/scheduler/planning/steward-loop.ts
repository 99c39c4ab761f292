// The steward's loop (rule 8): checks each active job, and appends missing parts once this tab's
// rank is due.
import { subtract, union } from '../../../lib/collections/range-list.ts';
import type { GroupId, JobId, PeerId } from '../../../lib/ids.ts';
import { FaultError, success, unwrap, type Outcome } from '../../../lib/outcome.ts';
import { rendezvousRank } from '../../../lib/distributed/rendezvous-hashing.ts';
import { shardPartTargetMs, stewardDelayMs } from '../../../limits.ts';
import type { GroupsView } from '../../../protocol/contracts/groups.ts';
import { ledgerClient } from '../../../clients/ledger.ts';
import { isDormant, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { queueClient } from '../../../clients/queue.ts';
import type { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { InputBatch } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { Timer } from '../../../runtime/timer.ts';
import type { ServiceContext } from '../../../service.ts';
import { Allocator, type Allocations } from './member-allocation.ts';
import { medianRttMs } from '../../../protocol/median-rtt.ts';
import { favoursFastDonors, isJobActive } from '../job-predicates.ts';
import { timingsMax, type PartTiming } from './part-sizing.ts';
import { RecordDeadlines } from './record-deadlines.ts';
import {
  overdueAfterMs,
  planAppends,
  wasSplit,
  type PlannedAppend,
  type UndecidedRange,
} from './append-plan.ts';
import { claimDelayMs } from './claim-delay.ts';
import { DonorSpeeds } from './donor-speeds.ts';
import { copyAfterMs, findStragglers } from './speculative-execution.ts';

const checkEveryMs = 1_000;
const appendTimeoutMs = 30_000;
const lookupMax = 10_000;
/**
 * A tab that has just started or changed groups knows no records yet, and lets others act. They
 * leave it out of the ranking for as long.
 */
const warmUpMs = 2_000;
const firstSeenMax = 4_096;
/**
 * The submitter appends a job's first parts itself. Others that learn of the job before its parts
 * wait this long. Otherwise a single late message would cause everything to be queued and run
 * twice.
 */
const submitterFirstMs = stewardDelayMs;
const measuredRangesMax = 4;
const lookBackItems = 4_096;

interface StewardedJob {
  readonly knownAt: number;
  readonly recent: PartTiming[];
  readonly deadlines: RecordDeadlines;
  readonly speeds: DonorSpeeds;
  /** When the next check is due. */
  checkAt: number;
  /** Since when parts have been missing; undefined while none are. */
  missingSince: number | undefined;
  busy: boolean;
}

export class Stewardship {
  readonly #stewarded = new Map<JobId, StewardedJob>();
  #jobs = new Map<JobId, JobSummary>();
  #members: readonly Member[] = [];
  readonly #firstSeenAt = new Map<PeerId, number>();
  #groups: GroupsView | undefined;
  #provisionalGroup: GroupId | undefined;
  #ownWorkers = 0;
  readonly #startedAt: number;
  /** When the job list first arrived. Loading a ledger may take long. */
  #jobsLoadedAt = Infinity;
  #group: GroupId | undefined;
  /** When this tab joined its current group. */
  #joinedAt = -Infinity;
  readonly #timer: Timer;

  readonly #allocator: Allocator;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    allocations: Allocations,
    declines: (job: JobId) => boolean,
  ) {
    this.#allocator = new Allocator(context, allocations, declines);
    this.#timer = new Timer(context.scope, () => this.#tick());
    this.#startedAt = context.scope.now();
  }

  setMembers(members: readonly Member[]): void {
    const countAlive = () => this.#members.filter(({ status }) => status === 'alive').length;
    const aliveBefore = countAlive();
    this.#members = members;
    const now = this.context.platform.clock.now();
    for (const { peer } of members)
      if (!this.#firstSeenAt.has(peer)) this.#firstSeenAt.set(peer, now);
    const here = new Set(members.map(({ peer }) => peer));
    for (const oldest of this.#firstSeenAt.keys()) {
      if (this.#firstSeenAt.size <= firstSeenMax) break;
      if (!here.has(oldest)) this.#firstSeenAt.delete(oldest);
    }
    const group = this.context.self.group();
    if (group !== this.#group) this.#joinedAt = now;
    this.#group = group;
    this.#allocator.setMembers(members);
    // Records may have left with a member, and idle donors wait for their items.
    if (countAlive() < aliveBefore)
      for (const id of this.#stewarded.keys()) if (this.#rank(id) === 0) this.#checkSoon(id);
  }

  setGroups(view: GroupsView): void {
    // Until the directory places it, a tab is its own group. That group ceases to exist afterwards.
    if (this.#groups === undefined && this.#members.length <= 1)
      this.#provisionalGroup = view.group;
    this.#groups = view;
  }

  setWorkers(allowed: number): void {
    this.#ownWorkers = allowed;
  }

  setJobs(jobs: ReadonlyMap<JobId, JobSummary>): void {
    for (const { id, sharding } of jobs.values())
      if ((sharding?.here ?? 0) > (this.#jobs.get(id)?.sharding?.here ?? 0) && this.#rank(id) === 0)
        this.#checkSoon(id);
    this.#jobs = new Map(jobs);
    this.#jobsLoadedAt = Math.min(this.#jobsLoadedAt, this.context.platform.clock.now());
    for (const id of this.#stewarded.keys()) {
      if (this.#isOpen(id)) continue;
      this.#stewarded.delete(id);
      this.#allocator.release(id);
    }
    this.#schedule();
  }

  /** Measures how long the decided items took, and checks whether parts are running out. */
  async onDecided(job: JobId, ranges: readonly Range[]): Promise<void> {
    if (!this.#isOpen(job)) return;
    for (const [first] of ranges.slice(-measuredRangesMax)) await this.#measure(job, first, 8);
    if (this.#rank(job) === 0) this.#checkSoon(job);
  }

  /** How long this tab leaves a newly free part of the job to faster donors. */
  claimDelayMs(job: JobId, isBusy: boolean): number {
    if (!this.#isOpen(job) || !favoursFastDonors(this.#jobs.get(job)!)) return 0;
    const { peer } = this.context.self;
    return claimDelayMs({ peer, isBusy }, this.#members, this.#stewardedFor(job).speeds);
  }

  /**
   * Called on the submitter: appends the first parts now, regardless of rank. Returns how many
   * parts are waiting.
   */
  async submit(job: JobId): Promise<number> {
    if (!this.#jobs.has(job)) {
      const summary = unwrap(await ledgerClient.listJobs(this.context, { job })).body.jobs.find(
        ({ id }) => id === job,
      );
      if (summary === undefined)
        throw new FaultError('not-found', 'The job was not found in this tab.');
      this.#jobs.set(job, summary);
      this.#schedule();
    }
    const stewarded = this.#stewardedFor(job);
    stewarded.busy = true;
    try {
      const { plan, queued } = unwrap(await this.#plan(job, stewarded));
      await this.#append(job, plan);
      return queued + countOf(plan);
    } finally {
      this.#endCheck(stewarded);
    }
  }

  #isOpen(id: JobId): boolean {
    const job = this.#jobs.get(id);
    return job !== undefined && isJobActive(job) && (!isDormant(job) || this.#isStranded(job));
  }

  #isStranded({ away, home, manifest }: JobSummary): boolean {
    return (
      away === true &&
      home === this.#provisionalGroup &&
      manifest.submitter === this.context.self.identity
    );
  }

  #stewardedFor(id: JobId): StewardedJob {
    let stewarded = this.#stewarded.get(id);
    if (stewarded === undefined)
      this.#stewarded.set(
        id,
        (stewarded = {
          knownAt: this.context.platform.clock.now(),
          recent: [],
          deadlines: new RecordDeadlines(),
          speeds: new DonorSpeeds(),
          checkAt: -Infinity,
          missingSince: undefined,
          busy: false,
        }),
      );
    return stewarded;
  }

  /** Whether this tab has just started, joined this group, or received the job list. */
  get #isWarmingUp(): boolean {
    return (
      this.context.platform.clock.now() -
        Math.max(this.#startedAt, this.#joinedAt, this.#jobsLoadedAt) <
      warmUpMs
    );
  }

  /**
   * This tab's rank among the live members that are not new; 0 acts first. If this tab is new
   * itself, all of them count.
   */
  #rank(job: JobId): number {
    const { peer: self } = this.context.self;
    const now = this.context.platform.clock.now();
    const counts = ({ peer, status }: Member) =>
      status === 'alive' &&
      (peer === self || this.#isWarmingUp || now - this.#firstSeenAt.get(peer)! >= warmUpMs);
    return rendezvousRank(
      `steward ${job}`,
      self,
      this.#members.filter(counts).map(({ peer }) => peer),
    );
  }

  /** The timer runs only while there is an active job. */
  #schedule(): void {
    if ([...this.#jobs.keys()].some((id) => this.#isOpen(id))) this.#timer.start(checkEveryMs / 4);
  }

  #tick(): void {
    this.#schedule();
    const now = this.context.platform.clock.now();
    for (const id of this.#jobs.keys()) {
      if (this.#isOpen(id) && now >= this.#stewardedFor(id).checkAt) void this.#check(id);
    }
  }

  /** Short parts are used up long before the periodic check. */
  #checkSoon(job: JobId): void {
    this.#stewardedFor(job).checkAt = -Infinity;
    this.#timer.startWithin(0);
  }

  #endCheck(stewarded: StewardedJob): void {
    stewarded.busy = false;
    // Another check was requested during this one.
    if (stewarded.checkAt === -Infinity) this.#timer.startWithin(0);
  }

  async #check(job: JobId): Promise<void> {
    const { clock } = this.context.platform;
    const stewarded = this.#stewardedFor(job);
    if (stewarded.busy || !this.#isOpen(job) || this.#isWarmingUp) return;
    stewarded.busy = true;
    stewarded.checkAt = clock.now() + checkEveryMs;
    try {
      await this.#rehome(job);
      const planned = await this.#plan(job, stewarded);
      if (!planned.ok) return;
      const { plan, queued, waitMs } = planned.value;
      if (this.#rank(job) === 0) this.#allocator.update(job, queued + countOf(plan));
      else this.#allocator.release(job);
      if (plan.length === 0) {
        stewarded.missingSince = undefined;
        return;
      }
      if (queued === 0 && this.#isBeingSubmitted(job, stewarded)) return;
      stewarded.missingSince ??= clock.now();
      // Each steward gives the higher-ranked ones time to act. If one of them did, no parts are
      // missing.
      if (clock.now() - stewarded.missingSince < waitMs + this.#rank(job) * stewardDelayMs) return;
      stewarded.missingSince = undefined;
      await this.#append(job, plan);
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      this.context.platform.report('warning', `No parts could be queued: ${error.message}`);
    } finally {
      this.#endCheck(stewarded);
    }
  }

  #isBeingSubmitted(job: JobId, stewarded: StewardedJob): boolean {
    const { committed, manifest } = this.#jobs.get(job)!;
    // The summary lags behind the results.
    const hasResults = committed > 0 || stewarded.recent.length > 0;
    if (hasResults || this.context.platform.clock.now() - stewarded.knownAt >= submitterFirstMs)
      return false;
    return this.#members.some(
      ({ identity, status }) => identity === manifest.submitter && status === 'alive',
    );
  }

  async #plan(job: JobId, stewarded: StewardedJob) {
    const summary = this.#jobs.get(job)!;
    const decisions = await ledgerClient.listUndecided(this.context, {
      job,
      from: 0,
      max: lookupMax,
      scope: 'queueable',
    });
    if (!decisions.ok) return decisions;
    const records = await queueClient.listRecords(this.context, { job });
    if (!records.ok) return records;
    const { undecided, partItemsMin = 1 } = decisions.value.body;
    if (stewarded.recent.length === 0 && summary.committed > 0 && undecided.length > 0) {
      await this.#measure(job, Math.max(0, undecided[0]!.range[0] - lookBackItems), 256);
    }
    const batches = await this.#batches(summary, undecided);
    if (!batches.ok) return batches;
    const current = records.value.body.records.filter(({ range }) => !wasSplit(range, undecided));
    const now = this.context.platform.clock.now();
    const facts = { undecided: undecided.map(({ range }) => range), members: this.#members };
    const { live, defaulters } = stewarded.deadlines.check({
      ...facts,
      now,
      records: current,
      workers: this.#workers(),
      overdueAfterMs: (items) =>
        overdueAfterMs(items, summary.manifest.itemMs, stewarded.recent, partItemsMin),
    });
    for (const donor of defaulters) stewarded.speeds.onOverdue(donor);
    const stragglers = favoursFastDonors(summary)
      ? findStragglers({
          ...facts,
          records: live,
          ageMsOf: (record) => stewarded.deadlines.ageMs(record, now),
          speeds: stewarded.speeds,
        })
      : [];
    const covered = union(live.map(({ range }) => range));
    const plan = planAppends({
      batches: batches.value,
      undecided,
      queued: subtract(covered, stragglers),
      waiting: live.filter(({ state }) => state === 'waiting').length,
      workers: this.#workers(),
      rttMs: medianRttMs(this.#members),
      recent: stewarded.recent,
      partItemsMin,
      ...(summary.sharding !== undefined && { partMs: shardPartTargetMs }),
    });
    const waitMs = stragglers.length > 0 ? copyAfterMs : 0;
    return success({ plan, queued: live.length, waitMs });
  }

  /**
   * A job that was submitted before the directory placed this tab gets its present group as its
   * home.
   */
  async #rehome(job: JobId): Promise<void> {
    if (!this.#isStranded(this.#jobs.get(job)!)) return;
    const body = { kind: 'setting' as const, version: 1, home: this.context.self.group() };
    unwrap(
      await ledgerClient.createEvent(this.context, { job, body }, { timeoutMs: appendTimeoutMs }),
    );
  }

  /** The batches of input that hold the undecided items. */
  async #batches(
    { id, manifest }: JobSummary,
    undecided: readonly UndecidedRange[],
  ): Promise<Outcome<readonly InputBatch[]>> {
    if (manifest.open !== true || undecided.length === 0)
      return success([{ batch: null, first: 0, input: manifest.input }]);
    const [from, end] = [undecided[0]!.range[0], undecided.at(-1)!.range[1]];
    const reply = await ledgerClient.listBatches(this.context, {
      job: id,
      from,
      end,
    });
    return reply.ok ? success(reply.value.body.batches) : reply;
  }

  async #append(job: JobId, plan: readonly PlannedAppend[]): Promise<void> {
    for (const { round, ranges } of plan) {
      unwrap(
        await queueClient.appendParts(
          this.context,
          { job, round, ranges: ranges.map(([first, end]): [number, number] => [first, end]) },
          { timeoutMs: appendTimeoutMs },
        ),
      );
    }
  }

  #workers(): number {
    const others = this.#members.filter(
      ({ peer, status }) => peer !== this.context.self.peer && status === 'alive',
    );
    return others.reduce(
      (sum, { offer }) => sum + (offer?.sandbox.workersAllowed ?? 0),
      this.#ownWorkers,
    );
  }

  /**
   * Adds how long the decided items from `from` on took. All spans of one event count as one part.
   */
  async #measure(job: JobId, from: number, max: number): Promise<void> {
    const reply = await ledgerClient.listDecided(this.context, {
      job,
      from,
      max,
      view: 'local',
    });
    if (!reply.ok) return;
    const byEvent = new Map<string, PartTiming & { actor: PeerId }>();
    const first = reply.value.body.spans[0]?.event;
    for (const { event, range, tookMs, actor } of reply.value.body.spans) {
      // If only a few spans were requested, only the event that begins there is new.
      if (max <= timingsMax && event !== first) continue;
      const items = (byEvent.get(event)?.items ?? 0) + range[1] - range[0];
      byEvent.set(event, { items, tookMs, actor });
    }
    const { recent, speeds, deadlines } = this.#stewardedFor(job);
    for (const part of byEvent.values()) {
      speeds.onResult(part.actor, part);
      deadlines.onResult(part.actor);
    }
    recent.push(...[...byEvent.values()].slice(-timingsMax));
    recent.splice(0, recent.length - timingsMax);
  }
}

const countOf = (plan: readonly PlannedAppend[]) =>
  plan.reduce((sum, { ranges }) => sum + ranges.length, 0);
