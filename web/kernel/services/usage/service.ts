// The usage service: builds statements on request, and archives those of apps and of jobs that have
// gone quiet.
import { waitAtMost } from '../../lib/async/wait-at-most.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { IdentityId, JobId } from '../../lib/ids.ts';
import { FaultError, unwrap } from '../../lib/outcome.ts';
import { Semaphore } from '../../runtime/semaphore.ts';
import { roundUsed } from '../../lib/usage/resource-usage.ts';
import { appsContract, type AppView } from '../../protocol/contracts/apps.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import { measures, usageContract, type Statement } from '../../protocol/contracts/usage.ts';
import { Timer } from '../../runtime/timer.ts';
import type { Service, ServiceFactory } from '../../service.ts';
import { StatementArchive } from './statement-archive.ts';
import { AppSamples } from './anomalies/app-samples.ts';
import { AnomalyDetector } from './anomalies/anomaly-detector.ts';
import { binMs } from './anomalies/binned-history.ts';
import { FinalStatements } from './final-statements.ts';
import { AnomalyHistoryStore } from './history-store.ts';
import { JobUsage } from './job-usage.ts';
import { callsIn } from './compute-statement.ts';

/** How long one request waits for measurements. The next one continues where it stopped. */
const fetchMsMax = 8_000;
const archiveEveryMs = 60_000;
const jobsInMemoryMax = 32;

export const usageService: ServiceFactory<typeof usageContract> = (
  context,
): Service<typeof usageContract> => {
  const { platform, self, scope } = context;
  const { clock } = platform;
  const inMemory = new Map<JobId, JobUsage>();
  const histories = new AnomalyHistoryStore(platform);
  const appSamples = new Map<string, Promise<AppSamples>>();
  const lookups = new Semaphore(4, 64);
  /**
   * Own jobs that were cancelled while this page was open, so that it still has their events in
   * memory.
   */
  const cancelledHere = new Set<JobId>();
  let opening: Promise<StatementArchive> | undefined;
  let apps: readonly AppView[] = [];
  const archiveTimer = new Timer(scope, archiveQuietWork);

  const archive = () => (opening ??= StatementArchive.open(platform));
  const finals = new FinalStatements(context, archive, () => allJobs());
  const deadline = () => clock.now() + fetchMsMax;
  const allJobs = async () =>
    unwrap(await context.ask(ledgerContract, 'jobs', 'query', {})).body.jobs;

  function usageOf(job: JobId): JobUsage {
    const usage = inMemory.get(job) ?? new JobUsage(context, platform, job, histories);
    inMemory.delete(job);
    inMemory.set(job, usage);
    evictOldest(inMemory, jobsInMemoryMax);
    return usage;
  }

  /**
   * A group that only computed shards of a job does not know which of them count, so it fetches the
   * root ledger first.
   */
  async function completeJobs(filter: (job: JobSummary) => boolean): Promise<JobSummary[]> {
    const partial = (await allJobs()).filter((job) => job.partial && filter(job));
    const finds = partial.map(({ id }) =>
      lookups.run(() =>
        context.ask(ledgerContract, 'finds', 'lookup', { job: id }, { timeoutMs: fetchMsMax }),
      ),
    );
    await waitAtMost(
      clock,
      fetchMsMax,
      Promise.allSettled(finds).then(() => undefined),
    );
    return (await allJobs()).filter(filter);
  }

  /** Brings the job's statement in the archive up to date. */
  async function update(
    job: JobSummary,
    party: IdentityId | undefined,
    until: number,
    readsBundles = true,
  ): Promise<void> {
    const { id, manifest, events, state, partial } = job;
    const archived = await archive();
    if (cancelledHere.has(id) && !partial) {
      // The first statement does not wait for measurements, in case the page is about to close.
      if (!archived.entries.get(id)?.signed)
        void finals.issue(job, await usageOf(id).statement(manifest, undefined, 0, false));
      return finals.issue(job, await usageOf(id).statement(manifest, undefined, until, true));
    }
    const before = archived.entries.get(id);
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
      ...(await usageOf(id).statement(manifest, party, until, readsBundles)),
    };
    const stored = archived.entries.get(id);
    // A cancel drops the events, and measurements leave with their holders. Neither may shrink the
    // archived statement.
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
    await archived.put(isBehind ? { ...stored.statement, unread: fresh.unread } : fresh, events);
  }

  async function pullFinals(jobs: readonly JobSummary[]): Promise<void> {
    const pulls = jobs
      .filter(({ state }) => state === 'cancelled')
      .map((job) => lookups.run(() => finals.pull(job)));
    if (pulls.length > 0)
      await waitAtMost(
        clock,
        fetchMsMax,
        Promise.allSettled(pulls).then(() => undefined),
      );
  }

  function samplesOf(app: string): Promise<AppSamples> {
    const samples =
      appSamples.get(app) ??
      histories.load(app).then((stored) => new AppSamples(new AnomalyDetector(measures, stored)));
    appSamples.delete(app);
    appSamples.set(app, samples);
    evictOldest(appSamples, jobsInMemoryMax);
    return samples;
  }

  /**
   * An app's counters are with its keepers. While they do not respond, the last statement stands.
   */
  async function updateApp({ id, manifest: { name }, history, problem }: AppView): Promise<void> {
    const archived = await archive();
    const ended = history.members.length === 0;
    const reply =
      ended || problem !== ''
        ? undefined
        : await context.ask(appsContract, 'usage', 'get', { app: id }, { timeoutMs: fetchMsMax });
    const before = archived.entries.get(id)?.statement;
    const fresh = reply?.ok
      ? {
          id,
          name,
          lines: reply.value.body.lines.map((line) => ({ ...line, used: roundUsed(line.used) })),
          pending: 0,
        }
      : { id, name, lines: before?.lines ?? [], pending: ended ? (before?.pending ?? 1) : 1 };
    if (JSON.stringify(fresh) !== JSON.stringify(before)) await archived.put(fresh, 0);
    if (!reply?.ok) return;
    const samples = await samplesOf(id);
    samples.add(reply.value.body.lines, clock.wall());
    await histories.save(id, samples.detector.histories());
  }

  /**
   * In the background only the submitter reads bundles, and continues while that makes progress.
   */
  async function archiveJob(job: JobSummary): Promise<void> {
    const isOwn = job.manifest.submitter === self.identity;
    for (let before = Infinity; !scope.isClosed;) {
      await update(job, self.identity, deadline(), isOwn);
      const unread = (await archive()).entries.get(job.id)?.statement.unread;
      if (!isOwn || unread === undefined || unread >= before) return;
      before = unread;
    }
  }

  /**
   * Runs in the background, so it fetches only the measurements of work that this identity donated
   * or submitted.
   */
  async function archiveJobs(
    filter: (job: JobSummary, archivedEvents: number | undefined) => boolean,
  ): Promise<void> {
    try {
      const { entries } = await archive();
      const jobs = await allJobs();
      for (const job of jobs)
        if (
          (job.committed + job.failed > 0 || cancelledHere.has(job.id)) &&
          filter(job, entries.get(job.id)?.events)
        )
          await archiveJob(job);
      // Only a long-running job has a cycle to learn.
      for (const { id, manifest, state } of jobs)
        if (
          state === 'running' &&
          manifest.submitter === self.identity &&
          clock.wall() - manifest.createdAt > binMs
        )
          await usageOf(id).sample(deadline());
      const isOpen = (statement?: Statement) =>
        statement?.lines.some(({ giver }) => giver === self.identity) &&
        (!statement.final || statement.pending > 0 || statement.unread);
      await pullFinals(jobs.filter(({ id }) => isOpen(entries.get(id)?.statement)));
    } catch (error) {
      // A job has expired meanwhile, or the kernel stops.
      if (!(error instanceof FaultError)) throw error;
    }
  }

  function archiveQuietWork(): void {
    void archiveJobs(
      ({ events, ratePerSecond }, archivedEvents) =>
        ratePerSecond === 0 && events !== archivedEvents,
    );
    const own = apps.filter(
      ({ here, manifest, history }) =>
        history.members.length > 0 && (here || manifest.owner === self.identity),
    );
    for (const app of own) void updateApp(app);
    if (own.some(({ standing }) => standing?.asleep === false)) archiveTimer.start(archiveEveryMs);
  }

  return {
    contract: usageContract,
    handlers: {
      statements: {
        query: async ({ of, party }) => {
          const isRequested = ({ id }: { id: string }) => of === undefined || id === of;
          const jobs = await completeJobs(isRequested);
          const until = deadline();
          for (const job of jobs) await update(job, party, until);
          await pullFinals(jobs.filter(({ id }) => !cancelledHere.has(id)));
          // It may be an app that this tab does not know yet. Requesting its usage registers it.
          if (of !== undefined && !(await archive()).entries.has(of) && !apps.some(isRequested))
            await context.ask(appsContract, 'usage', 'get', { app: of });
          await Promise.all(apps.filter(isRequested).map(updateApp));
          return {
            statements: [...(await archive()).entries.values()]
              .map(({ statement }) => statement)
              .filter(isRequested),
          };
        },
      },
      gossip: finals.gossip.handlers,
      files: { query: ({ job }) => usageOf(job).files(deadline()) },
      contributions: { get: ({ job, waitMs }) => usageOf(job).contributions(clock.now() + waitMs) },
      teams: {
        query: async () => {
          const jobs = await completeJobs(
            ({ partial, sharding }) => partial === true || sharding !== undefined,
          );
          const until = deadline();
          const gifts = [
            unwrap(await context.ask(ledgerContract, 'teams', 'query', {})).body.gifts,
          ];
          // With more jobs than stay in memory, each call would read their bundles again.
          for (const { id: job } of jobs.slice(0, jobsInMemoryMax))
            gifts.push(
              (await usageOf(job).shards.tally(until)).value.gifts.map((gift) => ({
                job,
                ...gift,
              })),
            );
          return { gifts: gifts.flat() };
        },
      },
      findings: {
        query: async ({ job, runs }) => ({
          findings: await usageOf(job).findings(deadline(), runs),
        }),
        get: async ({ app }) => {
          if (!apps.some(({ id }) => id === app))
            unwrap(await context.ask(appsContract, 'usage', 'get', { app }));
          await Promise.all(apps.filter(({ id }) => id === app).map(updateApp));
          return { findings: (await samplesOf(app)).detector.findings() };
        },
      },
      suspects: { query: async ({ job }) => ({ slow: await usageOf(job).slowDonors() }) },
    },
    start: () => {
      let live = new Set<JobId>();
      context.watch(appsContract, 'apps', (publication) => {
        apps = publication.apps;
        if (apps.length > 0) archiveTimer.start(archiveEveryMs);
      });
      context.watch(ledgerContract, 'jobs', ({ jobs }) => {
        // The events of a job that was just cancelled are only in memory, so this cannot wait.
        const cancelled = new Set(
          jobs.filter(({ id, state }) => state === 'cancelled' && live.has(id)).map(({ id }) => id),
        );
        live = new Set(jobs.filter(({ state }) => state !== 'cancelled').map(({ id }) => id));
        for (const { id, manifest } of jobs)
          if (cancelled.has(id) && manifest.submitter === self.identity) cancelledHere.add(id);
        evictOldest(cancelledHere, 1_000);
        if (cancelled.size > 0) void archiveJobs(({ id }) => cancelled.has(id));
        if (jobs.length > 0) archiveTimer.start(archiveEveryMs);
      });
    },
  };
};
