// The relay-only setting: connect only through the site's relay or TURN server, so that other tabs
// never see this browser's IP address.
import type { TextStorage } from './network-store.ts';
import { localStorageIfAllowed } from '../storage/site-data.ts';

const storageKey = 'lull-relay-only';

export interface RelayOnly {
  isOn(): boolean;
  /** Applies to all tabs of the profile, or only to this page if storage is disabled. */
  choose(on: boolean): void;
  /** Called after a change in any tab of the profile. */
  onChange(listener: () => void): void;
}

export function relayOnly(
  storage: TextStorage | undefined = localStorageIfAllowed(),
  page: EventTarget = window,
): RelayOnly {
  const listeners: (() => void)[] = [];
  let on = storage?.getItem(storageKey) === 'true';
  const apply = (next: boolean) => {
    if (next === on) return;
    on = next;
    for (const listener of listeners) listener();
  };
  const choose = (next: boolean) => {
    try {
      storage?.setItem(storageKey, String(next));
    } catch {
      // Storage is full: the setting still applies to this page.
    }
    apply(next);
  };
  page.addEventListener('storage', (event) => {
    const { key, newValue } = event as StorageEvent;
    // Clearing site data must not expose the user's address.
    if (key === storageKey && newValue !== null) apply(newValue === 'true');
  });
  return { isOn: () => on, choose, onChange: (listener) => void listeners.push(listener) };
}
