import { expect, test, vi } from 'vitest';
import { notify, type NotifyingHost } from './show-notification.ts';

const told = { title: 'Squares is done', body: '3 results.', path: '/jobs/1' };

class Refused {
  constructor() {
    throw new TypeError('Illegal constructor');
  }
  addEventListener = () => undefined;
  close = () => undefined;
}

test('a click opens the page and closes the notification', async () => {
  const shown = Object.assign(new EventTarget(), { close: vi.fn<() => void>() });
  const go = vi.fn<() => void>();
  const host: NotifyingHost = {
    Notification: function made() {
      return shown;
    } as unknown as NotifyingHost['Notification'],
    registration: () => Promise.reject(new Error('not asked')),
  };
  expect(await notify(told, go, host)).toBe(true);
  shown.dispatchEvent(new Event('click'));
  expect([go.mock.calls.length, shown.close.mock.calls.length]).toEqual([1, 1]);
});

test('falls back to the service worker, as on Android', async () => {
  const showNotification = vi.fn<ServiceWorkerRegistration['showNotification']>(() =>
    Promise.resolve(),
  );
  const host: NotifyingHost = {
    Notification: Refused,
    registration: () => Promise.resolve({ showNotification }),
  };
  expect(await notify(told, () => undefined, host)).toBe(true);
  expect(showNotification.mock.calls[0]).toMatchObject([
    'Squares is done',
    { body: '3 results.', data: { path: '/jobs/1' } },
  ]);
});

test('shows nothing and does not throw without a service worker', async () => {
  for (const registration of [
    () => Promise.resolve(undefined),
    () => Promise.reject(new Error('SecurityError')),
  ])
    expect(await notify(told, () => undefined, { Notification: Refused, registration })).toBe(
      false,
    );
});
