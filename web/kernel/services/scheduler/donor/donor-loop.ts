// The donor's loop: after each event, carries out what `planDonor` decides. It hands claimed parts to
// the part runner, and ends their claims. Claiming continues while other parts run and commit.
import type { JobId, PeerId } from '../../../../lib/ids.ts';
import { staysWarm } from '../../../../protocol/jobs/runtimes.ts';
import { unreachable } from '../../../../lib/unreachable.ts';
import { pacedEvery } from '../../../pace.ts';
import type { MemoryState, Running } from '../../../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import { queueContract, type Claim } from '../../../../protocol/contracts/queue.ts';
import type { ResourceState } from '../../../../protocol/contracts/resources.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { CheckpointManager } from '../checkpoints/checkpointer.ts';
import { Committer } from '../commit/committer.ts';
import type { DecisionLog } from '../decision-log.ts';
import { isJobActive } from '../job-predicates.ts';
import type { LoadTracker } from '../load/load-tracker.ts';
import { needsCore, type DonorAction } from '../planning/donor-state.ts';
import { planDonor } from '../planning/plan-donor.ts';
import { CoreTurns } from '../selection/core-turns.ts';
import { FairShare, type FairShareDebit } from '../selection/fair-share.ts';
import { JobBackoff } from '../selection/job-backoff.ts';
import { JobShares } from '../selection/job-shares.ts';
import { leastServedFirst } from '../selection/least-served.ts';
import { countSpanItems } from '../spans.ts';
import { Stopwatch } from '../stopwatch.ts';
import { queueTimeoutMs, tickMs } from '../timing.ts';
import { Verifier } from '../verification/verifier.ts';
import { claimEndingOf, type PartOutcome } from './claim-ending.ts';
import { ClaimPacer } from './claim-pacer.ts';
import { ClaimedPart } from './claimed-part.ts';
import { ClaimedParts } from './claimed-parts.ts';
import { ContributionCounter } from './contribution-counter.ts';
import type { DonorView } from './donor-view.ts';
import { ItemDeferral } from './item-deferral.ts';
import { ItemMigrator } from './item-migrator.ts';
import { JobGate } from './job-gate.ts';
import { MemoryBudget } from './memory-budget.ts';
import { PartRunner } from './part-runner.ts';
import { PartSplitter } from './part-splitter.ts';
import { ReceiptStore } from './receipt-store.ts';
import { RunSupervisor } from './run-supervisor.ts';
import { UnloadableReporter } from './unloadable-reporter.ts';

type ClaimAction = Extract<DonorAction, { kind: 'claim' }>;

export class DonorLoop {
  readonly contribution: ContributionCounter;
  readonly receipts: ReceiptStore;
  readonly checkpoints: CheckpointManager;
  readonly migrator: ItemMigrator;
  readonly supervisor: RunSupervisor;
  readonly gate: JobGate;
  readonly #committer: Committer;
  readonly #verifier: Verifier;
  readonly #parts: ClaimedParts;
  readonly #memory: MemoryBudget;
  readonly #fairShare: FairShare;
  readonly #jobShares = new JobShares(() => this.view.workers);
  readonly #turns = new CoreTurns();
  readonly #splitter: PartSplitter;
  readonly #backoff: JobBackoff;
  readonly #pacer: ClaimPacer;
  readonly #runner: PartRunner;
  readonly #deferral: ItemDeferral;
  readonly #unloadable: UnloadableReporter;
  readonly #waitingToShed = new Stopwatch();
  #shedAt = -Infinity;
  readonly #claimsInFlight = new Set<ClaimAction>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly view: DonorView,
    private readonly tracker: LoadTracker,
    private readonly log: DecisionLog,
    private readonly changed: () => void,
  ) {
    this.contribution = new ContributionCounter(context.platform.contribution);
    const parts = (this.#parts = new ClaimedParts(context, log));
    this.supervisor = new RunSupervisor(context, parts, (job) => this.receipts.hasItemsOf(job));
    this.#memory = new MemoryBudget(parts);
    this.#backoff = new JobBackoff(context.platform.clock);
    this.gate = new JobGate(context, view, parts, this.#memory, this.#backoff, this.#turns);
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
        !this.gate.declines(id),
      ran: (job, outcome) => {
        this.contribution.addWorkerTime(outcome.workerMs);
        this.receipts.add(job, outcome);
      },
    });
    const { clock, storage, report } = context.platform;
    this.#deferral = new ItemDeferral(context, clock, () => view.members);
    this.#unloadable = new UnloadableReporter(clock, context, this.#committer, this.#backoff);
    this.#pacer = new ClaimPacer(clock, () => this.#plan());
    this.checkpoints = new CheckpointManager(context, view, (record, peer, isRival) =>
      this.migrator.yieldTo(record, peer, isRival ? 'overtaken' : 'moved'),
    );
    this.migrator = new ItemMigrator(
      context,
      this.checkpoints,
      parts,
      tracker,
      (id) => this.counts().running < view.workers && this.gate.mayStart(view.jobs.get(id)),
    );
    this.receipts = new ReceiptStore(context.scope, storage, (message) =>
      report('warning', message),
    );
    this.#fairShare = new FairShare(
      (submitter) =>
        submitter === context.self.identity ||
        view.resources?.limits.follow.includes(submitter) === true,
    );
    this.#splitter = new PartSplitter(context, log);
    this.#runner = new PartRunner(context, {
      backoff: this.#backoff,
      checkpoints: this.checkpoints,
      committer: this.#committer,
      contribution: this.contribution,
      deferral: this.#deferral,
      migrator: this.migrator,
      parts,
      receipts: this.receipts,
      splitter: this.#splitter,
      supervisor: this.supervisor,
      tracker,
      unloadable: this.#unloadable,
      verifier: this.#verifier,
      view,
      onAllowanceExceeded: (job, bytes) => this.gate.onAllowanceExceeded(job, bytes),
      onRunEnded: (part, blobs) => {
        this.#memory.measure(part.job.id, blobs);
        const start = blobs
          .flatMap(({ phases = [] }) => phases)
          .find(({ kind }) => kind === 'startup');
        if (start !== undefined) this.#jobShares.onSandboxStarted(part.job, start.ms);
        this.gate.onRunEnded(part, part.ranMs(clock.now()));
        this.#leaveTurn(part, countSpanItems(part.items));
        this.#pacer.onQueueChanged(this.tracker.waiting);
        this.#plan();
      },
    });
  }

  start(): void {
    void this.receipts.load();
    pacedEvery(this.context, tickMs, () => this.#tick());
    this.context.scope.defer(() => this.#stop());
  }

  #stop(): void {
    // A part that has not started has nothing to commit, so it can be returned before this tab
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
    this.#runner.flushDue();
  }

  setMemory(state: MemoryState): void {
    this.#memory.sandboxes = state;
    this.#plan();
  }

  setResources(state: ResourceState): void {
    this.view.resources = state;
    this.#verifier.tick(this.view.jobs, this.view.members);
    this.changed();
    this.#plan();
  }

  setJobs(jobs: ReadonlyMap<JobId, JobSummary>): void {
    // A new job's parts may have been announced before the job itself.
    if ([...jobs.keys()].some((id) => !this.view.jobs.has(id))) this.#pacer.onQueueChanged(1);
    for (const part of this.#parts.all()) {
      const [before, after] = [this.view.jobs.get(part.job.id), jobs.get(part.job.id)];
      if (before?.withdrawn !== after?.withdrawn) void this.supervisor.skipWithdrawn(part);
      if (
        before?.away !== after?.away ||
        before?.sharding?.version !== after?.sharding?.version ||
        before?.sharding?.here !== after?.sharding?.here
      )
        void this.supervisor.review(part);
    }
    this.view.jobs = jobs;
    this.#backoff.retainOnly(jobs);
    this.#verifier.tick(jobs, this.view.members);
    this.#unloadable.retainOnly(jobs);
    this.#plan();
  }

  /** This many parts may be claimable. */
  onQueueChanged(waiting: number): void {
    this.tracker.waiting = waiting;
    this.#pacer.onQueueChanged(waiting);
    this.#plan();
  }

  counts(): { claimed: number; running: number } {
    const parts = this.#parts.all().map((part) => part.snapshot(this.context.scope.now()));
    const running = Math.min(parts.filter(needsCore).length, this.view.workers);
    return { claimed: parts.length, running };
  }

  #tick(): void {
    this.#plan();
    this.supervisor.tick();
    for (const part of this.#parts.all())
      if (this.view.jobs.get(part.job.id)?.withdrawn) void this.supervisor.skipWithdrawn(part);
    this.#runner.flushDue();
    this.#verifier.tick(this.view.jobs, this.view.members);
    this.checkpoints.tick();
  }

  #plan(): void {
    const now = this.context.scope.now();
    const { workers } = this.view;
    const parts = this.#parts
      .all()
      .filter((part) => !this.gate.awaitsStorage(part))
      .map((part) => part.snapshot(now));
    for (const { record, job, phase, finished: items, ranMs } of parts)
      if (phase === 'running') this.#turns.onProgress({ record, job: job.id, items, ranMs }, now);
    const actions = planDonor(this.tracker.read(), {
      workers,
      parts,
      jobs: this.gate.jobs(),
      mayClaim: workers > 0 && this.#pacer.ready(),
      claimsInFlight: [...this.#claimsInFlight].map(({ continues }) => continues),
      waitedMs: this.#waitingToShed.elapsedMs(now),
      sinceShedMs: now - this.#shedAt,
      sinceMoveMs: this.migrator.sinceMoveMs,
    });
    const isWaiting = actions.some(({ kind }) => kind === 'wait');
    this.#waitingToShed.update(isWaiting, now);
    for (const action of actions) this.#perform(action);
  }

  #perform(action: DonorAction): void {
    switch (action.kind) {
      case 'stop':
        if (action.reason === 'shed') this.#shedAt = this.context.scope.now();
        return this.#parts.stop([this.#parts.get(action.record)!], action.reason);
      case 'split':
        this.#shedAt = this.context.scope.now();
        return this.#splitter.split(this.#parts.get(action.record)!, action.keep, action.partCount);
      case 'move':
        return this.migrator.moveToFaster(this.#parts.get(action.record)!, action.targets);
      case 'skip':
        return this.log.add(action.job, { reason: action.reason });
      case 'claim':
        this.#claimsInFlight.add(action);
        return void this.#claim(action).finally(() => {
          this.#claimsInFlight.delete(action);
          this.#plan();
        });
      case 'wait':
        return;
      default:
        return unreachable(action);
    }
  }

  #preferenceOf({ delaysMs, continues }: ClaimAction): JobSummary[] {
    const jobs = leastServedFirst(this.tracker.read(), [...delaysMs.keys()]).map((id) =>
      this.view.jobs.get(id)!,
    );
    const order = this.#fairShare.order(this.#jobShares.order(jobs));
    return this.#jobShares.withTurnFirst(order, continues);
  }

  async #claim(action: ClaimAction): Promise<void> {
    const { reason, delaysMs, continues } = action;
    const preference = this.#preferenceOf(action);
    const first = preference[0]!;
    const refunds = [
      this.#fairShare.reserve(first.manifest.submitter),
      this.#jobShares.reserve(first),
    ];
    const jobs = preference.map(({ id }) => id);
    const request = { jobs, delaysMs: jobs.map((id) => delaysMs.get(id)!) };
    const reply = await this.context.ask(queueContract.claim, request, {
      timeoutMs: queueTimeoutMs,
    });
    for (const refund of refunds) refund();
    const claim = reply.ok ? reply.value.body.claim : null;
    this.tracker.waiting = reply.ok ? reply.value.body.waiting : 0;
    if (claim === null) {
      this.#pacer.onClaimFailed(reply.ok ? reply.value.body : undefined);
      this.changed();
      return;
    }
    this.#pacer.onClaimed();
    const job = this.view.jobs.get(claim.job);
    if (!this.gate.mayStart(job) || this.#parts.get(claim.record) !== undefined)
      return this.#endClaim(claim, { kind: 'declined' });
    if (this.#parts.overlaps(claim))
      return this.#endClaim(claim, { kind: 'deferred', reason: 'duplicate' });
    this.log.add(job.id, { reason, range: claim.range });
    const { submitter } = job.manifest;
    const skippedJobs = preference.slice(0, jobs.indexOf(claim.job));
    this.#jobShares.onPartClaimed(job, skippedJobs);
    const skipped = new Set(skippedJobs.map(({ manifest }) => manifest.submitter));
    skipped.delete(submitter);
    const isContinued = job.id === continues;
    const debit = isContinued
      ? this.#fairShare.onTurnContinued(submitter)
      : this.#fairShare.onPartClaimed(submitter, skipped);
    if (!isContinued && this.#needsInterpreter(job))
      this.#turns.begin(job.id, claim.record, this.view.workers, this.context.scope.now());
    const part = new ClaimedPart(claim, job, isContinued);
    this.#parts.add(part);
    this.changed();
    void this.#run(part, debit);
  }

  /** Whether another part of the job may have to start one. */
  #needsInterpreter({ id, manifest }: JobSummary): boolean {
    const open = this.#memory.sandboxes.open.filter((job) => job === id).length;
    const running = this.#parts.ofJob(id).filter(({ hasStarted }) => hasStarted).length;
    return staysWarm(manifest) && open < this.view.workers && open <= running;
  }

  #leaveTurn(part: ClaimedPart, finished: number): void {
    const now = this.context.scope.now();
    const { record, job, stopCause } = part;
    const items = stopCause === undefined ? finished : 0;
    this.#turns.onEnded({ record, job: job.id, items, ranMs: part.ranMs(now) }, now);
  }

  async #run(part: ClaimedPart, debit: FairShareDebit): Promise<void> {
    let outcome: PartOutcome = { kind: 'error' };
    try {
      outcome = await this.#runner.run(part);
    } finally {
      this.#parts.delete(part);
      this.#leaveTurn(part, 0);
      this.supervisor.forget(part);
      this.#endClaim(part.claim, outcome, part.successor);
      const ranMs = part.ranMs(this.context.scope.now());
      this.#fairShare.onPartEnded(debit, ranMs);
      this.#jobShares.onPartEnded(part.job.id, ranMs);
      this.changed();
      this.#plan();
    }
  }

  #endClaim(claim: Claim, outcome: PartOutcome, successor?: PeerId): void {
    const { how, avoidMs } = claimEndingOf(outcome);
    if (how === 'done') this.#deferral.delete(claim.record);
    if (outcome.kind === 'deferred')
      this.log.add(claim.job, { reason: outcome.reason, range: claim.range });
    void this.context.ask(queueContract.endClaim, {
      record: claim.record,
      how,
      avoidMs,
      ...(successor && { successor }),
    });
  }
}
