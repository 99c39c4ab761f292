// Keeps the saved statements of jobs up to date: on request, when a job goes quiet, and when it
// ends, because it may then be archived or removed.
import { waitAtMost } from '../../lib/async/wait-at-most.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { IdentityId, JobId } from '../../lib/ids.ts';
import { hasEnded } from '../../lib/jobs/terminal-states.ts';
import { FaultError, ignoreFault, unwrap } from '../../lib/outcome.ts';
import { recentJobsMax } from '../../limits.ts';
import { ledgerClient } from '../../clients/ledger.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Statement, usageContract } from '../../protocol/contracts/usage.ts';
import { Semaphore } from '../../runtime/semaphore.ts';
import { Timer } from '../../runtime/timer.ts';
import type { ServiceContext } from '../../service.ts';
import { binMs } from './anomalies/binned-history.ts';
import { callsIn, withEarlierAmounts } from './compute-statement.ts';
import { FinalStatements } from './final-statements.ts';
import type { AnomalyHistoryStore } from './history-store.ts';
import { JobUsage } from './job-usage.ts';
import type { StatementStore } from './statement-store.ts';

/** How long one request waits for measurements. The next one continues where it stopped. */
const fetchMsMax = 8_000;
const endedBatchMs = 200;
export const jobsInMemoryMax = 32;

/** A job may be removed while its statement is being made. */
function ignoreRemoved(error: unknown): void {
  if (!(error instanceof FaultError && error.code === 'not-found')) throw error;
}

export class JobStatements {
  readonly finals: FinalStatements;
  readonly #inMemory = new Map<JobId, JobUsage>();
  readonly #lookups = new Semaphore(4, 64);
  /**
   * Own jobs that were cancelled while this page was open, so that it still has their events in
   * memory.
   */
  readonly #cancelledHere = new Set<JobId>();
  #live = new Set<JobId>();
  /** The listed jobs that have ended, with their numbers of events. */
  #ended = new Map<JobId, number>();
  readonly #due = new Map<JobId, JobSummary>();
  readonly #dueTimer: Timer;
  readonly #duePasses = new Semaphore(1);

  constructor(
    private readonly context: ServiceContext<typeof usageContract>,
    private readonly openStore: () => Promise<StatementStore>,
    private readonly histories: AnomalyHistoryStore,
  ) {
    this.finals = new FinalStatements(context, openStore, (job) => this.#summaryOf(job));
    this.#dueTimer = new Timer(
      context.scope,
      () => void this.#duePasses.run(() => this.#saveDue()),
    );
  }

  deadline(): number {
    return this.context.scope.now() + fetchMsMax;
  }

  /** Brings the store up to date for these jobs, within the time of one request. */
  async refresh(filter: (job: JobSummary) => boolean, party?: IdentityId): Promise<void> {
    const jobs = await this.completeJobs(filter);
    const until = this.deadline();
    for (const job of jobs) await this.#update(job, party, until).catch(ignoreRemoved);
    await this.#pullFinals(jobs.filter(({ id }) => !this.#cancelledHere.has(id)));
  }

  async settle(id: JobId): Promise<void> {
    const job = await this.#summaryOf(id);
    if (job?.manifest.submitter !== this.context.self.identity || !hasEnded(job)) return;
    await this.refresh((each) => each.id === id);
    const entry = (await this.openStore()).entries.get(id);
    if (job.state !== 'cancelled' && entry !== undefined && entry.statement.lines.length > 0)
      await this.finals.issue(job, entry.statement);
  }

  /** A job whose calls are being released cannot wait, because their measurements may be evicted. */
  saveQuietJobs(): void {
    void this.#saveJobs(
      ({ events, isAdvancing, release }, savedEvents) =>
        (!isAdvancing || release?.received !== undefined) && events !== savedEvents,
    );
  }

  onJobs(jobs: readonly JobSummary[]): void {
    // The events of a job that was just cancelled are only in memory, so this cannot wait.
    const cancelled = new Set(
      jobs
        .filter(({ id, state }) => state === 'cancelled' && this.#live.has(id))
        .map(({ id }) => id),
    );
    this.#live = new Set(jobs.filter(({ state }) => state !== 'cancelled').map(({ id }) => id));
    for (const { id, manifest } of jobs)
      if (cancelled.has(id) && manifest.submitter === this.context.self.identity)
        this.#cancelledHere.add(id);
    evictOldest(this.#cancelledHere, 1_000);
    if (cancelled.size > 0) void this.#saveJobs(({ id }) => cancelled.has(id));
    this.#scheduleEnded(jobs);
  }

  /** A submitter fetches measurements, so it waits unless the job may be about to go. */
  #scheduleEnded(jobs: readonly JobSummary[]): void {
    const mayGo = ({ manifest, release }: JobSummary) =>
      manifest.submitter !== this.context.self.identity ||
      release !== undefined ||
      jobs.length > recentJobsMax;
    const ended = jobs.filter(
      (job) => hasEnded(job) && job.state !== 'cancelled' && !job.archived && mayGo(job),
    );
    for (const job of ended)
      if (this.#ended.get(job.id) !== job.events && job.committed + job.failed > 0)
        this.#due.set(job.id, job);
    this.#ended = new Map(ended.map(({ id, events }) => [id, events]));
    if (this.#due.size > 0) this.#dueTimer.start(endedBatchMs);
  }

  async #saveDue(): Promise<void> {
    const { entries } = await this.openStore();
    for (const [id, job] of this.#due) {
      this.#due.delete(id);
      if (entries.get(id)?.events !== job.events) await this.#saveJob(job).catch(ignoreFault);
    }
  }

  usageOf(job: JobId): JobUsage {
    const usage =
      this.#inMemory.get(job) ??
      new JobUsage(this.context, this.context.platform, job, this.histories);
    this.#inMemory.delete(job);
    this.#inMemory.set(job, usage);
    evictOldest(this.#inMemory, jobsInMemoryMax);
    return usage;
  }

  /**
   * A group that only computed shards of a job does not know which of them count, so it fetches the
   * root ledger first.
   */
  async completeJobs(filter: (job: JobSummary) => boolean): Promise<JobSummary[]> {
    const partial = (await this.#allJobs()).filter((job) => job.partial && filter(job));
    await this.#lookUpAll(partial, ({ id }) =>
      ledgerClient.findJob(this.context, { job: id }, { timeoutMs: fetchMsMax }),
    );
    return (await this.#allJobs()).filter(filter);
  }

  /** Brings the job's statement in the store up to date. */
  async #update(
    job: JobSummary,
    party: IdentityId | undefined,
    until: number,
    readsBundles = true,
  ): Promise<void> {
    const { id, manifest, events, state, partial } = job;
    const store = await this.openStore();
    if (this.#cancelledHere.has(id) && !partial) {
      // The first statement does not wait for measurements, in case the page is about to close.
      if (!store.entries.get(id)?.signed)
        void this.finals.issue(
          job,
          await this.usageOf(id).statement(manifest, undefined, 0, false),
        );
      return this.finals.issue(
        job,
        await this.usageOf(id).statement(manifest, undefined, until, true),
      );
    }
    const before = store.entries.get(id);
    if (before?.signed) return;
    const cancelled = state === 'cancelled';
    if (
      before?.events === events &&
      before.statement.pending === 0 &&
      !before.statement.unread &&
      !cancelled
    )
      return;
    const fresh = {
      ...(partial && { unread: 1 }),
      ...(await this.usageOf(id).statement(manifest, party, until, readsBundles)),
    };
    const stored = store.entries.get(id);
    // Before format 12 a cancel dropped the events, and measurements leave with their holders.
    // Neither may shrink the saved statement.
    if (stored !== undefined && (cancelled || stored.events === events)) {
      const more = callsIn(fresh) - callsIn(stored.statement);
      if (
        more < 0 ||
        (more === 0 &&
          fresh.pending >= stored.statement.pending &&
          fresh.unread === stored.statement.unread)
      )
        return;
    }
    // After a reload the bundles are read again. Until that has caught up, the earlier lines stand.
    const isBehind =
      stored !== undefined &&
      fresh.unread !== undefined &&
      callsIn(fresh) < callsIn(stored.statement);
    const mayBeEvicted = stored !== undefined && job.release !== undefined && fresh.pending > 0;
    const latest = mayBeEvicted ? withEarlierAmounts(fresh, stored.statement) : fresh;
    await store.put(isBehind ? { ...stored.statement, unread: fresh.unread } : latest, events);
  }

  #pullFinals(jobs: readonly JobSummary[]): Promise<void> {
    const cancelled = jobs.filter(({ state }) => state === 'cancelled');
    return this.#lookUpAll(cancelled, (job) => this.finals.pull(job));
  }

  #lookUpAll(jobs: readonly JobSummary[], lookUp: (job: JobSummary) => Promise<unknown>) {
    const all = Promise.allSettled(jobs.map((job) => this.#lookups.run(() => lookUp(job))));
    return waitAtMost(
      this.context.scope,
      fetchMsMax,
      all.then(() => undefined),
    );
  }

  /**
   * In the background only the submitter reads bundles, and continues while that makes progress.
   */
  async #saveJob(job: JobSummary): Promise<void> {
    const isOwn = job.manifest.submitter === this.context.self.identity;
    for (let before = Infinity; !this.context.scope.isClosed;) {
      await this.#update(job, this.context.self.identity, this.deadline(), isOwn);
      const unread = (await this.openStore()).entries.get(job.id)?.statement.unread;
      if (!isOwn || unread === undefined || unread >= before) return;
      before = unread;
    }
  }

  /**
   * Runs in the background, so it fetches only the measurements of work that this identity donated
   * or submitted.
   */
  async #saveJobs(
    filter: (job: JobSummary, savedEvents: number | undefined) => boolean,
  ): Promise<void> {
    try {
      const { entries } = await this.openStore();
      const jobs = await this.#allJobs();
      for (const job of jobs)
        if (
          (job.committed + job.failed > 0 || this.#cancelledHere.has(job.id)) &&
          filter(job, entries.get(job.id)?.events)
        )
          await this.#saveJob(job).catch(ignoreRemoved);
      // Only a long-running job has a cycle to learn.
      for (const { id, manifest, state } of jobs)
        if (
          state === 'running' &&
          manifest.submitter === this.context.self.identity &&
          this.context.scope.wall() - manifest.createdAt > binMs
        )
          await this.usageOf(id).sample(this.deadline());
      const isOpen = (statement?: Statement) =>
        statement?.lines.some(({ giver }) => giver === this.context.self.identity) &&
        (!statement.final || statement.pending > 0 || statement.unread);
      await this.#pullFinals(jobs.filter(({ id }) => isOpen(entries.get(id)?.statement)));
    } catch (error) {
      // A job has expired meanwhile, or the kernel stops.
      if (!(error instanceof FaultError)) throw error;
    }
  }

  async #summaryOf(job: JobId): Promise<JobSummary | undefined> {
    return unwrap(await ledgerClient.listJobs(this.context, { job })).body.jobs[0];
  }

  async #allJobs(): Promise<JobSummary[]> {
    return unwrap(await ledgerClient.listJobs(this.context)).body.jobs;
  }
}
