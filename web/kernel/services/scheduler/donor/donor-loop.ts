// The donor's loop: claims parts ahead of need, runs them, commits their results, and releases the
// rest.
//
//   claim --> look up what is undecided --> run (the executor fetches while it waits for a slot) --> commit --> done / release
//
// Claiming continues while other parts run and commit. A part that ends early first commits its
// finished items.
import { totalLength } from '../../../lib/bytes/buffer-list.ts';
import type { JobId, RecordId } from '../../../lib/ids.ts';
import {
  executorContract,
  type Running,
  type RunOutcome,
} from '../../../protocol/contracts/executor.ts';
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
import { runTimeoutMs } from '../verification/check-runner.ts';
import { Verifier } from '../verification/verifier.ts';
import { ClaimPacer } from './claim-pacer.ts';
import { Committer } from '../commit/committer.ts';
import { exclusionOf, excludesSameJobs, exclusionCodeOf } from './exclusion-reason.ts';
import {
  backloggedJobOf,
  FairShare,
  type FairShareDebit,
  type BackloggedJob,
} from './fair-share.ts';
import { EarlyCommit } from '../commit/early-commit.ts';
import { spansBefore, countSpanItems } from '../balancing/shedding-plan.ts';
import { ContributionCounter } from './contribution-counter.ts';
import { WorkShedder, type SheddablePart } from '../balancing/work-shedder.ts';
import { LongRunPreemptor, type LocalPart } from '../balancing/long-run-preemptor.ts';
import { PartCommit } from '../commit/part-commit.ts';
import { ItemMigrator } from '../balancing/item-migrator.ts';
import { isJobActive, mayHaveWork, hasUndecidedItems } from '../job-predicates.ts';
import { ItemDeferral } from './item-deferral.ts';
import { MemoryBudget } from './memory-budget.ts';
import { ReceiptStore } from './receipt-store.ts';
import { JobBackoff } from './job-backoff.ts';
import type { CheckedResumePolicy } from '../verification/checked-resume-policy.ts';
import { CheckpointManager } from '../checkpoints/checkpointer.ts';
import { wasSplit, type UndecidedRange } from '../planning/append-plan.ts';
import { UnloadableReporter, unloadableBackoffMs } from './unloadable-reporter.ts';
import { lookUpUndecided } from './look-up-undecided.ts';
import { isUnreliable } from './retry-policy.ts';
import { findAbleDonors } from './able-donors.ts';
import { idleReasonOf } from './idle-reason.ts';
import { claimEndingOf, type PartOutcome } from './claim-ending.ts';

const claimsInFlightMax = 4;
/**
 * How many parts may be committing while others run. With more than that, no further ones are
 * claimed.
 */
const commitsMax = (workers: number) => 2 * workers + 4;
/** An item that was stopped sooner says nothing about how long items take. */
const longItemMsMin = 5_000;

interface ClaimedPart extends SheddablePart {
  readonly claim: Claim;
  readonly job: JobSummary;
  readonly debit: FairShareDebit;
  phase: 'running' | 'committing';
  /**
   * The claim was lost or the job stopped. Finished items may still be committed, unless the job
   * has ended.
   */
  stopping: boolean;
  /** The whole part was shed, and is left to others. */
  isShed: boolean;
  /** It was stopped for another submitter. */
  isPreempted: boolean;
  /** Its items that have been preempted before. */
  preemptedBefore: readonly number[];
  runnable: readonly UndecidedRange[] | undefined;
  workerMs: number;
  /** The size of the results that it is committing. */
  resultBytes: number;
  ranUntil?: number;
}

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
  readonly #earlyCommit: EarlyCommit;
  readonly #checkpoints: CheckpointManager;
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
    this.#earlyCommit = new EarlyCommit(clock, context);
    this.#checkpoints = new CheckpointManager(
      context,
      () => this.#resources?.limits.uploadMiBPerDay ?? 0,
      () => this.#resources?.today.uploadMiB ?? 0,
    );
    this.migrator = new ItemMigrator(context, this.#checkpoints, {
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
  }

  start(): void {
    void this.receipts.load();
    this.context.scope.every(500, () => this.#tick());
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
    const reply = await this.context.ask(
      queueContract,
      'claims',
      'create',
      { jobs, delaysMs: jobs.map((id) => this.advice.claimDelayMs(id, isBusy)) },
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
    void this.#runPart(claimedPart)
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

  /** Runs and commits one claimed part. */
  async #runPart(claimedPart: ClaimedPart): Promise<PartOutcome> {
    const { claim, job } = claimedPart;
    const found = await lookUpUndecided(this.context, claim);
    if (found === undefined) return { kind: 'error' };
    const { spans } = found;
    if (spans.length === 0 || wasSplit(claim.range, spans)) return { kind: 'exhausted' };
    const checked = isVoted(job.manifest);
    const runnable = checked
      ? this.#verifier.filterRunnable(job.id, spans)
      : await this.#deferral.filterRunnable(job, claim.record, found, () =>
          this.#pendingItems(job.id),
        );
    if (runnable.length === 0) return { kind: checked ? 'awaiting-votes' : 'deferred' };
    const resumePolicy = checked ? this.#verifier.createResumePolicy(job, runnable) : undefined;
    const checkpointed = await this.#checkpoints.attach(
      claim,
      job.manifest,
      runnable,
      resumePolicy,
    );
    if (claimedPart.stopping || resumePolicy?.interrupted || this.#allowed() === 0)
      return { kind: claimedPart.isShed ? 'shed' : 'declined' };
    claimedPart.runnable = runnable;
    claimedPart.preemptedBefore = found.preempted;
    const ranges = runnable.map(({ range }): [number, number] => [range[0], range[1]]);
    const retained = () =>
      claimedPart.shortenedTo === undefined
        ? runnable
        : spansBefore(runnable, claimedPart.shortenedTo);
    const partCommit = this.#createPartCommit(claimedPart, retained, resumePolicy);
    const endEarly = checked
      ? async () => undefined
      : this.#earlyCommit.follow(claim.record, (blobs, buffers) =>
          partCommit.commitBlobs(blobs, buffers),
        );
    const reply = await this.context.ask(
      executorContract,
      'runs',
      'submit',
      { job: job.id, record: claim.record, ranges, saved: [...checkpointed.saved] },
      { timeoutMs: runTimeoutMs },
    );
    claimedPart.phase = 'committing';
    claimedPart.ranUntil = this.context.scope.now();
    claimedPart.resultBytes = reply.ok ? totalLength(reply.value.buffers) : 0;
    if (reply.ok) this.#memory.measure(job.id, reply.value.body.blobs);
    this.#pump();
    await endEarly();
    if (!reply.ok) {
      this.#backoff.backOff(
        job.id,
        'broken',
        `This tab could not run a part: ${reply.fault.message}`,
      );
      return { kind: 'error' };
    }
    const { ended, reachedLimit, workerMs, blobs, saved } = reply.value.body;
    claimedPart.workerMs = workerMs;
    if (ended === 'finished') this.#preemptor.onPartFinished(job.manifest.submitter, workerMs);
    const handover = checkpointed.end(saved, reply.value.buffers);
    if (!checked || ended === 'finished' || reachedLimit)
      await partCommit.commitBlobs(blobs, reply.value.buffers);
    await handover;
    const committed = partCommit.blobs > 0;
    const hasFailures = partCommit.failed > 0;
    await this.#recordRun(claimedPart, reply.value.body, partCommit);
    await this.#updateBackoff(job.id, reply.value.body, partCommit);
    // Until the shed tail has been appended, this part covers all items.
    await claimedPart.shedding;
    const owed =
      claimedPart.shedFrom === undefined ? spans : spansBefore(spans, claimedPart.shedFrom);
    // A checked part stays in the queue until enough donors have computed it.
    if (checked && committed)
      return {
        kind: (await this.#verifier.waitUntilSettled(claim)) ? 'exhausted' : 'awaiting-votes',
      };
    const isComplete =
      ended === 'finished' &&
      partCommit.isComplete &&
      !hasFailures &&
      countSpanItems(retained()) === countSpanItems(owed);
    if (isComplete) return { kind: 'exhausted' };
    const wasInterrupted =
      ended === 'stopped' && (committed || claimedPart.stopping || this.#allowed() === 0);
    return this.#resolveRemainder(claimedPart, { hasFailures, wasInterrupted });
  }

  /** Records the work done, and announces a long item that was interrupted. */
  async #recordRun(
    { job, runnable = [], isPreempted }: ClaimedPart,
    { ended, workerMs, interrupted }: RunOutcome,
    partCommit: PartCommit,
  ): Promise<void> {
    this.contribution.addWorkerTime(workerMs);
    if (ended !== 'no-engine')
      this.receipts.add(job, {
        ended,
        cpuMs: workerMs,
        items: partCommit.items,
        failed: partCommit.failed,
        bytes: partCommit.bytes,
      });
    if (
      interrupted !== null &&
      interrupted.ranMs >= longItemMsMin &&
      (this.#allowed() === 0 || isPreempted) &&
      !this.#hasEnded(job.id)
    ) {
      const round =
        runnable.find(({ range }) => interrupted.item >= range[0] && interrupted.item < range[1])
          ?.round ?? 0;
      await this.#committer.announce(job.id, {
        kind: 'interrupted',
        ...interrupted,
        round,
        ...(isPreempted && { preempted: true }),
      });
    }
  }

  async #updateBackoff(
    job: JobId,
    { ended, message, timedOut, workerMs }: RunOutcome,
    partCommit: PartCommit,
  ): Promise<void> {
    if (timedOut) await this.#onLoadTimeout(job, message, workerMs);
    else if (ended === 'unloadable')
      await this.#unloadable.report(job, message, this.#deferral.othersMayTry({ failedBy: [] }));
    else if (ended === 'no-engine')
      this.#backoff.backOffFor(job, unloadableBackoffMs, 1, ended, message);
    else if (ended === 'no-data')
      this.#backoff.backOff(
        job,
        'no-data',
        message === '' ? 'Waiting for input data from others.' : message,
      );
    else if (ended === 'died')
      this.#backoff.backOff(
        job,
        'broken',
        message === '' ? 'The last part crashed its sandbox.' : message,
      );
    else if (partCommit.items > partCommit.failed) this.#backoff.reset(job);
  }

  /**
   * A slow machine is not broken code, and may only be busy for now. So it tries again later, and
   * reports the time-out only if the code has never run and no other donor could run it.
   */
  async #onLoadTimeout(job: JobId, message: string, tookMs: number): Promise<void> {
    // Comes first, so that of two donors that time out together, one sees that the other has.
    this.#backoff.backOff(job, 'unloadable', message, 2 * tookMs, unloadableBackoffMs);
    this.#stopRuns(({ claim }) => claim.job === job && !this.#shedder.hasBegun(claim.record));
    if ((this.#jobs.get(job)?.committed ?? 0) > 0 || this.#shedder.itemMs(job) !== undefined)
      return;
    const able = await findAbleDonors(this.context, this.#members, job);
    if (able.length === 0) await this.#unloadable.report(job, message, false);
  }

  /** `retained` returns the items that still belong to this tab. */
  #createPartCommit(
    { claim, job }: ClaimedPart,
    retained: () => readonly UndecidedRange[],
    resumePolicy: CheckedResumePolicy | undefined,
  ): PartCommit {
    const partCommit: PartCommit = new PartCommit({
      isOver: () => this.#hasEnded(job.id),
      commit: (part) =>
        resumePolicy
          ? this.#verifier.commitReveal.submit(job, claim.record, part, retained(), resumePolicy)
          : this.#committer.commit(job.id, job.manifest, claim.record, part, retained()),
      committed: ({ range, tookMs }) => {
        const items = range[1] - range[0];
        if (partCommit.blobs === 1) this.contribution.addPart();
        this.#earlyCommit.disable();
        this.contribution.addItems(this.context.platform.clock.now(), items);
        this.#shedder.recordItemMs(job.id, tookMs / items);
      },
    });
    return partCommit;
  }

  /** Looks up what an incomplete run has left undecided, and requeues it if the part was split. */
  async #resolveRemainder(
    claimedPart: ClaimedPart,
    { hasFailures, wasInterrupted }: { hasFailures: boolean; wasInterrupted: boolean },
  ): Promise<PartOutcome> {
    const { claim, shedFrom } = claimedPart;
    const found = await lookUpUndecided(this.context, claim);
    const undecided = found?.spans;
    if (hasFailures && isUnreliable(this.context.self.identity, found?.tallies ?? []))
      this.#backoff.backOff(claim.job, 'broken', 'Items that fail here succeed on other donors.');
    const left =
      undecided === undefined || shedFrom === undefined
        ? undecided
        : spansBefore(undecided, shedFrom);
    if (left?.length === 0) return { kind: 'exhausted' };
    // The tail has its own parts. The rest of the head gets one too, so that claiming this record
    // does not rerun the tail.
    const isShared = left !== undefined && countSpanItems(left) < countSpanItems(undecided!);
    if (isShared && (await this.#shedder.append(claim.job, left, 1))) return { kind: 'exhausted' };
    if (claimedPart.isShed) return { kind: 'shed' };
    const othersMayRetry = left?.some((span) => this.#deferral.othersMayTry(span)) === true;
    return { kind: 'incomplete', wasInterrupted, hasFailures, othersMayRetry };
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
