// Finds the ends and stalls that a store node's operator has asked to hear of.
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Scope } from '../../../platform/runtime/scope.ts';
import type { Bus } from '../../../platform/service.ts';
import type { Lull } from '../../api/types.ts';
import { describeAlert, JobAlerts } from '../../api/job-alerts.ts';
import { followJobs } from './follow-jobs.ts';
import type { ReportedOwners, StoreAlert } from './store-messages.ts';

export function watchAlerts(
  scope: Scope,
  { bus, lull }: { readonly bus: Bus; readonly lull: Pick<Lull, 'job'> },
  owners: ReportedOwners,
  onAlert: (alert: StoreAlert) => void,
): void {
  const startedAt = scope.wall();
  const alerts = new JobAlerts({
    activityOf: (job) => (lull.job(job.id) ?? job).activity,
    // An older job that is first seen as ended comes from the disk, and has been reported.
    isEndNews: ({ manifest }) => manifest.createdAt >= startedAt,
  });
  const isReported = ({ manifest }: JobSummary) =>
    owners === 'all' || owners.includes(manifest.submitter);
  followJobs(scope, bus, (jobs) => {
    for (const alert of alerts.observe(jobs.filter(isReported), scope.now())) {
      const { id, manifest } = alert.job;
      const detail = describeAlert(alert, lull.job(id)?.progress ?? alert.job);
      onAlert({ kind: alert.kind, job: id, name: manifest.name, detail });
    }
  });
}
