// The steward's loop (rule 8): surveys each open job, and carries out what `planSteward` decides.
import { hull } from '../../../../lib/collections/range-list.ts';
import type { GroupId, JobId } from '../../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../../lib/outcome.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import type { GroupsView } from '../../../../protocol/contracts/groups.ts';
import {
  ledgerContract,
  runsElsewhere,
  type JobSummary,
} from '../../../../protocol/contracts/ledger.ts';
import type { InputBatch } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import type { Platform } from '../../../../platform/ports.ts';
import type { DecisionLog } from '../decision-log.ts';
import { isJobActive } from '../job-predicates.ts';
import { liveParts, type GroupLoad } from '../load/group-load.ts';
import { warmUpMs, type LoadTracker } from '../load/load-tracker.ts';
import { planSteward, stewardRank, type Append } from '../planning/plan-steward.ts';
import { Stopwatch } from '../stopwatch.ts';
import { propagationMs, queueTimeoutMs } from '../timing.ts';
import { Allocator } from './allocator.ts';
import { JobSurveyor } from './job-surveyor.ts';

interface StewardedJob {
  readonly knownAt: number;
  readonly waiting: Stopwatch;
  allocator: Allocator | undefined;
  /** When the next check is due. */
  checkAt: number;
  isBusy: boolean;
}

export class StewardLoop {
  readonly #stewarded = new Map<JobId, StewardedJob>();
  readonly #surveyor: JobSurveyor;
  readonly #timer: Timer;
  #jobs = new Map<JobId, JobSummary>();
  #previousLoad: GroupLoad | undefined;
  #group: GroupId | undefined;
  #provisionalGroup: GroupId | null | undefined;
  /** When this tab joined its group, and when its job list first arrived, which may take long. */
  #joinedAt: number;
  #jobsLoadedAt = Infinity;
  /** The group in which this tab was the first member, and the wall time at which it was. */
  #founded: { readonly group: GroupId; readonly at: number } | undefined;

  constructor(
    private readonly context: ScopedBus & { readonly platform: Platform },
    private readonly tracker: LoadTracker,
    private readonly log: DecisionLog,
  ) {
    this.#surveyor = new JobSurveyor(context, tracker);
    this.#timer = new Timer(context.scope, () => this.#tick());
    this.#joinedAt = context.scope.now();
  }

  /** Call it when the members that the directory named have been contacted. */
  onJoined(): void {
    if (this.tracker.read().members.length > 1) return;
    this.#founded = { group: this.context.self.group(), at: this.context.scope.wall() };
  }

  onMembersChanged(): void {
    const group = this.context.self.group();
    if (group !== this.#group) this.#joinedAt = this.context.scope.now();
    this.#group = group;
    const load = this.tracker.read();
    // A member that has left may have held records, and one that has stopped loses its allocations.
    const hasLostMember = this.#previousLoad?.members.some((before) => {
      const after = load.members.find(({ peer }) => peer === before.peer);
      return after === undefined || (after.workers === 0 && before.workers > 0);
    });
    this.#previousLoad = load;
    if (hasLostMember === true) for (const job of this.#stewarded.keys()) this.#checkSoon(job);
  }

  setGroups(view: GroupsView): void {
    // Until the directory places it, a tab is its own group. That group ceases to exist afterwards.
    if (this.#provisionalGroup === undefined)
      this.#provisionalGroup = this.tracker.read().members.length <= 1 ? view.group : null;
  }

  setJobs(jobs: ReadonlyMap<JobId, JobSummary>): void {
    for (const { id, items, sharding } of jobs.values()) {
      const before = this.#jobs.get(id);
      // A new shard and the append that it refers to arrive in any order.
      const hasChanged = sharding?.version !== before?.sharding?.version || items !== before?.items;
      if (hasChanged && (sharding?.here ?? 0) > 0) this.#checkSoon(id);
    }
    this.#jobs = new Map(jobs);
    this.#jobsLoadedAt = Math.min(this.#jobsLoadedAt, this.context.scope.now());
    for (const id of this.#stewarded.keys()) {
      if (this.#isOpen(id)) continue;
      this.#stewarded.delete(id);
      // The item times stay while the job is active, for this group's next shard.
      this.tracker.onSurvey(id, { undecided: [], records: [], partItemsMin: 1, itemMsMax: 0 });
    }
    this.tracker.retainJobs((id) => jobs.has(id) && isJobActive(jobs.get(id)!));
    this.#schedule();
  }

  /** Short parts are used up long before the periodic check. */
  async onDecided(job: JobId, ranges: readonly Range[]): Promise<void> {
    if (!this.#isOpen(job)) return;
    await this.#surveyor.onDecided(job, ranges);
    this.#checkSoon(job);
  }

  /**
   * Called on the submitter: appends the first parts now, regardless of rank. Returns how many
   * parts the job has.
   */
  async submit(job: JobId): Promise<number> {
    if (!this.#jobs.has(job)) {
      const { jobs } = unwrap(await this.context.ask(ledgerContract.listJobs, { job })).body;
      const summary = jobs.find(({ id }) => id === job);
      if (summary === undefined)
        throw new FaultError('not-found', 'The job was not found in this tab.');
      this.#jobs.set(job, summary);
      this.#schedule();
    }
    const summary = this.#jobs.get(job)!;
    const stewarded = this.#stewardedFor(job);
    stewarded.isBusy = true;
    try {
      const batches = unwrap(await this.#surveyor.survey(summary));
      const queued = liveParts(this.tracker.read().job(job)).length;
      return queued + (await this.#act(summary, stewarded, batches, true));
    } finally {
      this.#endCheck(stewarded);
    }
  }

  #isOpen(id: JobId): boolean {
    const job = this.#jobs.get(id);
    return job !== undefined && isJobActive(job) && (!runsElsewhere(job) || this.#isStranded(job));
  }

  /** Whether the job was submitted before the directory placed this tab. */
  #isStranded({ away, home, manifest }: JobSummary): boolean {
    const isOwn = manifest.submitter === this.context.self.identity;
    return isOwn && away === true && home === this.#provisionalGroup;
  }

  #stewardedFor(id: JobId): StewardedJob {
    const stewarded = this.#stewarded.get(id) ?? {
      knownAt: this.context.scope.now(),
      waiting: new Stopwatch(),
      allocator: undefined,
      checkAt: -Infinity,
      isBusy: false,
    };
    this.#stewarded.set(id, stewarded);
    return stewarded;
  }

  /** The timer runs only while there is an open job. */
  #schedule(): void {
    if ([...this.#jobs.keys()].some((id) => this.#isOpen(id))) this.#timer.start(propagationMs / 4);
  }

  #tick(): void {
    this.#schedule();
    const now = this.context.scope.now();
    for (const job of this.#jobs.values()) {
      if (!this.#isOpen(job.id) || !this.#mayAct(job, now)) continue;
      const stewarded = this.#stewardedFor(job.id);
      if (!stewarded.isBusy && now >= stewarded.checkAt) void this.#check(job, stewarded);
    }
  }

  /**
   * A new member first has to learn the records. The first member has seen all those of a later job,
   * and no other member acts before it.
   */
  #mayAct({ manifest }: JobSummary, now: number): boolean {
    if (now - Math.max(this.#joinedAt, this.#jobsLoadedAt) >= warmUpMs) return true;
    return (
      this.#founded?.group === this.context.self.group() && manifest.createdAt >= this.#founded.at
    );
  }

  /** Only the first steward would act at once. */
  #checkSoon(job: JobId): void {
    if (stewardRank(this.tracker.read(), job) > 0) return;
    this.#stewardedFor(job).checkAt = -Infinity;
    this.#timer.startWithin(0);
  }

  #endCheck(stewarded: StewardedJob): void {
    stewarded.isBusy = false;
    // Another check was requested during this one.
    if (stewarded.checkAt === -Infinity) this.#timer.startWithin(0);
  }

  async #check(summary: JobSummary, stewarded: StewardedJob): Promise<void> {
    stewarded.isBusy = true;
    stewarded.checkAt = this.context.scope.now() + propagationMs;
    try {
      if (this.#isStranded(summary)) await this.#rehome(summary.id);
      const batches = await this.#surveyor.survey(summary);
      if (batches.ok) await this.#act(summary, stewarded, batches.value, false);
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      this.context.platform.report('warning', `No parts could be queued: ${error.message}`);
    } finally {
      this.#endCheck(stewarded);
    }
  }

  /** Returns how many parts it has appended. */
  async #act(
    summary: JobSummary,
    stewarded: StewardedJob,
    batches: readonly InputBatch[],
    isSubmitting: boolean,
  ): Promise<number> {
    const now = this.context.scope.now();
    const allocator = (stewarded.allocator ??= new Allocator(this.context, summary.id));
    const actions = planSteward(this.tracker.read(), {
      summary,
      batches,
      isSubmitting,
      knownMs: now - stewarded.knownAt,
      waitedMs: stewarded.waiting.elapsedMs(now),
      allocated: allocator.allocated,
      declined: allocator.declined,
    });
    const isWaiting = actions.some((one) => one.kind === 'wait' && one.reason !== 'submitter');
    stewarded.waiting.update(isWaiting, now);
    const allocation = actions.find((action) => action.kind === 'allocate');
    if (allocation !== undefined) allocator.allocate(allocation.peers);
    else if (!isSubmitting) stewarded.allocator = undefined;
    const appends = actions.filter((action) => action.kind === 'append');
    await this.#append(summary.id, appends);
    return appends.length;
  }

  async #rehome(job: JobId): Promise<void> {
    const body = { kind: 'setting' as const, version: 1, home: this.context.self.group() };
    const options = { timeoutMs: queueTimeoutMs };
    unwrap(await this.context.ask(ledgerContract.createEvent, { job, body }, options));
  }

  /** One append has one round. */
  async #append(job: JobId, appends: readonly Append[]): Promise<void> {
    for (const round of new Set(appends.map((append) => append.round))) {
      const parts = appends.filter((append) => append.round === round);
      const ranges = parts.map(({ range }) => hull([range]));
      const options = { timeoutMs: queueTimeoutMs };
      unwrap(await this.context.ask(queueContract.appendParts, { job, round, ranges }, options));
      for (const { reason, range, owner } of parts)
        this.log.add(job, { reason, range: [...range], ...(owner && { donor: owner }) });
    }
  }
}
