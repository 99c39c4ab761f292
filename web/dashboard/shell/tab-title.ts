// The tab's title: news of a job, what the machine is doing, then the page's name. The name comes
// last because a narrow tab shows only the start.
import type { DashboardSnapshot, SnapshotStore } from '../snapshot-store.ts';
import { donorWorkOf, type DonorWork } from '../sources/donor-work.ts';

const labels: Readonly<Record<Exclude<DonorWork, 'none'>, string>> = {
  computing: 'Computing',
  throttled: 'Waiting',
  loading: 'Loading',
  preparing: 'Between parts',
};

const title = { alert: '', alertJob: '', state: '', page: '' };

function update(change: Partial<typeof title>): void {
  const { alert, state, page } = Object.assign(title, change);
  document.title = [alert, state, page, 'Lull'].filter((part) => part !== '').join(' · ');
}

function stateOf({ resources, running, runsApp }: DashboardSnapshot): string {
  if (resources === null || (!resources.value.donating && resources.value.anyway === null))
    return '';
  const { reason, workersAllowed } = resources.value;
  if (reason.code === 'paused') return 'Paused';
  if (reason.code === 'frozen') return 'Asleep';
  if (workersAllowed === 0) return 'Waiting';
  const work = donorWorkOf(running.value);
  if (work !== 'none') return labels[work];
  return runsApp ? 'Running an app' : 'Ready';
}

export const setPageTitle = (page: string): void => update({ page });

/** Shows news of a job until the user looks at the tab. An empty `alert` withdraws that job's. */
export function showAlertInTitle(job: string, alert: string): void {
  if (!document.hidden || (alert === '' && job !== title.alertJob)) return;
  update({ alert, alertJob: job });
  document.addEventListener('visibilitychange', clearAlert, { once: true });
}

const clearAlert = (): void => update({ alert: '' });

/** Subscribes directly, because React may not render in a hidden tab. */
export function showStateInTitle(snapshots: SnapshotStore): void {
  snapshots.subscribe((snapshot) => {
    const state = stateOf(snapshot);
    if (state !== title.state) update({ state });
  });
}
