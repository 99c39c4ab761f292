// The usage service: builds statements on request, and saves those of apps and of jobs that have
// gone quiet.
import { jobId, type JobId } from '../../../lib/ids.ts';
import { ignoreFault, unwrap } from '../../../lib/outcome.ts';
import { loadHistory } from '../../../platform/requests/load-history.ts';
import { appsContract, type AppView } from '../../../protocol/contracts/apps.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { usageContract } from '../../../protocol/contracts/usage.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { Service, ServiceFactory } from '../../../platform/service.ts';
import { AppStatements } from './app-statements.ts';
import { AnomalyHistoryStore } from './history-store.ts';
import { JobStatements, jobsInMemoryMax } from './job-statements.ts';
import { PrimaryMonitor } from './primary-monitor.ts';
import { SignedStatements } from './signed-statements.ts';
import { StatementExchange } from './statement-exchange.ts';
import { StatementReports } from './statement-reports.ts';
import { StatementStore } from './statement-store.ts';

const saveEveryMs = 60_000;
const announceAfterMs = 500;
const catchUpAfterMs = 5_000;
/** The next request continues where this one stopped. */
const pullMsMax = 15_000;

export const usageService: ServiceFactory<typeof usageContract> = (
  context,
): Service<typeof usageContract> => {
  const { platform, self, scope } = context;
  let opening: Promise<StatementStore> | undefined;
  let apps: readonly AppView[] = [];
  const saveTimer = new Timer(scope, saveQuietWork);
  const announceTimer = new Timer(scope, () => void exchange.announce());
  const catchUpTimer = new Timer(scope, () => void exchange.pull({}, pullMsMax));

  const announceSoon = () => {
    if (platform.storage.durable) announceTimer.start(announceAfterMs);
  };
  const openStore = () => (opening ??= StatementStore.open(context, announceSoon));
  const signed = new SignedStatements(context, openStore);
  const reports = new StatementReports(openStore);
  const exchange: StatementExchange = new StatementExchange(context, openStore, signed, reports);
  const histories = new AnomalyHistoryStore(platform);
  const jobStatements = new JobStatements(context, openStore, histories, signed, exchange);
  const appStatements = new AppStatements(context, openStore, histories);
  const primaryMonitor = new PrimaryMonitor(context, appStatements);
  const usageOf = (job: JobId) => jobStatements.usageOf(job);
  const refreshApp = (app: AppView) => appStatements.refresh(app);

  function saveQuietWork(): void {
    jobStatements.saveQuietJobs().catch(ignoreFault);
    const own = apps.filter(
      ({ here, manifest, history }) =>
        history.members.length > 0 && (here || manifest.owner === self.identity),
    );
    for (const app of own) void refreshApp(app);
    if (own.some(({ standing }) => standing?.asleep === false)) saveTimer.start(saveEveryMs);
  }

  return {
    contract: usageContract,
    handlers: {
      listStatements: async ({ of, party, submitter, siteStores = [] }) => {
        const isRequested = ({ id }: { id: string }) => of === undefined || id === of;
        const selection = of === undefined ? { submitter } : { job: jobId(of) };
        const isApp = of !== undefined && apps.some(isRequested);
        const [isPulled] = await Promise.all([
          isApp || exchange.pull(selection, pullMsMax, { siteStores }),
          isApp || loadHistory(context, selection),
        ]);
        const jobs = await jobStatements.refresh(
          (job) =>
            isRequested(job) &&
            (selection.submitter ?? job.manifest.submitter) === job.manifest.submitter,
          party,
        );
        const store = await openStore();
        // It may be an app that this tab does not know yet. Requesting its usage registers it.
        if (
          of !== undefined &&
          store.get(of)?.statement.submitter === undefined &&
          !apps.some(isRequested)
        )
          await context.ask(appsContract.getUsage, { app: of });
        await Promise.all(apps.filter(isRequested).map(refreshApp));
        const inLedger = new Set<string>(jobs.map(({ id }) => id));
        const statements = store
          .list()
          .map(({ entry }) => entry.statement)
          .filter(isRequested)
          .map((statement) =>
            inLedger.has(statement.id) ? statement : reports.continued(statement, self.identity),
          );
        return { statements, more: !isPulled };
      },
      signBundles: async ({ job, mayWait }) => {
        await jobStatements.signBundles(job, mayWait);
        return {};
      },
      settleJob: async ({ job, waitMs }) => {
        await jobStatements.settle(job, waitMs);
        return {};
      },
      ...exchange.gossip.handlers,
      ...exchange.handlers,
      listUsedFiles: ({ job }) => usageOf(job).files(jobStatements.deadline()),
      getContributions: ({ job, waitMs }) => usageOf(job).contributions(scope.now() + waitMs),
      listTeamContributions: async () => {
        await loadHistory(context, {});
        const jobs = await jobStatements.completeJobs(
          ({ partial, sharding }) => partial === true || sharding !== undefined,
        );
        const until = jobStatements.deadline();
        const contributions = [
          unwrap(await context.ask(ledgerContract.listTeamContributions, {})).body.contributions,
        ];
        // With more jobs than stay in memory, each call would read their bundles again.
        for (const { id: job } of jobs.slice(0, jobsInMemoryMax))
          contributions.push(
            (await usageOf(job).shards.tally(until)).value.teamContributions.map(
              (contribution) => ({
                job,
                ...contribution,
              }),
            ),
          );
        return { contributions: contributions.flat() };
      },
      listJobFindings: async ({ job, runs }) => ({
        findings: await usageOf(job).findings(jobStatements.deadline(), runs),
      }),
      listAppFindings: async ({ app }) => {
        if (!apps.some(({ id }) => id === app))
          unwrap(await context.ask(appsContract.getUsage, { app }));
        const view = apps.find(({ id }) => id === app);
        if (view !== undefined) await refreshApp(view);
        return {
          findings: (await appStatements.samplesOf(app)).findings(view?.standing?.primary),
        };
      },
    },
    start: () => {
      announceSoon();
      // New members may have what was signed while this store was down, or after its backup.
      let known = new Set<string>();
      if (platform.profileRole === 'store')
        context.watch(membershipContract, 'view', ({ members }) => {
          if (members.some(({ peer }) => !known.has(peer))) catchUpTimer.start(catchUpAfterMs);
          known = new Set(members.map(({ peer }) => peer));
        });
      context.watch(appsContract, 'apps', (publication) => {
        apps = publication.apps;
        primaryMonitor.onApps(apps);
        if (apps.length > 0) saveTimer.start(saveEveryMs);
      });
      context.watch(ledgerContract, 'removed', ({ last }) => {
        if (last !== undefined) void jobStatements.onRemoved(last);
      });
      context.watch(ledgerContract, 'jobs', ({ jobs }) => {
        jobStatements.onJobs(jobs);
        if (jobs.length > 0) saveTimer.start(saveEveryMs);
      });
    },
  };
};
