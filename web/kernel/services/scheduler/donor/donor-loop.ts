// The donor's loop: claims parts ahead of need, hands them to the part runner, and ends their claims.
// Claiming continues while other parts run and commit.
import type { JobId } from '../../../lib/ids.ts';
import type { MemoryShortfall } from '../../../lib/jobs/activity.ts';
import { pacedEvery } from '../../../pace.ts';
import type { MemoryState, Running } from '../../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { queueClient } from '../../../clients/queue.ts';
import type { Claim } from '../../../protocol/contracts/queue.ts';
import type { ResourceState } from '../../../protocol/contracts/resources.ts';
import type { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { isVoted } from '../../../protocol/jobs/job-manifest.ts';
import type { ExclusionCode } from '../../../protocol/donors/job-exclusions.ts';
import type { ReasonCode } from '../../../protocol/donors/idle-reasons.ts';
import type { ServiceContext } from '../../../service.ts';
import type { ClaimAdvice } from './claim-advice.ts';
import { Verifier } from '../verification/verifier.ts';
import { ClaimPacer } from './claim-pacer.ts';
import { Committer } from '../commit/committer.ts';
import { ClaimedPart } from './claimed-part.ts';
import { ClaimedParts } from './claimed-parts.ts';
import { DonorView } from './donor-view.ts';
import { refusalOf, type Refusal } from '../selection/eligibility.ts';
import {
  backloggedJobOf,
  FairShare,
  type BackloggedJob,
  type FairShareDebit,
} from '../selection/fair-share.ts';
import { ContributionCounter } from './contribution-counter.ts';
import { WorkShedder } from './work-shedder.ts';
import { LongRunPreemptor } from './long-run-preemptor.ts';
import { ItemMigrator } from '../balancing/item-migrator.ts';
import { isJobActive, mayHaveWork, hasUndecidedItems } from '../job-predicates.ts';
import { ItemDeferral } from './item-deferral.ts';
import { MemoryBudget } from './memory-budget.ts';
import { PartRunner } from './part-runner.ts';
import { ReceiptStore } from './receipt-store.ts';
import { JobBackoff } from '../selection/job-backoff.ts';
import { CheckpointManager } from '../checkpoints/checkpointer.ts';
import { UnloadableReporter } from './unloadable-reporter.ts';
import { RunSupervisor } from './run-supervisor.ts';
import { idleReasonOf } from '../selection/idle-reason.ts';
import { claimEndingOf, type PartOutcome } from './claim-ending.ts';

const claimsInFlightMax = 4;
/** How long a tab whose cores are all in long runs leaves a new part to donors of any rank. */
const blockedClaimDelayMs = 1_000;
/**
 * How many parts may be committing while others run. With more than that, no further ones are
 * claimed.
 */
const commitsMax = (workers: number) => 2 * workers + 4;
/** The results of this many submitters may wait for storage, each with `commitsMax` parts. */
const stalledSubmittersMax = 4;

export class DonorLoop {
  readonly contribution = new ContributionCounter();
  readonly receipts: ReceiptStore;
  readonly checkpoints: CheckpointManager;
  readonly migrator: ItemMigrator;
  readonly supervisor: RunSupervisor;
  readonly #committer: Committer;
  readonly #verifier: Verifier;
  readonly #view: DonorView;
  readonly #parts: ClaimedParts;
  readonly #memory: MemoryBudget;
  readonly #fairShare: FairShare;
  readonly #shedder: WorkShedder;
  readonly #preemptor: LongRunPreemptor;
  readonly #backoff: JobBackoff;
  readonly #pacer: ClaimPacer;
  readonly #runner: PartRunner;
  readonly #deferral: ItemDeferral;
  readonly #unloadable: UnloadableReporter;
  #claimsInFlight = 0;
  #waiting = 0;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly changed: () => void,
    private readonly advice: ClaimAdvice,
  ) {
    const view = (this.#view = new DonorView(context.scope));
    const parts = (this.#parts = new ClaimedParts(context, context.scope));
    this.supervisor = new RunSupervisor(context, parts);
    this.#memory = new MemoryBudget(parts);
    this.#backoff = new JobBackoff(context.platform.clock);
    this.#committer = new Committer(
      context,
      this.#backoff,
      (id) => !context.scope.isClosed && view.jobs.has(id) && !view.hasEnded(id),
      (id) => view.jobs.get(id)?.sharding !== undefined,
    );
    this.#verifier = new Verifier(context, this.#committer, {
      mayRun: (id) =>
        view.workers > 0 &&
        view.jobs.has(id) &&
        isJobActive(view.jobs.get(id)!) &&
        !this.declines(id),
      ran: (job, { ended, workerMs }) => {
        this.contribution.addWorkerTime(workerMs);
        if (ended !== 'no-engine')
          this.receipts.add(job, { ended, cpuMs: workerMs, items: 0, failed: 0, bytes: 0 });
      },
    });
    const { clock, storage, report } = context.platform;
    this.#deferral = new ItemDeferral(context, clock, () => view.members);
    this.#unloadable = new UnloadableReporter(clock, context, this.#committer, this.#backoff);
    this.#pacer = new ClaimPacer(clock, () => this.#pump());
    this.checkpoints = new CheckpointManager(context, view, (record, peer) =>
      this.migrator.yieldTo(record, peer),
    );
    this.migrator = new ItemMigrator(context, this.checkpoints, {
      members: () => view.members,
      isFreeFor: (id) => this.counts().running < view.workers && this.#mayStart(view.jobs.get(id)),
      mayMove: (job) => view.jobs.has(job) && !isVoted(view.jobs.get(job)!.manifest),
      itemMs: (job) => this.#shedder.itemMs(job),
      leave: (job, item) => this.#shedder.releasePartOf(job, item),
    });
    this.receipts = new ReceiptStore(context.scope, storage, (message) =>
      report('warning', message),
    );
    this.#fairShare = new FairShare(
      (submitter) =>
        submitter === context.self.identity ||
        view.resources?.limits.follow.includes(submitter) === true,
    );
    this.#shedder = new WorkShedder(context, view, parts);
    this.#preemptor = new LongRunPreemptor(context, view, parts, () => this.#runnableJobs());
    this.#runner = new PartRunner(context, {
      backoff: this.#backoff,
      checkpoints: this.checkpoints,
      committer: this.#committer,
      contribution: this.contribution,
      deferral: this.#deferral,
      parts,
      preemptor: this.#preemptor,
      receipts: this.receipts,
      shedder: this.#shedder,
      supervisor: this.supervisor,
      unloadable: this.#unloadable,
      verifier: this.#verifier,
      view,
      onRunEnded: (id, blobs) => {
        this.#memory.measure(id, blobs);
        this.#pacer.onQueueChanged(this.#waiting);
        this.#pump();
      },
    });
  }

  start(): void {
    void this.receipts.load();
    pacedEvery(this.context, 500, () => this.#tick());
    this.context.scope.defer(() => this.#stop());
  }

  #stop(): void {
    // A part that has not started has nothing to commit, so it can be released before this tab
    // closes.
    for (const { claim, isUnstarted } of this.#parts.all())
      if (isUnstarted) this.#endClaim(claim, { kind: 'declined' });
    this.#parts.stop(this.#parts.all(), 'disallowed');
  }

  setTeam(mark: string | null): void {
    this.#committer.team = mark;
  }

  setRunning(running: readonly Running[]): void {
    this.checkpoints.setRunning(running);
    for (const run of running) {
      const part = this.#parts.get(run.record);
      if (part === undefined) continue;
      const before = part.state.kind;
      part.onProgress(run, this.context.scope.now());
      if (part.state.kind === before) continue;
      if (part.state.kind === 'paused') void this.#runner.onPaused(part);
      else if (before === 'paused') this.supervisor.setPaused(part, false);
    }
    this.migrator.setRunning(running);
  }

  setMemory(state: MemoryState): void {
    this.#memory.sandboxes = state;
    this.#parts.release(this.#memory.surplus(this.#view.workers));
  }

  setMembers(members: readonly Member[]): void {
    this.#view.members = members;
  }

  setResources(state: ResourceState): void {
    this.#view.resources = state;
    const declined = this.#parts.all().filter(({ job }) => this.declines(job.id));
    this.#parts.stop(declined, 'disallowed');
    this.#verifier.tick(this.#view.jobs, this.#view.members);
    // The executor pauses or stops the started runs by itself.
    this.#parts.releaseBeyond(this.#claimsMax());
    this.changed();
    this.#pump();
  }

  setJobs(jobs: ReadonlyMap<JobId, JobSummary>): void {
    // A new job's parts may have been announced before the job itself.
    if ([...jobs.keys()].some((id) => !this.#view.jobs.has(id))) this.#pacer.onQueueChanged(1);
    for (const part of this.#parts.all()) {
      const [before, after] = [this.#view.jobs.get(part.job.id), jobs.get(part.job.id)];
      if (
        before?.away !== after?.away ||
        before?.sharding?.version !== after?.sharding?.version ||
        before?.sharding?.here !== after?.sharding?.here
      )
        void this.supervisor.review(part);
    }
    this.#view.jobs = jobs;
    const inactive = this.#parts
      .all()
      .filter(({ job }) => !jobs.has(job.id) || !isJobActive(jobs.get(job.id)!));
    this.#parts.stop(inactive, 'obsolete');
    this.#backoff.retainOnly(this.#view.jobs);
    this.#verifier.tick(this.#view.jobs, this.#view.members);
    this.#unloadable.retainOnly(this.#view.jobs);
    this.#pump();
  }

  /** This many parts may be claimable. */
  onQueueChanged(waiting: number): void {
    this.#shedder.setWaiting(waiting);
    this.#pacer.mayHaveParts = waiting > 0;
    this.#pacer.onQueueChanged(waiting);
    this.#pump();
  }

  counts(): { claimed: number; running: number } {
    const running = Math.min(this.#parts.needingCore().length, this.#view.workers);
    return { claimed: this.#parts.size, running };
  }

  /** A message for the donor that says why nothing runs here; '' while something does. */
  idleReason(): string {
    return idleReasonOf({
      mayRun: this.#view.workers > 0,
      reason: this.#view.resources?.reason.sentence,
      claimed: this.#parts.size,
      jobs: [...this.#view.jobs.values()],
      isExcluded: ({ id }) => this.declines(id),
      backoffReasonOf: (id) => this.#backoff.get(id)?.reason,
      claimable: this.#waiting,
    });
  }

  /** Why nothing of this job runs here, for its submitter. */
  exclusionOf(id: JobId): ExclusionCode | ReasonCode {
    const job = this.#view.jobs.get(id);
    if (job === undefined) return 'not-known';
    const refusal = this.#refusalOf(job, hasUndecidedItems(job));
    if (refusal !== undefined) return refusal.code;
    return this.#parts.size > 0 ? 'other-jobs' : this.#waiting > 0 ? 'about-to' : 'none-free';
  }

  memoryShortfallOf(id: JobId): MemoryShortfall | undefined {
    const job = this.#view.jobs.get(id);
    return job && this.#memory.shortfallOf(job);
  }

  /** Whether the donor has excluded the job, or allows less memory than it needs. */
  declines = (id: JobId): boolean => {
    const job = this.#view.jobs.get(id);
    return job !== undefined && this.#refusalOf(job)?.kind === 'excluded';
  };

  #refusalOf(job: JobSummary, hasWork = isJobActive(job)): Refusal | undefined {
    const { self, scope } = this.context;
    const { resources, workers } = this.#view;
    const stalled = this.#awaitingStorage();
    const own = stalled.filter((part) => part.job.manifest.submitter === job.manifest.submitter);
    const lacksStorage =
      own.length > commitsMax(workers) ||
      stalled.length > stalledSubmittersMax * commitsMax(workers);
    return refusalOf({
      self: self.identity,
      job,
      resources: scope.isClosed ? undefined : resources,
      hasWork,
      backoff: this.#backoff.get(job.id)?.code ?? (lacksStorage ? 'no-storage' : undefined),
      hasOutgrownMemory: this.#memory.isOutgrownBy(job.id),
      hasMemory: this.#memory.hasRoomFor(job, resources?.limits.memoryMiB ?? 0, workers),
      hasCommitBacklog: this.#memory.hasCommitBacklog(job.id, workers, scope.now()),
      isSaturated: this.#preemptor.isSaturated(job.manifest.submitter),
      isAllocated: this.advice.allocated(job.id) !== false,
      claimed: this.#parts.size - stalled.length,
    });
  }

  /** These may wait for days, so they must not keep the tab from other submitters' jobs. */
  #awaitingStorage(): ClaimedPart[] {
    return this.#parts
      .all()
      .filter(
        ({ job, state }) =>
          state.kind === 'committing' && this.#backoff.get(job.id)?.code === 'no-storage',
      );
  }

  /** Whether this tab would take a part of the job that it was given. */
  #mayStart(job: JobSummary | undefined): job is JobSummary {
    if (job === undefined) return false;
    const refusal = this.#refusalOf(job);
    return refusal === undefined || refusal.kind === 'busy';
  }

  /** The jobs that this tab would run if it had no other parts. */
  #runnableJobs(): JobSummary[] {
    return [...this.#view.jobs.values()].filter(hasUndecidedItems).filter((job) => {
      const kind = this.#refusalOf(job)?.kind;
      return kind !== 'excluded' && kind !== 'unable';
    });
  }

  /** How many parts may be claimed: one to run on each core, and one ahead. */
  #claimsMax(): number {
    return 2 * this.#view.workers - this.#preemptor.blockedCores;
  }

  #tick(): void {
    this.#pump();
    this.supervisor.tick();
    this.#runner.tick();
    this.#shedder.tick();
    this.#parts.releaseBeyond(this.#claimsMax());
    void this.#preemptor.tick();
    this.#verifier.tick(this.#view.jobs, this.#view.members);
    this.checkpoints.tick();
    this.migrator.tick();
  }

  #pump(): void {
    const workers = this.#view.workers;
    if (workers === 0 || !this.#pacer.ready()) return;
    const committing = this.#parts.all().filter(({ state }) => state.kind === 'committing').length;
    if (committing - this.#awaitingStorage().length > commitsMax(workers)) return;
    const running = this.#parts.size - committing;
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
    const reply = await queueClient.claim(this.context, { jobs, delaysMs }, { timeoutMs: 30_000 });
    const claim = reply.ok ? reply.value.body.claim : null;
    this.#waiting = reply.ok ? reply.value.body.waiting : 0;
    if (claim === null) {
      this.#pacer.onClaimFailed(reply.ok ? reply.value.body : undefined);
      this.changed();
      return;
    }
    this.#pacer.onClaimed();
    const job = this.#view.jobs.get(claim.job);
    if (!this.#mayStart(job) || this.#parts.get(claim.record) !== undefined)
      return this.#endClaim(claim, { kind: 'declined' });
    if (this.#parts.overlaps(claim)) return this.#endClaim(claim, { kind: 'deferred' });
    const { submitter } = job.manifest;
    const skipped = new Set(
      preference.slice(0, jobs.indexOf(claim.job)).map((backlogged) => backlogged.submitter),
    );
    skipped.delete(submitter);
    const debit = this.#fairShare.onPartClaimed(submitter, skipped);
    const part = new ClaimedPart(claim, job);
    this.#parts.add(part);
    this.changed();
    void this.#run(part, debit);
  }

  async #run(part: ClaimedPart, debit: FairShareDebit): Promise<void> {
    let outcome: PartOutcome = { kind: 'error' };
    try {
      outcome = await this.#runner.run(part);
    } finally {
      this.#parts.delete(part);
      this.supervisor.forget(part);
      this.#endClaim(part.claim, outcome);
      this.#fairShare.onPartEnded(debit, part.ranMs(this.context.scope.now()));
      this.changed();
      this.#pump();
    }
  }

  #preference(): BackloggedJob[] {
    const backlogged = [...this.#view.jobs.values()]
      .filter(
        (job) => mayHaveWork(job, this.#pacer.mayHaveParts) && this.#refusalOf(job) === undefined,
      )
      .map(backloggedJobOf);
    return this.#fairShare.order(backlogged);
  }

  #endClaim(claim: Claim, outcome: PartOutcome): void {
    const { how, avoidMs } = claimEndingOf(outcome);
    if (how === 'done') this.#deferral.delete(claim.record);
    const successor = this.migrator.takeTarget(claim.record);
    void queueClient.endClaim(this.context, {
      record: claim.record,
      how,
      avoidMs,
      ...(successor && { successor }),
    });
  }
}
