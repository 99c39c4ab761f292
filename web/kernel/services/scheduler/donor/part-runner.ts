// Runs one claimed part and commits its results. A part that ends early first commits its finished
// items.
//
//   look up what is undecided --> run (the executor fetches while it waits for a slot) --> commit
import { isShardable } from '../../../../protocol/formats/job-rules.ts';
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import type { JobId } from '../../../../lib/ids.ts';
import { longRunMsMin, runTimeoutMs } from '../../../../protocol/limits.ts';
import { executorContract, type RunOutcome } from '../../../../protocol/contracts/executor.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import { isVoted } from '../../../../protocol/jobs/job-manifest.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { Verifier } from '../verification/verifier.ts';
import type { Committer } from '../commit/committer.ts';
import type { ClaimedPart } from './claimed-part.ts';
import type { ClaimedParts } from './claimed-parts.ts';
import type { DonorView } from './donor-view.ts';
import type { RunSupervisor } from './run-supervisor.ts';
import { spansBefore, countSpanItems, wasSplit } from '../spans.ts';
import type { ContributionCounter } from './contribution-counter.ts';
import type { PartSplitter } from './part-splitter.ts';
import { PartCommit, type ResultBlobs } from '../commit/part-commit.ts';
import type { ItemDeferral } from './item-deferral.ts';
import type { ItemMigrator } from './item-migrator.ts';
import type { ReceiptStore } from './receipt-store.ts';
import type { JobBackoff } from '../selection/job-backoff.ts';
import type { CheckedResumePolicy } from '../verification/checked-resume-policy.ts';
import type { CheckpointManager } from '../checkpoints/checkpointer.ts';
import { type UnloadableReporter, unloadableBackoffMs } from './unloadable-reporter.ts';
import { lookUpUndecided } from '../look-up-undecided.ts';
import type { PartTiming } from '../load/item-times.ts';
import type { LoadTracker } from '../load/load-tracker.ts';
import { isFlushDue } from './flush-policy.ts';
import { isUnreliable } from './retry-policy.ts';
import { findAbleDonors } from './able-donors.ts';
import type { PartOutcome } from './claim-ending.ts';
import { countItems, subtract } from '../../../../lib/collections/range-list.ts';
import { patienceMs } from '../timing.ts';

interface PartRunnerDeps {
  readonly backoff: JobBackoff;
  readonly checkpoints: CheckpointManager;
  readonly committer: Committer;
  readonly contribution: ContributionCounter;
  readonly deferral: ItemDeferral;
  readonly migrator: ItemMigrator;
  readonly parts: ClaimedParts;
  readonly receipts: ReceiptStore;
  readonly splitter: PartSplitter;
  readonly supervisor: RunSupervisor;
  readonly tracker: LoadTracker;
  readonly unloadable: UnloadableReporter;
  readonly verifier: Verifier;
  readonly view: DonorView;
  onAllowanceExceeded(job: JobId, downloadBytes: number): void;
  /** The part's worker is free, and its results are about to be committed. */
  onRunEnded(part: ClaimedPart, blobs: ResultBlobs): void;
}

interface ActiveRun {
  readonly commit: PartCommit;
  /** Settles when the results taken from it so far are committed. */
  flushed: Promise<void>;
  /** How far it had got when they were last taken. */
  flushedAt: PartTiming;
}

/** The time limit for loading doubles after each time-out. A shorter load than this proves little. */
const conclusiveLoadMs = 15_000;

const wantedOf = ({ skipped }: ClaimedPart, blobs: ResultBlobs): ResultBlobs =>
  blobs.filter(({ range }) => subtract([range], skipped).length > 0);

export class PartRunner {
  readonly #active = new WeakMap<ClaimedPart, ActiveRun>();
  /** Until a new tab has committed something, nobody can see that it works, or how fast. */
  #hasCommitted = false;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly deps: PartRunnerDeps,
  ) {}

  async run(part: ClaimedPart): Promise<PartOutcome> {
    const { claim, job } = part;
    const found = await lookUpUndecided(this.context, claim);
    if (found === undefined) return { kind: 'error' };
    const { spans } = found;
    if (spans.length === 0 || wasSplit(claim.range, spans)) return { kind: 'exhausted' };
    const checked = isVoted(job.manifest);
    const { spans: runnable, reason } = checked
      ? ({
          spans: this.deps.verifier.filterRunnable(job.id, spans),
          reason: 'awaiting-votes',
        } as const)
      : await this.deps.deferral.admit(job, claim.record, found, () =>
          countSpanItems(this.deps.parts.ofJob(job.id).flatMap(({ items }) => items)),
        );
    if (runnable.length === 0) return { kind: 'deferred', reason };
    const resumePolicy = checked ? this.deps.verifier.createResumePolicy(job, runnable) : undefined;
    const checkpointed = await this.deps.checkpoints.attach(
      claim,
      job.manifest,
      runnable,
      resumePolicy,
    );
    if (part.stopCause !== undefined || resumePolicy?.interrupted || this.deps.view.workers === 0)
      return { kind: part.wasGivenUp ? 'shed' : 'declined' };
    part.enqueue(runnable, { preempted: found.preempted, checkpoints: checkpointed.saved });
    const ranges = runnable.map(({ range }): [number, number] => [range[0], range[1]]);
    const partCommit = this.#createPartCommit(part, resumePolicy);
    const active = {
      commit: partCommit,
      flushed: Promise.resolve(),
      flushedAt: { items: 0, tookMs: 0 },
    };
    this.#active.set(part, active);
    const reply = await this.context.ask(
      executorContract.run,
      {
        job: job.id,
        record: claim.record,
        ranges,
        saved: [...checkpointed.saved],
        abandoned: claim.abandoned,
      },
      { timeoutMs: runTimeoutMs },
    );
    part.onRunEnded(
      this.context.scope.now(),
      reply.ok ? reply.value.body.workerMs : 0,
      reply.ok ? totalLength(reply.value.buffers) : 0,
    );
    const downloadBytes = reply.ok ? reply.value.body.downloadBytes : undefined;
    if (downloadBytes !== undefined) this.deps.onAllowanceExceeded(job.id, downloadBytes);
    this.deps.onRunEnded(part, reply.ok ? reply.value.body.blobs : []);
    await active.flushed;
    if (!reply.ok) {
      this.deps.backoff.backOff(
        job.id,
        'broken',
        `This tab could not run a part: ${reply.fault.message}`,
      );
      return { kind: 'error' };
    }
    const { ended, reachedLimit, blobs, saved } = reply.value.body;
    const handover = checkpointed.end(saved, reply.value.buffers);
    if (blobs.length > 0) await this.deps.supervisor.waitForAdoption(part);
    if (!checked || ended === 'finished' || reachedLimit)
      await partCommit.commitBlobs(wantedOf(part, blobs), reply.value.buffers);
    await handover;
    const committed = partCommit.items > 0;
    const hasFailures = partCommit.failed > 0;
    await this.#recordRun(part, reply.value.body, partCommit);
    // The input of withdrawn items may have been released.
    if (ended !== 'no-data' || part.skipped.length === 0)
      await this.#updateBackoff(job.id, reply.value.body, partCommit);
    // Until the rest of a split has been appended, this part covers all items.
    const owed = spansBefore(spans, await this.deps.splitter.splitAt(part));
    // A checked part stays in the queue until enough donors have computed it.
    if (checked && committed)
      return (await this.deps.verifier.waitUntilSettled(claim))
        ? { kind: 'exhausted' }
        : { kind: 'deferred', reason: 'awaiting-votes' };
    const isComplete =
      ended === 'finished' &&
      partCommit.isComplete &&
      !hasFailures &&
      countSpanItems(part.items) === countSpanItems(owed);
    // In the queue, an overtaken part would only start the next double run.
    if (isComplete || part.stopCause === 'overtaken') return { kind: 'exhausted' };
    const wasInterrupted =
      ended === 'stopped' &&
      (committed || part.stopCause !== undefined || this.deps.view.workers === 0);
    return this.#resolveRemainder(part, { hasFailures, wasInterrupted });
  }

  /** A pause may be long, so the run gives up everything but the item in progress. */
  async onPaused(part: ClaimedPart): Promise<void> {
    const active = this.#active.get(part)!;
    // Votes are cast on whole parts.
    if (!isVoted(part.job.manifest)) {
      this.deps.splitter.split(part, 1, 1);
      this.#flush(part, active);
    }
    await Promise.all([active.flushed, this.deps.migrator.handOver(part)]);
    if (part.state.kind === 'paused') this.deps.supervisor.setPaused(part, true);
  }

  /** Called periodically, and when a run has progressed. */
  flushDue(): void {
    const load = this.deps.tracker.read();
    for (const part of this.deps.parts.all()) {
      const { job, state } = part;
      if (state.kind !== 'running' || isVoted(job.manifest)) continue;
      const active = this.#active.get(part)!;
      const { finished, items } = state.run;
      const unflushed = {
        items: finished - active.flushedAt.items,
        tookMs: part.ranMs(this.context.scope.now()) - active.flushedAt.tookMs,
      };
      if (unflushed.items <= 0 || finished === items) continue;
      // The parts of a job without shards are sized to fit in its one ledger.
      const isDue =
        isShardable(job.manifest) && isFlushDue(unflushed, load.self, load.job(job.id).times);
      if (isDue || !this.#hasCommitted) this.#flush(part, active);
    }
  }

  /** Commits the finished items of a run that goes on. */
  #flush(part: ClaimedPart, active: ActiveRun): void {
    const { record, finished: items, ranMs: tookMs } = part.snapshot(this.context.scope.now());
    this.#hasCommitted = true;
    active.flushedAt = { items, tookMs };
    active.flushed = active.flushed.then(async () => {
      const reply = await this.context.ask(executorContract.takeFinishedResults, { record });
      if (!reply.ok || reply.value.body.blobs.length === 0) return;
      await this.deps.supervisor.waitForAdoption(part);
      await active.commit.commitBlobs(wantedOf(part, reply.value.body.blobs), reply.value.buffers);
    });
  }

  /** Records the work done, and announces a long item that was interrupted. */
  async #recordRun(
    { job, items, stopCause }: ClaimedPart,
    { ended, workerMs, interrupted }: RunOutcome,
    partCommit: PartCommit,
  ): Promise<void> {
    this.deps.contribution.addWorkerTime(workerMs);
    this.deps.receipts.add(job, { ended, workerMs }, partCommit);
    const isPreempted = stopCause === 'preempted';
    if (
      interrupted !== null &&
      interrupted.ranMs >= longRunMsMin &&
      (this.deps.view.workers === 0 || isPreempted) &&
      stopCause !== 'obsolete' &&
      !this.deps.view.hasEnded(job.id)
    ) {
      const round =
        items.find(({ range }) => interrupted.item >= range[0] && interrupted.item < range[1])
          ?.round ?? 0;
      await this.deps.committer.announce(job.id, {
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
    const { backoff, deferral, unloadable } = this.deps;
    if (timedOut) await this.#onLoadTimeout(job, message, workerMs);
    else if (ended === 'unloadable')
      await unloadable.report(job, message, deferral.othersMayTry({ failedBy: [] }));
    else if (ended === 'no-engine') {
      const lacksWasm = this.context.platform.sandbox.webKit?.() === 'only-javascript';
      backoff.backOffFor(job, unloadableBackoffMs, 1, lacksWasm ? 'no-wasm' : ended, message);
    } else if (ended === 'browser-limit')
      backoff.backOff(job, ended, message, patienceMs, unloadableBackoffMs);
    else if (ended === 'no-data')
      backoff.backOff(job, ended, message || 'Waiting for input data from others.');
    else if (ended === 'died')
      backoff.backOff(job, 'broken', message || 'The last part crashed its sandbox.');
    else if (partCommit.items > partCommit.failed) backoff.reset(job);
  }

  /**
   * A slow machine is not broken code, and may only be busy for now. So it tries again later, and
   * reports the time-out only if the code has had ample time, has never run, and no other donor
   * could run it.
   */
  async #onLoadTimeout(job: JobId, message: string, tookMs: number): Promise<void> {
    // Comes first, so that of two donors that time out together, one sees that the other has.
    this.deps.backoff.backOff(job, 'unloadable', message, 2 * tookMs, unloadableBackoffMs);
    this.deps.parts.returnUnstarted(this.deps.parts.ofJob(job), 'load-timeout');
    if (tookMs < conclusiveLoadMs) return;
    if ((this.deps.view.jobs.get(job)?.committed ?? 0) > 0 || this.deps.receipts.hasItemsOf(job))
      return;
    const able = await findAbleDonors(this.context, this.deps.view.members, job);
    if (able.length === 0) await this.deps.unloadable.report(job, message, false);
  }

  #createPartCommit(part: ClaimedPart, resumePolicy: CheckedResumePolicy | undefined): PartCommit {
    const { claim, job } = part;
    const { committer, contribution, verifier, view } = this.deps;
    const partCommit: PartCommit = new PartCommit(async (run) => {
      if (view.hasEnded(job.id)) return false;
      const committing = resumePolicy
        ? verifier.commitReveal.submit(job, claim.record, run, part.items, resumePolicy)
        : committer.commit(job.id, job.manifest, claim.record, run, part.items);
      if (!(await committing)) return false;
      this.#hasCommitted = true;
      if (partCommit.items === 0) contribution.addPart();
      contribution.addItems(
        this.context.scope.now(),
        countItems(subtract([run.range], part.skipped)),
        countItems(subtract(run.failed, part.skipped)),
      );
      return true;
    });
    return partCommit;
  }

  /** Looks up what an incomplete run has left undecided, and requeues it if the part was split. */
  async #resolveRemainder(
    part: ClaimedPart,
    { hasFailures, wasInterrupted }: { hasFailures: boolean; wasInterrupted: boolean },
  ): Promise<PartOutcome> {
    const { claim } = part;
    const found = await lookUpUndecided(this.context, claim);
    const undecided = found?.spans;
    if (hasFailures && isUnreliable(this.context.self.identity, found?.tallies ?? []))
      this.deps.backoff.backOff(
        claim.job,
        'broken',
        'Items that fail here succeed on other donors.',
      );
    const left = undecided && spansBefore(undecided, await this.deps.splitter.splitAt(part));
    if (left?.length === 0) return { kind: 'exhausted' };
    // The tail has its own parts. The rest of the head gets one too, so that claiming this record
    // does not rerun the tail.
    const isShared = left !== undefined && countSpanItems(left) < countSpanItems(undecided!);
    if (isShared && (await this.deps.splitter.append(claim.job, left, 1)))
      return { kind: 'exhausted' };
    if (part.wasGivenUp) return { kind: 'shed' };
    const othersMayRetry = left?.some((span) => this.deps.deferral.othersMayTry(span)) === true;
    return { kind: 'incomplete', wasInterrupted, hasFailures, othersMayRetry };
  }
}
