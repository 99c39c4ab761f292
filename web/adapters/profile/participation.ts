// Whether this browser's user has chosen to take part in a network, by donating or submitting.
// Until then its tabs use only the site's relay, so that opening a link reveals no IP address.
import type { Cancel } from '../../platform/ports.ts';
import { participantMark } from '../../lib/identity/participant-mark.ts';
import { localStorageIfAllowed } from '../storage/site-data.ts';
import type { TextStorage } from './network-store.ts';

export interface Participation {
  hasBegun(): boolean;
  /** Applies to all tabs of the profile, or only to this page if storage is disabled. */
  begin(): void;
  /** Called once, when it begins in any tab of the profile. */
  onBegun(listener: () => void): Cancel;
}

/** It never begins, whatever the user has chosen in other pages. */
export const noParticipation: Participation = {
  hasBegun: () => false,
  begin: () => undefined,
  onBegun: () => () => undefined,
};

const keyOf = (network: string) => `lull-takes-part~${network}`;

export function participationIn(
  network: string,
  storage: TextStorage | undefined = localStorageIfAllowed(),
  page: EventTarget = window,
): Participation {
  const listeners = new Set<() => void>();
  let hasBegun = participantMark in page || storage?.getItem(keyOf(network)) === 'true';
  const apply = () => {
    if (hasBegun) return;
    hasBegun = true;
    for (const listener of listeners) listener();
  };
  page.addEventListener('storage', (event) => {
    const { key, newValue } = event as StorageEvent;
    if (key === keyOf(network) && newValue === 'true') apply();
  });
  return {
    hasBegun: () => hasBegun,
    begin() {
      if (hasBegun) return;
      try {
        storage?.setItem(keyOf(network), 'true');
      } catch {
        // Storage is full: the choice still applies to this page.
      }
      apply();
    },
    onBegun(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

export const forgetParticipation = (network: string): void =>
  localStorageIfAllowed()?.removeItem(keyOf(network));
