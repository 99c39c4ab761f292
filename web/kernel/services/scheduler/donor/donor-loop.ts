// The donor's loop: claims parts ahead of need, hands them to the part runner, and ends their claims.
// Claiming continues while other parts run and commit.
import type { JobId, RecordId } from '../../../lib/ids.ts';
import { pacedEvery } from '../../../pace.ts';
import { executorContract, type Running } from '../../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { queueContract, type Claim } from '../../../protocol/contracts/queue.ts';
import type { ResourceState } from '../../../protocol/contracts/resources.ts';
import type { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { hasCheckpoints, isVoted } from '../../../protocol/jobs/job-manifest.ts';
import type { ExclusionCode } from '../../../protocol/donors/job-exclusions.ts';
import type { ReasonCode } from '../../../protocol/donors/idle-reasons.ts';
import type { ServiceContext } from '../../../service.ts';
import type { ClaimAdvice } from './claim-advice.ts';
import { Verifier } from '../verification/verifier.ts';
import { ClaimPacer } from './claim-pacer.ts';
import { Committer } from '../commit/committer.ts';
import { exclusionOf, excludesSameJobs, exclusionCodeOf } from './exclusion-reason.ts';
import { backloggedJobOf, FairShare, type BackloggedJob } from './fair-share.ts';
import { countSpanItems } from '../balancing/shedding-plan.ts';
import { ContributionCounter } from './contribution-counter.ts';
import { WorkShedder } from '../balancing/work-shedder.ts';
import { LongRunPreemptor, type LocalPart } from '../balancing/long-run-preemptor.ts';
import { ItemMigrator } from '../balancing/item-migrator.ts';
import { isJobActive, mayHaveWork, hasUndecidedItems } from '../job-predicates.ts';
import { ItemDeferral } from './item-deferral.ts';
import { MemoryBudget } from './memory-budget.ts';
import { PartRunner, type ClaimedPart } from './part-runner.ts';
import { ReceiptStore } from './receipt-store.ts';
import { JobBackoff } from './job-backoff.ts';
import { CheckpointManager } from '../checkpoints/checkpointer.ts';
import { UnloadableReporter } from './unloadable-reporter.ts';
import { lookUpUndecided } from './look-up-undecided.ts';
import { idleReasonOf } from './idle-reason.ts';
import { claimEndingOf, type PartOutcome } from './claim-ending.ts';

const claimsInFlightMax = 4;
/** How long a tab whose cores are all in long runs leaves a new part to donors of any rank. */
const blockedClaimDelayMs = 1_000;
/**
 * How many parts may be committing while others run. With more than that, no further ones are
 * claimed.
 */
const commitsMax = (workers: number) => 2 * workers + 4;
export class DonorLoop {
  readonly contribution = new ContributionCounter();
  readonly receipts: ReceiptStore;
  readonly migrator: ItemMigrator;
  readonly #committer: Committer;
  readonly #verifier: Verifier;
  readonly #claimed = new Map<RecordId, ClaimedPart>();
  readonly #memory = new MemoryBudget(() => [...this.#claimed.values()]);
  readonly #fairShare: FairShare;
  readonly #shedder: WorkShedder<ClaimedPart>;
  readonly #preemptor: LongRunPreemptor;
  readonly #backoff: JobBackoff;
  readonly #pacer: ClaimPacer;
  readonly #runner: PartRunner;
  readonly #deferral: ItemDeferral;
  readonly #unloadable: UnloadableReporter;
  #jobs = new Map<JobId, JobSummary>();
  #members: readonly Member[] = [];
  #resources: ResourceState | undefined;
  #claimsInFlight = 0;
  #waiting = 0;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly changed: () => void,
    private readonly advice: ClaimAdvice,
  ) {
    this.#backoff = new JobBackoff(context.platform.clock);
    this.#committer = new Committer(
      context,
      this.#backoff,
      (id) => !context.scope.isClosed && this.#jobs.has(id) && !this.#hasEnded(id),
      (id) => this.#jobs.get(id)?.sharding !== undefined,
    );
    this.#verifier = new Verifier(context, this.#committer, {
      mayRun: (id) =>
        this.#allowed() > 0 &&
        this.#jobs.has(id) &&
        isJobActive(this.#jobs.get(id)!) &&
        !this.declines(id),
      ran: (job, { ended, workerMs }) => {
        this.contribution.addWorkerTime(workerMs);
        if (ended !== 'no-engine')
          this.receipts.add(job, { ended, cpuMs: workerMs, items: 0, failed: 0, bytes: 0 });
      },
    });
    const { clock, storage, report } = context.platform;
    this.#deferral = new ItemDeferral(context, clock, () => this.#members);
    this.#unloadable = new UnloadableReporter(clock, context, this.#committer, this.#backoff);
    this.#pacer = new ClaimPacer(clock, () => this.#pump());
    const checkpoints = new CheckpointManager(
      context,
      () => this.#resources?.limits.uploadMiBPerDay ?? 0,
      () => this.#resources?.today.uploadMiB ?? 0,
    );
    this.migrator = new ItemMigrator(context, checkpoints, {
      members: () => this.#members,
      isFreeFor: (job) =>
        this.counts().running < this.#allowed() && !this.#finishing() && this.#accepts(job),
      mayMove: (job) => this.#jobs.has(job) && !isVoted(this.#jobs.get(job)!.manifest),
      itemMs: (job) => this.#shedder.itemMs(job),
      leave: (job, item) => this.#shedder.releasePartOf(job, item),
    });
    this.receipts = new ReceiptStore(context.scope, storage, (message) =>
      report('warning', message),
    );
    this.#fairShare = new FairShare(
      (submitter) =>
        submitter === context.self.identity ||
        this.#resources?.limits.follow.includes(submitter) === true,
    );
    this.#shedder = new WorkShedder(context, {
      allowed: () => this.#allowed(),
      members: () => this.#members,
      // Only results for the same range are compared, so the parts of checked jobs are never split.
      claimedParts: () => [...this.#claimed.values()].filter(({ job }) => !isVoted(job.manifest)),
      release: (matches) => {
        for (const claimedPart of matches) claimedPart.isShed = true;
        this.#stopRuns((claimedPart) => matches.includes(claimedPart));
      },
    });
    this.#preemptor = new LongRunPreemptor(context, {
      members: () => this.#members,
      runnableJobs: () =>
        [...this.#jobs.values()].filter((job) => hasUndecidedItems(job) && this.#accepts(job.id)),
      parts: () => this.#localParts(),
      preempt: (records) => {
        for (const record of records) this.#claimed.get(record)!.isPreempted = true;
        this.#stopRuns(({ isPreempted }) => isPreempted);
      },
    });
    this.#runner = new PartRunner(
      context,
      {
        backoff: this.#backoff,
        checkpoints,
        committer: this.#committer,
        contribution: this.contribution,
        deferral: this.#deferral,
        preemptor: this.#preemptor,
        receipts: this.receipts,
        shedder: this.#shedder,
        unloadable: this.#unloadable,
        verifier: this.#verifier,
      },
      {
        allowed: () => this.#allowed(),
        members: () => this.#members,
        job: (id) => this.#jobs.get(id),
        hasEnded: (id) => this.#hasEnded(id),
        pendingItems: (id) => this.#pendingItems(id),
        onRunEnded: (id, blobs) => {
          this.#memory.measure(id, blobs);
          this.#pacer.onQueueChanged(this.#waiting);
          this.#pump();
        },
        releaseUnstarted: (id) =>
          this.#stopRuns(({ claim }) => claim.job === id && !this.#shedder.hasBegun(claim.record)),
      },
    );
  }

  start(): void {
    void this.receipts.load();
    pacedEvery(this.context, 500, () => this.#tick());
    this.context.scope.defer(() => this.#stop());
  }

  #stop(): void {
    for (const claimedPart of this.#claimed.values()) {
      claimedPart.stopping = true;
      // A part that has not started has nothing to commit, so it can be released before this tab
      // closes.
      if (claimedPart.phase === 'running' && !this.#shedder.hasBegun(claimedPart.claim.record))
        this.#endClaim(claimedPart.claim, { kind: 'declined' });
    }
    if (this.#claimed.size > 0)
      void this.context.ask(executorContract, 'runs', 'delete', { records: null });
  }

  setTeam(mark: string | null): void {
    this.#committer.team = mark;
  }

  setRunning(running: readonly Running[]): void {
    this.#shedder.setRunning(running);
    this.migrator.setRunning(running);
  }

  setMembers(members: readonly Member[]): void {
    this.#members = members;
  }

  setResources(state: ResourceState): void {
    const before = this.#allowed();
    const isSameExclusion = excludesSameJobs(this.#resources, state);
    this.#resources = state;
    if (!isSameExclusion) this.#stopRuns(({ job }) => this.#excluded(job) !== '');
    this.#verifier.tick(this.#jobs, this.#members);
    // The executor stops its workers by itself. This releases the parts that are only waiting for a
    // slot.
    const after = this.#allowed();
    if (after === 0 && before > 0) this.#stopRuns(() => true);
    else if (after < before) this.#releaseSurplus(this.#claimsMax());
    this.changed();
    this.#pump();
  }

  setJobs(jobs: ReadonlyMap<JobId, JobSummary>): void {
    // A new job's parts may have been announced before the job itself.
    if ([...jobs.keys()].some((id) => !this.#jobs.has(id))) this.#pacer.onQueueChanged(1);
    for (const claimedPart of this.#claimed.values())
      if (
        jobs.get(claimedPart.job.id)?.sharding?.version !==
        this.#jobs.get(claimedPart.job.id)?.sharding?.version
      )
        void this.#stopIfRevoked(claimedPart);
    this.#jobs = new Map(jobs);
    this.#stopRuns(({ claim }) => {
      const job = this.#jobs.get(claim.job);
      return job === undefined || !isJobActive(job);
    });
    this.#backoff.retainOnly(this.#jobs);
    this.#verifier.tick(this.#jobs, this.#members);
    this.#unloadable.retainOnly(this.#jobs);
    this.#pump();
  }

  /** This many parts may be claimable. */
  onQueueChanged(waiting: number): void {
    this.#shedder.setWaiting(waiting);
    this.#pacer.mayHaveParts = waiting > 0;
    this.#pacer.onQueueChanged(waiting);
    this.#pump();
  }

  /** The queue could not renew these claims, so another donor may own the parts by now. */
  onClaimsLost(records: readonly RecordId[]): void {
    const lost = new Set(records);
    this.#stopRuns(({ claim }) => lost.has(claim.record));
  }

  counts(): { claimed: number; running: number } {
    const runningNow = [...this.#claimed.values()].filter(
      ({ phase }) => phase === 'running',
    ).length;
    return { claimed: this.#claimed.size, running: Math.min(runningNow, this.#allowed()) };
  }

  /** A message for the donor that says why nothing runs here; '' while something does. */
  idleReason(): string {
    return idleReasonOf({
      mayRun: this.#allowed() > 0,
      reason: this.#resources?.reason.sentence,
      claimed: this.#claimed.size,
      jobs: [...this.#jobs.values()],
      isExcluded: (job) => this.#excluded(job) !== '',
      backoffReasonOf: (id) => this.#backoff.get(id)?.reason,
      claimable: this.#waiting,
    });
  }

  /** Why nothing of this job runs here, for its submitter. */
  exclusionOf(id: JobId): ExclusionCode | ReasonCode {
    const job = this.#jobs.get(id);
    return exclusionOf({
      self: this.context.self.identity,
      job,
      hasWork: job !== undefined && hasUndecidedItems(job),
      resources: this.#resources,
      backoff: this.#backoff.get(id)?.code,
      others: this.#claimed.size,
      claimable: this.#waiting,
    });
  }

  /** Whether the donor has excluded the job, or allows less memory than it needs. */
  declines = (id: JobId): boolean =>
    this.#jobs.has(id) && this.#excluded(this.#jobs.get(id)!) !== '';

  readonly #excluded = (job: JobSummary) =>
    exclusionCodeOf(job, this.#resources, this.context.self.identity);

  readonly #accepts = (id: JobId) =>
    this.#jobs.has(id) && !this.declines(id) && this.#backoff.get(id) === undefined;

  #finishing(): boolean {
    return this.#resources?.finishing === true;
  }

  #allowed(): number {
    return this.context.scope.isClosed ? 0 : (this.#resources?.workersAllowed ?? 0);
  }

  /**
   * Retains `count` claimed parts. Of those that have not started, the latest are released first.
   */
  #releaseSurplus(count: number): void {
    const running = [...this.#claimed.values()].filter(
      ({ phase, stopping }) => phase === 'running' && !stopping,
    );
    const ahead = running.filter(({ claim }) => !this.#shedder.hasBegun(claim.record));
    const surplus = new Set(
      ahead.slice(Math.max(0, ahead.length - Math.max(0, running.length - count))),
    );
    this.#stopRuns((claimedPart) => surplus.has(claimedPart));
  }

  #localParts(): LocalPart[] {
    return [...this.#claimed.values()]
      .filter(({ phase, stopping }) => phase === 'running' && !stopping)
      .map(({ claim: { record }, job, preemptedBefore }) => ({
        record,
        job,
        ranMs: this.#shedder.ranMs(record),
        isProtected:
          !hasCheckpoints(job.manifest) &&
          preemptedBefore.includes(this.#shedder.currentItem(record) ?? -1),
      }));
  }

  #pendingItems(job: JobId): number {
    const parts = [...this.#claimed.values()].filter(({ claim }) => claim.job === job);
    return countSpanItems(parts.flatMap(({ runnable = [] }) => runnable));
  }

  /** How many parts may be claimed: one to run on each core, and one ahead. */
  #claimsMax(): number {
    return 2 * this.#allowed() - this.#preemptor.blockedCores;
  }

  async #stopIfRevoked(claimedPart: ClaimedPart): Promise<void> {
    if ((await lookUpUndecided(this.context, claimedPart.claim))?.spans.length === 0)
      this.#stopRuns((other) => other === claimedPart);
  }

  #stopRuns(matches: (claimedPart: ClaimedPart) => boolean): void {
    const records: RecordId[] = [];
    for (const claimedPart of this.#claimed.values()) {
      if (claimedPart.phase !== 'running' || claimedPart.stopping || !matches(claimedPart))
        continue;
      claimedPart.stopping = true;
      records.push(claimedPart.claim.record);
    }
    for (let i = 0; i < records.length; i += 256)
      void this.context.ask(executorContract, 'runs', 'delete', {
        records: records.slice(i, i + 256),
      });
  }

  #tick(): void {
    this.#pump();
    this.#shedder.tick();
    this.#releaseSurplus(this.#claimsMax());
    void this.#preemptor.tick();
    this.#verifier.tick(this.#jobs, this.#members);
    this.migrator.tick();
  }

  #pump(): void {
    const workers = this.#allowed();
    // While this tab is finishing, it begins nothing new.
    if (workers === 0 || this.#finishing()) return;
    const phases = [...this.#claimed.values()].map(({ phase }) => phase);
    const running = phases.filter((phase) => phase === 'running').length;
    if (!this.#pacer.ready()) return;
    if (phases.length - running > commitsMax(workers)) return;
    for (
      let slots = this.#claimsMax() - running - this.#claimsInFlight;
      slots > 0 && this.#claimsInFlight < claimsInFlightMax;
      slots--
    ) {
      const preference = this.#preference();
      // With no eligible job, claiming stops. A new job restarts it, as does the poll once a
      // backoff has ended.
      if (preference.length === 0) {
        this.#waiting = 0;
        return;
      }
      const isBusy = running + this.#claimsInFlight >= workers;
      this.#claimsInFlight++;
      void this.#claim(preference, isBusy).finally(() => {
        this.#claimsInFlight--;
        this.#pump();
      });
    }
  }

  async #claim(preference: readonly BackloggedJob[], isBusy: boolean): Promise<void> {
    const jobs = preference.map(({ id }) => id);
    const delayMsMin = isBusy && this.#shedder.isBlocked ? blockedClaimDelayMs : 0;
    const delaysMs = jobs.map((id) => Math.max(delayMsMin, this.advice.claimDelayMs(id, isBusy)));
    const reply = await this.context.ask(
      queueContract,
      'claims',
      'create',
      { jobs, delaysMs },
      { timeoutMs: 30_000 },
    );
    const claim = reply.ok ? reply.value.body.claim : null;
    this.#waiting = reply.ok ? reply.value.body.waiting : 0;
    if (claim === null) {
      this.#pacer.onClaimFailed(reply.ok ? reply.value.body : undefined);
      this.changed();
      return;
    }
    this.#pacer.onClaimed();
    const job = this.#jobs.get(claim.job);
    if (
      job === undefined ||
      !isJobActive(job) ||
      this.#excluded(job) !== '' ||
      this.#allowed() === 0 ||
      this.#finishing() ||
      !this.#hasRoomFor(job) ||
      this.#claimed.has(claim.record)
    )
      return this.#endClaim(claim, { kind: 'declined' });
    const { submitter } = job.manifest;
    const skipped = new Set(
      preference.slice(0, jobs.indexOf(claim.job)).map((backlogged) => backlogged.submitter),
    );
    skipped.delete(submitter);
    const claimedPart: ClaimedPart = {
      claim,
      job,
      debit: this.#fairShare.onPartClaimed(submitter, skipped),
      phase: 'running',
      stopping: false,
      isShed: false,
      isPreempted: false,
      preemptedBefore: [],
      runnable: undefined,
      workerMs: 0,
      resultBytes: 0,
      shortenedTo: undefined,
      shedFrom: undefined,
      shedding: undefined,
    };
    this.#claimed.set(claim.record, claimedPart);
    this.changed();
    void this.#runner
      .run(claimedPart)
      .then((outcome) => this.#endClaim(claim, outcome))
      .finally(() => {
        this.#claimed.delete(claim.record);
        this.#fairShare.onPartEnded(claimedPart.debit, claimedPart.workerMs);
        this.changed();
        this.#pump();
      });
  }

  #preference(): BackloggedJob[] {
    const backlogged = [...this.#jobs.values()]
      .filter(
        (job) =>
          mayHaveWork(job, this.#pacer.mayHaveParts) &&
          this.#excluded(job) === '' &&
          this.#backoff.get(job.id) === undefined &&
          !this.#memory.hasCommitBacklog(job.id, this.#allowed(), this.context.scope.now()) &&
          this.#hasRoomFor(job) &&
          !this.#preemptor.isSaturated(job.manifest.submitter),
      )
      // A job that this tab was not allocated to is not claimed ahead of need.
      .filter(({ id }) => this.#claimed.size === 0 || this.advice.allocated(id) !== false)
      .map(backloggedJobOf);
    return this.#fairShare.order(backlogged);
  }

  #hasRoomFor(job: JobSummary): boolean {
    return this.#memory.hasRoomFor(job, this.#resources?.limits.memoryMiB ?? 0);
  }

  #hasEnded(id: JobId): boolean {
    const state = this.#jobs.get(id)?.state;
    return state === 'cancelled' || state === 'failed' || state === 'done';
  }

  #endClaim(claim: Claim, outcome: PartOutcome): void {
    const { how, avoidMs } = claimEndingOf(outcome);
    if (how === 'done') this.#deferral.delete(claim.record);
    const successor = this.migrator.takeTarget(claim.record);
    void this.context.ask(queueContract, 'claims', 'delete', {
      record: claim.record,
      how,
      avoidMs,
      ...(successor && { successor }),
    });
  }
}
