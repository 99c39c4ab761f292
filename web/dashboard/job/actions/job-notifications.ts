// Notifies the user when a job ends, fails or stalls.
import { serviceWorkers, sessionStorageIfAllowed } from '../../../adapters/storage/site-data.ts';
import { describeAlert, headlineOf, JobAlerts } from '../../../client/api/job-alerts.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { displayStatusOf } from '../../components/display-state.ts';
import { inPageTerms } from '../../formatting/page-terms.ts';
import type { DashboardDeps } from '../../shell/deps.ts';
import { notify } from '../../shell/show-notification.ts';
import { showAlertInTitle } from '../../shell/tab-title.ts';

const key = 'lull-tell';

function read(): Set<string> {
  try {
    const list: unknown = JSON.parse(sessionStorageIfAllowed()?.getItem(key) ?? '[]');
    return new Set(
      Array.isArray(list) ? list.filter((each): each is string => typeof each === 'string') : [],
    );
  } catch {
    return new Set();
  }
}

const subscribedJobs = read();
const save = () => {
  try {
    sessionStorageIfAllowed()?.setItem(key, JSON.stringify([...subscribedJobs].slice(-64)));
  } catch {
    // Without storage, the choice lasts until the page closes.
  }
};

export type NotifyState = 'on' | 'off' | 'refused' | 'impossible';

export const jobNotifications = {
  of: (job: string): NotifyState =>
    typeof Notification === 'undefined'
      ? 'impossible'
      : subscribedJobs.has(job)
        ? 'on'
        : Notification.permission === 'denied'
          ? 'refused'
          : 'off',
  /** Turning notifications on requests the browser's permission. */
  async set(job: string, on: boolean): Promise<NotifyState> {
    if (!on) subscribedJobs.delete(job);
    else if (
      typeof Notification !== 'undefined' &&
      (await Notification.requestPermission()) === 'granted'
    )
      subscribedJobs.add(job);
    save();
    return jobNotifications.of(job);
  },
};

/** Each handle polls its job's queue. */
const ownHandlesMax = 25;

/**
 * Shows a notification for the jobs that the user has chosen. The title of a hidden tab, which
 * needs no permission, also tells of the user's own jobs. A click on a notification opens its job.
 */
export function showJobAlerts(
  { lull, snapshots }: Pick<DashboardDeps, 'lull' | 'snapshots'>,
  go: (path: string) => void,
): void {
  // Clicks on notifications that the service worker showed.
  serviceWorkers()?.addEventListener('message', ({ data }: MessageEvent<unknown>) => {
    if (typeof data === 'object' && data !== null && 'go' in data && typeof data.go === 'string')
      go(data.go);
  });
  let probed = new Set<JobSummary>();
  const alerts = new JobAlerts({
    activityOf: (job) =>
      subscribedJobs.has(job.id) || probed.has(job)
        ? (lull.job(job.id) ?? job).activity
        : job.activity,
    isEndNews: ({ id }) => subscribedJobs.has(id),
  });
  // The snapshot changes with every activity sample, so a job that stands still is observed too.
  snapshots.subscribe((snapshot) => {
    const isOwn = ({ manifest }: JobSummary) => manifest.submitter === snapshot.self?.identity;
    const jobs = snapshot.jobs?.filter((job) => subscribedJobs.has(job.id) || isOwn(job)) ?? [];
    // The snapshot lists the newest job first, but the oldest runs first.
    probed = new Set(
      document.hidden ? jobs.filter((job) => !hasEnded(job)).slice(-ownHandlesMax) : [],
    );
    for (const alert of alerts.observe(jobs, performance.now())) {
      const { id, manifest } = alert.job;
      const title = `${manifest.name} ${headlineOf(alert.kind)}`;
      showAlertInTitle(id, alert.kind === 'resumed' ? '' : title);
      if (alert.kind === 'resumed' || !subscribedJobs.has(id)) continue;
      if (hasEnded(alert.job)) void jobNotifications.set(id, false);
      if (typeof Notification === 'undefined' || Notification.permission !== 'granted') continue;
      const status = displayStatusOf(alert.job, snapshot);
      const body = inPageTerms(describeAlert(alert, status, status.beside || undefined));
      void notify({ title, body, path: `/jobs/${id}` }, () => {
        globalThis.focus();
        go(`/jobs/${id}`);
      });
    }
  });
}
