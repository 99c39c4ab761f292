// Keeps the saved statements of jobs up to date: on request, when a job goes quiet, and when it
// ends, because it may then be archived or removed.
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { IdentityId, JobId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { FaultError, ignoreFault, unwrap } from '../../../lib/outcome.ts';
import { recentJobsMax } from '../../../protocol/limits.ts';
import { membershipContract, storesForOthers } from '../../../protocol/contracts/membership.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Statement, usageContract } from '../../../protocol/contracts/usage.ts';
import { Reconciler } from '../../../platform/runtime/reconciler.ts';
import { Semaphore } from '../../../platform/runtime/semaphore.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import { binMs } from './anomalies/binned-history.ts';
import type { AnomalyHistoryStore } from './history-store.ts';
import { JobUsage } from './job-usage.ts';
import { signedStatementIn, type SignedStatements } from './signed-statements.ts';
import type { StatementExchange } from './statement-exchange.ts';
import { contentOf, isComplete, revised } from './statement-order.ts';
import type { StatementStore } from './statement-store.ts';

/** How long one request waits for measurements. The next one continues where it stopped. */
const fetchMsMax = 8_000;
/** For an ended job whose measurements are out of reach. */
const retryPolicy = { retryMs: 60_000, retryMsMax: 86_400_000, repeatMs: 0, keysMax: 1_000 };
/** A member that has just left must not hold up a deletion or an exit. */
const pushMsMax = 1_000;
const endedBatchMs = 200;
/** A statement costs time for each event of its job, and traffic for each of its lines. */
const releasedBatchMs = (events: number, lines: number) =>
  Math.min(60_000, 1_000 + events / 2 + 200 * lines);
const concurrentJobsMax = 8;
export const jobsInMemoryMax = 32;

/** A job may be removed while its statement is being made. */
function ignoreRemoved(error: unknown): void {
  if (!(error instanceof FaultError && error.code === 'not-found')) throw error;
}

const headerOf = (job: JobSummary) => ({
  id: job.id,
  name: job.manifest.name,
  submitter: job.manifest.submitter,
  createdAt: job.manifest.createdAt,
  events: job.events,
  ...(hasEnded(job) && { ended: true as const }),
});

const hasWork = ({ committed, failed }: JobSummary): boolean => committed + failed > 0;

export class JobStatements {
  readonly #inMemory = new Map<JobId, JobUsage>();
  /** Their sums cannot be read again, so they stay for as long as their jobs are listed. */
  readonly #releasing = new Map<JobId, JobUsage>();
  readonly #lookups = new Semaphore(4, 64);
  /** The listed jobs, with their numbers of events when they were last due. */
  #listed = new Map<JobId, number | undefined>();
  readonly #due = new Map<JobId, JobSummary>();
  readonly #dueTimer: Timer;
  readonly #duePasses = new Semaphore(1);
  readonly #pushes = new Set<Promise<void>>();
  readonly #retries: Reconciler<string>;
  readonly #startedAt: number;

  constructor(
    private readonly context: ServiceContext<typeof usageContract>,
    private readonly openStore: () => Promise<StatementStore>,
    private readonly histories: AnomalyHistoryStore,
    private readonly signed: SignedStatements,
    private readonly exchange: StatementExchange,
  ) {
    this.#startedAt = context.scope.wall();
    this.#retries = new Reconciler(context.scope, retryPolicy);
    this.#dueTimer = new Timer(
      context.scope,
      () => void this.#duePasses.run(() => this.#saveDue()),
    );
  }

  deadline(): number {
    return this.context.scope.now() + fetchMsMax;
  }

  /** Brings the store up to date for these jobs, within the time of one request. Returns them. */
  async refresh(filter: (job: JobSummary) => boolean, party?: IdentityId): Promise<JobSummary[]> {
    const jobs = await this.completeJobs(filter);
    const until = this.deadline();
    await forEachConcurrently(jobs, concurrentJobsMax, (job) =>
      this.#update(job, party, until).catch(ignoreRemoved),
    );
    return jobs;
  }

  /** Signs and sends the statement of an own job, or by default of all that this tab attends. */
  async settle(id: JobId | undefined, waitMs: number): Promise<void> {
    const { context } = this;
    const until = context.scope.now() + waitMs;
    const { jobs } = unwrap(await context.ask(ledgerContract.listJobs, { job: id })).body;
    const own = jobs.filter((job) => (id === undefined ? this.#attends(job) : this.#isOwn(job)));
    await forEachConcurrently(own, concurrentJobsMax, (job) =>
      this.#saveInFull(job, until).catch(ignoreRemoved),
    );
    await waitAtMost(
      context.scope,
      pushMsMax,
      Promise.all(this.#pushes).then(() => undefined),
    );
  }

  /** Signs what an own job's bundles say, before they are released. */
  async signBundles(id: JobId, mayWait: boolean): Promise<void> {
    this.#releasing.set(id, this.usageOf(id));
    const saved = (await this.openStore()).get(id);
    const delayMs = releasedBatchMs(saved?.events ?? 0, saved?.statement.lines.length ?? 0);
    if (!mayWait || (await this.context.scope.sleep(delayMs))) await this.settle(id, fetchMsMax);
  }

  /** @throws FaultError if the kernel stops */
  async saveQuietJobs(): Promise<void> {
    const store = await this.openStore();
    for (const job of await this.#allJobs()) {
      const { id, manifest, state, events, isAdvancing, release } = job;
      // A job whose calls are being released cannot wait, because their measurements may be evicted.
      const isQuiet = !isAdvancing || release?.received !== undefined;
      if (hasWork(job) && isQuiet && events !== store.get(id)?.events)
        await this.#save(job).catch(ignoreRemoved);
      if (hasWork(job) && hasEnded(job)) await this.#retries.attempt(id, () => this.#complete(job));
      // Only a long-running job has a cycle to learn.
      if (
        state === 'running' &&
        this.#isOwn(job) &&
        this.context.scope.wall() - manifest.createdAt > binMs
      )
        await this.usageOf(id).sample(this.deadline()).catch(ignoreRemoved);
    }
  }

  onJobs(jobs: readonly JobSummary[]): void {
    const before = this.#listed;
    this.#listed = new Map();
    for (const job of jobs) {
      const isOwn = this.#isOwn(job);
      if (isOwn && !before.has(job.id) && !hasEnded(job)) void this.#begin(job);
      const mayWait = isOwn ? !this.#attends(job) && jobs.length <= recentJobsMax : !hasWork(job);
      const isDue = hasEnded(job) && !job.archived && !mayWait;
      const isNews = isDue && before.get(job.id) !== job.events;
      if (isNews || this.#due.has(job.id)) this.#due.set(job.id, job);
      if (isNews) this.#dueTimer.startWithin(endedBatchMs);
      this.#listed.set(job.id, isDue ? job.events : undefined);
    }
    for (const id of this.#releasing.keys()) if (!this.#listed.has(id)) this.#releasing.delete(id);
  }

  /** A donor in another group, or one that was offline, may first hear of the end from a removal. */
  async onRemoved(job: JobSummary): Promise<void> {
    this.signed.onRemoved(job);
    const saved = (await this.openStore()).get(job.id)?.statement;
    if (!saved?.ended || !isComplete(saved)) await this.#lookUpAll([job], () => this.#pull(job));
  }

  #isOwn({ manifest }: JobSummary): boolean {
    return manifest.submitter === this.context.self.identity;
  }

  #isSubmittedHere(job: JobSummary): boolean {
    return this.#isOwn(job) && job.manifest.createdAt >= this.#startedAt;
  }

  /** Merely listing an own job must not download its bundles. */
  #attends(job: JobSummary): boolean {
    const isCheap = job.sharding === undefined || job.release !== undefined;
    return this.#isOwn(job) && (this.#isSubmittedHere(job) || (hasEnded(job) && isCheap));
  }

  /** Records that the job exists, in case this peer does not return before it is gone. */
  async #begin(job: JobSummary): Promise<void> {
    const store = await this.openStore();
    const statement = { ...headerOf(job), events: 0, lines: [], pending: 0 };
    if (store.get(job.id) === undefined) await store.put({ statement, events: 0 });
  }

  async #saveDue(): Promise<void> {
    for (const [id, job] of this.#due) {
      this.#due.delete(id);
      await this.#save(job).catch(ignoreFault);
    }
  }

  usageOf(job: JobId): JobUsage {
    const usage =
      this.#releasing.get(job) ??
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
      this.context.ask(ledgerContract.findJob, { job: id }, { timeoutMs: fetchMsMax }),
    );
    return (await this.#allJobs()).filter(filter);
  }

  /** Brings the job's statement in the store up to date, and signs it if the job is an own one. */
  async #update(
    job: JobSummary,
    party: IdentityId | undefined,
    until: number,
    readsBundles = true,
  ): Promise<void> {
    const { id, manifest, events, partial } = job;
    const store = await this.openStore();
    const [isOwn, isCancelled] = [this.#isOwn(job), job.state === 'cancelled'];
    const before = store.get(id);
    const isCurrent =
      before?.events === events &&
      before.statement.createdAt !== undefined &&
      isComplete(before.statement) &&
      (!isCancelled || before.statement.final);
    if (!isCurrent) {
      const lacksBundles = job.release?.received && !this.#isSubmittedHere(job);
      // A search for released data would only run into the deadline.
      const isSettled = before?.statement.ended && isComplete(before.statement);
      if (isSettled && lacksBundles) until = 0;
      const shards = lacksBundles ? signedStatementIn(before)?.shards : undefined;
      const fresh: Statement = {
        ...headerOf(job),
        ...(partial && { unread: 1 }),
        ...(await this.usageOf(id).statement(manifest, party, until, readsBundles, shards)),
        ...(isOwn && isCancelled && !partial && { final: true }),
      };
      const saved = store.get(id, manifest.submitter);
      const final = [saved?.statement, signedStatementIn(saved)].find((one) => one?.final);
      const statement =
        final && isCancelled && !fresh.final
          ? { ...final, createdAt: manifest.createdAt }
          : revised(saved?.statement ?? fresh, fresh, isCancelled);
      const isSame =
        saved?.events === events &&
        saved.statement.createdAt === statement.createdAt &&
        contentOf(saved.statement) === contentOf(statement);
      if (!isSame) await store.put({ statement, events, signed: saved?.signed });
    }
    const record = isOwn && !partial ? await this.signed.sign(id) : undefined;
    if (record === undefined) return;
    const push = this.exchange.push(record, job.home).finally(() => this.#pushes.delete(push));
    this.#pushes.add(push);
  }

  #pull({ id, home }: JobSummary): Promise<boolean> {
    return this.exchange.pull({ job: id }, fetchMsMax, { home });
  }

  #lookUpAll(jobs: readonly JobSummary[], lookUp: (job: JobSummary) => Promise<unknown>) {
    const all = Promise.allSettled(jobs.map((job) => this.#lookups.run(() => lookUp(job))));
    return waitAtMost(
      this.context.scope,
      fetchMsMax,
      all.then(() => undefined),
    );
  }

  /** A donor fetches only its own measurements, because the submitter will send the rest. */
  #save(job: JobSummary): Promise<void> {
    const { platform, self } = this.context;
    return this.#isOwn(job) || platform.profileRole === 'store'
      ? this.#saveInFull(job)
      : this.#update(job, self.identity, this.deadline(), false);
  }

  /** Reads bundles and measurements for as long as that makes progress. */
  async #saveInFull(job: JobSummary, until = Infinity): Promise<void> {
    const { scope } = this.context;
    const store = await this.openStore();
    for (let before = Infinity; !scope.isClosed;) {
      await this.#update(job, undefined, Math.min(until, this.deadline()));
      const { unread = 0, pending = 0 } = store.get(job.id)?.statement ?? {};
      const missing = unread + pending;
      if (missing === 0 || missing >= before || scope.now() >= until) return;
      before = missing;
    }
  }

  /** If the submitter has sent no whole statement of an ended job, its home makes one. */
  async #complete(job: JobSummary): Promise<boolean> {
    const { platform, self } = this.context;
    const store = await this.openStore();
    const saved = () => store.get(job.id)?.statement;
    const isSettled = (statement = saved()) =>
      statement === undefined ||
      (isComplete(statement) && (job.state !== 'cancelled' || statement.final === true));
    if (isSettled()) return true;
    await this.#pull(job);
    const isParty = this.#isOwn(job) || saved()?.lines.some(({ giver }) => giver === self.identity);
    const view = await this.context.ask(membershipContract.getView, {});
    const keepsJob =
      !job.away && view.ok && view.value.body.members.slice(0, 1).some(storesForOthers);
    if (!isSettled() && (isParty || keepsJob || platform.profileRole === 'store'))
      await this.#saveInFull(job).catch(ignoreFault);
    return isSettled();
  }

  async #allJobs(): Promise<JobSummary[]> {
    return unwrap(await this.context.ask(ledgerContract.listJobs, {})).body.jobs;
  }
}
