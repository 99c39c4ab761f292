// Shows a browser notification that opens a page of the site when clicked.
import { serviceWorkers } from '../../adapters/storage/site-data.ts';

export interface PageNotification {
  readonly title: string;
  readonly body: string;
  /** A path on this site. A notification replaces an earlier one with the same path. */
  readonly path: string;
}

export interface NotifyingHost {
  readonly Notification: new (
    title: string,
    options: NotificationOptions,
  ) => Pick<Notification, 'addEventListener' | 'close'>;
  readonly registration: () => Promise<
    Pick<ServiceWorkerRegistration, 'showNotification'> | undefined
  >;
}

const hostOf = (): NotifyingHost => ({
  Notification: globalThis.Notification,
  registration: () => serviceWorkers()?.getRegistration() ?? Promise.resolve(undefined),
});

/** Resolves to whether the notification was shown. Never rejects. */
export async function notify(
  { title, body, path }: PageNotification,
  onClick: () => void,
  host: NotifyingHost = hostOf(),
): Promise<boolean> {
  const options = { body, icon: '/icons/lull.svg', tag: path };
  try {
    const shown = new host.Notification(title, options);
    shown.addEventListener('click', () => {
      onClick();
      shown.close();
    });
    return true;
  } catch {
    // On Android only the service worker can show notifications, and it receives the click
    // (worker/service-worker/service-worker.ts).
  }
  try {
    const registration = await host.registration();
    await registration?.showNotification(title, { ...options, data: { path } });
    return registration !== undefined;
  } catch {
    return false;
  }
}
