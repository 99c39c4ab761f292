// The usage service: builds statements on request, and saves those of apps and of jobs that have
// gone quiet.
import { jobId, type JobId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { loadHistory } from '../../load-history.ts';
import { appsClient } from '../../clients/apps.ts';
import { appsContract, type AppView } from '../../protocol/contracts/apps.ts';
import { ledgerClient } from '../../clients/ledger.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { usageContract } from '../../protocol/contracts/usage.ts';
import { Timer } from '../../runtime/timer.ts';
import type { Service, ServiceFactory } from '../../service.ts';
import { AppStatements } from './app-statements.ts';
import { AnomalyHistoryStore } from './history-store.ts';
import { JobStatements, jobsInMemoryMax } from './job-statements.ts';
import { PrimaryMonitor } from './primary-monitor.ts';
import { StatementStore } from './statement-store.ts';

const saveEveryMs = 60_000;

export const usageService: ServiceFactory<typeof usageContract> = (
  context,
): Service<typeof usageContract> => {
  const { platform, self, scope } = context;
  let opening: Promise<StatementStore> | undefined;
  let apps: readonly AppView[] = [];
  const saveTimer = new Timer(scope, saveQuietWork);

  const openStore = () => (opening ??= StatementStore.open(platform));
  const histories = new AnomalyHistoryStore(platform);
  const jobStatements = new JobStatements(context, openStore, histories);
  const appStatements = new AppStatements(context, openStore, histories);
  const primaryMonitor = new PrimaryMonitor(context, appStatements);
  const usageOf = (job: JobId) => jobStatements.usageOf(job);
  const refreshApp = (app: AppView) => appStatements.refresh(app);

  function saveQuietWork(): void {
    jobStatements.saveQuietJobs();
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
      statements: {
        query: async ({ of, party }) => {
          const isRequested = ({ id }: { id: string }) => of === undefined || id === of;
          if (of === undefined) await loadHistory(context, {});
          else if (!apps.some(isRequested)) await loadHistory(context, { job: jobId(of) });
          await jobStatements.refresh(isRequested, party);
          // It may be an app that this tab does not know yet. Requesting its usage registers it.
          if (of !== undefined && !(await openStore()).entries.has(of) && !apps.some(isRequested))
            await appsClient.getUsage(context, { app: of });
          await Promise.all(apps.filter(isRequested).map(refreshApp));
          return {
            statements: [...(await openStore()).entries.values()]
              .map(({ statement }) => statement)
              .filter(isRequested),
          };
        },
        submit: async ({ job }) => {
          await jobStatements.settle(job);
          return {};
        },
      },
      gossip: jobStatements.finals.gossip.handlers,
      files: { query: ({ job }) => usageOf(job).files(jobStatements.deadline()) },
      contributions: { get: ({ job, waitMs }) => usageOf(job).contributions(scope.now() + waitMs) },
      teams: {
        query: async () => {
          await loadHistory(context, {});
          const jobs = await jobStatements.completeJobs(
            ({ partial, sharding }) => partial === true || sharding !== undefined,
          );
          const until = jobStatements.deadline();
          const contributions = [
            unwrap(await ledgerClient.listTeamContributions(context)).body.contributions,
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
      },
      findings: {
        query: async ({ job, runs }) => ({
          findings: await usageOf(job).findings(jobStatements.deadline(), runs),
        }),
        get: async ({ app }) => {
          if (!apps.some(({ id }) => id === app))
            unwrap(await appsClient.getUsage(context, { app }));
          const view = apps.find(({ id }) => id === app);
          if (view !== undefined) await refreshApp(view);
          return {
            findings: (await appStatements.samplesOf(app)).findings(view?.standing?.primary),
          };
        },
      },
    },
    start: () => {
      context.watch(appsContract, 'apps', (publication) => {
        apps = publication.apps;
        primaryMonitor.onApps(apps);
        if (apps.length > 0) saveTimer.start(saveEveryMs);
      });
      context.watch(ledgerContract, 'removed', ({ last }) => {
        if (last?.release?.state === 'deleted') void jobStatements.finals.onDeleted(last);
      });
      context.watch(ledgerContract, 'jobs', ({ jobs }) => {
        jobStatements.onJobs(jobs);
        if (jobs.length > 0) saveTimer.start(saveEveryMs);
      });
    },
  };
};
