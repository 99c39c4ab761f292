// Publishes ledger changes to subscribers: decisions immediately, new and ended jobs after a short
// delay, and progress at most every `jobsPublishEveryMs`.
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import type { JobId } from '../../../lib/ids.ts';
import { jobsPublishEveryMs } from '../../../protocol/limits.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { reportWork } from '../../pace.ts';
import type { Platform } from '../../../platform/ports.ts';
import type { JobSummary, ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { trackerContract, type RunningJob } from '../../../protocol/contracts/tracker.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import type { LedgerStore } from './storage/ledger-store.ts';
import { JobLog } from './storage/job-log.ts';
import type { HeldJob } from './storage/archived-job.ts';
import type { JobActivity } from '../../../protocol/jobs/activity.ts';

/** How many ranges one publication may have, by the contract. */
const rangesMax = 10_000;
/**
 * A new or ended job is urgent, but changes are still batched, and a long list is published less
 * often.
 */
const urgentEveryMs = (jobs: number) => Math.min(jobsPublishEveryMs, Math.max(20, jobs / 20));
/** A rate decays, and the wait for events ends, even if nothing happens. */
const changesByItself = (job: JobSummary) => job.ratePerSecond > 0 || job.isLoading === true;
const refreshEveryMs = 1_000;

export class JobPublisher {
  readonly #summaries = new Map<JobId, JobSummary>();
  readonly #changed = new Set<JobId>();
  readonly #waiters = new Set<() => void>();
  #order: JobId[] | undefined;
  readonly #timer: Timer;
  #lastMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly platform: Platform,
    private readonly context: ServiceContext<typeof ledgerContract>,
    private readonly store: LedgerStore,
    /** The summary fields that depend on this tab and its group. */
    private readonly describe: (log: JobLog) => Partial<JobSummary>,
  ) {
    this.#timer = new Timer(context.scope, () => this.#publish());
  }

  changed(log: JobLog, decided: readonly Range[], endedNow: boolean): void {
    if (this.context.scope.isClosed) return;
    this.#changed.add(log.id);
    for (const check of this.#waiters) check();
    const isNew = !this.#summaries.has(log.id);
    if (isNew) this.#order = undefined;
    const { ended } = log;
    for (let at = 0; at < decided.length || (endedNow && at === 0); at += rangesMax) {
      const ranges = decided
        .slice(at, at + rangesMax)
        .map(([first, end]): [number, number] => [first, end]);
      this.context.publish('decided', { job: log.id, ranges, ended });
    }
    this.#schedule(isNew || endedNow ? urgentEveryMs(this.#summaries.size) : jobsPublishEveryMs);
  }

  /** For callers that cannot wait for a publication: `condition` is checked at every change. */
  async waitUntil(condition: () => boolean, msMax: number): Promise<void> {
    if (condition()) return;
    let check = () => {};
    const met = new Promise<void>((resolve) => (check = () => void (condition() && resolve())));
    this.#waiters.add(check);
    await waitAtMost(this.platform.clock, msMax, met);
    this.#waiters.delete(check);
  }

  removed(job: HeldJob): void {
    if (job.scope !== undefined || this.context.scope.isClosed) return;
    // Frees its queue records and checkpoints.
    if (!job.ended) this.context.publish('decided', { job: job.id, ranges: [], ended: true });
    this.context.publish('removed', {
      job: job.id,
      ...(job instanceof JobLog && { last: this.summaryOf(job) }),
    });
  }

  summaryOf(log: JobLog): JobSummary {
    return { ...summaryOf(log, this.platform.clock.now()), ...this.describe(log) };
  }

  unlist(job: JobId): void {
    this.#summaries.delete(job);
    this.#changed.delete(job);
    this.#order = undefined;
    this.#schedule(jobsPublishEveryMs);
  }

  /** The jobs in memory, newest first. */
  jobs(): JobSummary[] {
    for (const log of this.store.index.logs()) {
      const cached = this.#summaries.get(log.id);
      if (
        cached === undefined ||
        this.#changed.has(log.id) ||
        changesByItself(cached) ||
        cached.unwritable
      )
        this.#summaries.set(log.id, this.summaryOf(log));
    }
    this.#changed.clear();
    if (this.#order?.length !== this.#summaries.size) {
      const newestFirst = (a: JobSummary, b: JobSummary) =>
        b.manifest.createdAt - a.manifest.createdAt || (a.id < b.id ? -1 : 1);
      this.#order = [...this.#summaries.values()]
        .toSorted(newestFirst)
        .map((summary) => summary.id);
    }
    return this.#order.map((id) => this.#summaries.get(id)!);
  }

  start(): void {
    this.#schedule(0);
  }

  /**
   * Publishes `everyMs` after the last publication, or immediately if that has passed. Never
   * postpones a scheduled one.
   */
  #schedule(everyMs: number): void {
    this.#timer.startWithin(Math.max(0, this.#lastMs + everyMs - this.platform.clock.now()));
  }

  #publish(): void {
    this.#lastMs = this.platform.clock.now();
    const jobs = this.jobs();
    this.context.publish('jobs', { jobs });
    reportWork(this.context, { kind: 'jobs', pending: jobs.some(isPending) });
    this.context.tell(
      trackerContract.setRunningJobs,
      { jobs: jobs.flatMap(asRunning) },
      this.context.self.peer,
    );
    if (jobs.some(changesByItself)) this.#schedule(refreshEveryMs);
  }
}

/** A partial copy may never learn that its job has ended, so it counts only while it has shards. */
const isPending = (job: JobSummary): boolean =>
  !hasEnded(job) && (!job.partial || (job.sharding?.here ?? 0) > 0);

function asRunning({
  id,
  manifest,
  state,
  items,
  committed,
  failed,
  withdrawn = 0,
  away,
  partial,
  sharding,
}: JobSummary): RunningJob[] {
  const home = !away && !partial;
  const runsHere =
    (state === 'queued' || state === 'running') && (home || (sharding?.here ?? 0) > 0);
  return runsHere
    ? [{ id, name: manifest.name, items: items - withdrawn, done: committed + failed, home }]
    : [];
}

function activityOf(log: JobLog): JobActivity {
  const { failure, suspension, refusal, state } = log;
  if (failure !== undefined) return { kind: 'failed', cause: 'refused', message: failure };
  if (state === 'cancelled') return { kind: 'ended' };
  if (state === 'paused' && suspension !== undefined)
    return { kind: 'suspended', message: suspension };
  if (state === 'paused' && log.isCallerAway) return { kind: 'waiting', cause: 'no-caller' };
  if (state === 'queued' && refusal !== undefined)
    return { kind: 'waiting', cause: 'refused', message: refusal };
  const { activity } = log.fold;
  return activity.kind === 'running' && log.hasExhaustedDonor
    ? { kind: 'delayed', cause: 'ledger-share' }
    : activity;
}

function summaryOf(log: JobLog, nowMs: number): JobSummary {
  const { fold, state } = log;
  const { withdrawn, computedLocally, reused, resumedFrom } = fold;
  const isAdvancing = log.rate.isAdvancing(nowMs);
  return {
    id: log.id,
    manifest: log.manifest,
    state,
    activity: activityOf(log),
    ...(state === 'queued' && nowMs < log.loadsUntil && { isLoading: true }),
    items: fold.items,
    open: fold.open,
    batches: fold.batches.length,
    tail: fold.tail,
    committed: fold.committed,
    failed: fold.failed,
    ...(withdrawn > 0 && { withdrawn }),
    ...(computedLocally > 0 && { computedLocally }),
    ...(reused > 0 && { reused }),
    ...(resumedFrom && { resumedFrom }),
    priority: fold.settings.priority,
    home: fold.homes[0]!,
    ...(fold.settings.layers && { layers: [...fold.settings.layers] }),
    ratePerSecond:
      isAdvancing || !(log.ended || fold.settings.paused) ? log.rate.perSecond(nowMs) : 0,
    ...(isAdvancing && { isAdvancing }),
    ...(fold.work.itemMs !== null && { itemMs: fold.work.itemMs }),
    endedAt: log.endedAt,
    events: log.size,
    ...(log.isArchived && { archived: true }),
    ...(log.release && { release: log.release }),
  };
}
