// Notifies the user when a job ends, if they opted in and the browser permits it.
import { serviceWorkers, sessionStorageIfAllowed } from '../../../adapters/storage/site-data.ts';
import type { SnapshotStore } from '../../snapshot-store.ts';
import { plural } from '../../../data/text/format.ts';
import { doneCount } from '../../../kernel/lib/jobs/item-counts.ts';
import { displayStatusOf } from '../../components/display-state.ts';
import { notify } from '../../shell/show-notification.ts';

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

const endLabels: Record<string, string> = {
  done: 'is done',
  failed: 'has failed',
  cancelled: 'was cancelled',
};

/** Returns a function that unsubscribes. Clicking a notification opens the job's page. */
export function notifyWhenDone(snapshots: SnapshotStore, go: (path: string) => void): () => void {
  // Clicks on notifications that the service worker showed.
  serviceWorkers()?.addEventListener('message', ({ data }: MessageEvent<unknown>) => {
    if (typeof data === 'object' && data !== null && 'go' in data && typeof data.go === 'string')
      go(data.go);
  });
  return snapshots.subscribe((snapshot) => {
    const { jobs } = snapshot;
    if (subscribedJobs.size === 0 || jobs === null) return;
    for (const job of jobs) {
      const { id, state, manifest } = job;
      const ended = endLabels[state];
      if (ended === undefined || !subscribedJobs.delete(id)) continue;
      save();
      if (typeof Notification === 'undefined' || Notification.permission !== 'granted') continue;
      const status = displayStatusOf(job, snapshot);
      const detail =
        status.beside || (status.failed > 0 ? `${plural(status.failed, 'item')} failed` : '');
      void notify(
        {
          title: `${manifest.name} ${ended}`,
          body: `${plural(doneCount(status), 'result')}${detail && `, ${detail}`}.`,
          path: `/jobs/${id}`,
        },
        () => {
          globalThis.focus();
          go(`/jobs/${id}`);
        },
      );
    }
  });
}
