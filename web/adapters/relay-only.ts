// Whether this browser connects through the site's TURN server alone, so that other tabs never see its address.
import type { TextStorage } from './network-shelf.ts';
import { profileTexts } from './site-data.ts';

const item = 'lull-relay-only';

export interface RelayOnly {
  isOn(): boolean;
  /** For all tabs of the profile; for this page alone where the browser stores nothing. */
  choose(on: boolean): void;
  /** Called after a change in any tab of the profile. */
  onChange(listener: () => void): void;
}

/** A tab connects as soon as it opens. `?relay=only` in its address makes the choice before that. */
export function relayOnly(
  search: string = location.search,
  storage: TextStorage | undefined = profileTexts(),
  page: EventTarget = window,
): RelayOnly {
  const listeners: (() => void)[] = [];
  let on = storage?.getItem(item) === 'true';
  const become = (next: boolean) => {
    if (next === on) return;
    on = next;
    for (const listener of listeners) listener();
  };
  const choose = (next: boolean) => {
    try {
      storage?.setItem(item, String(next));
    } catch {
      // No room: the choice still holds for this page.
    }
    become(next);
  };
  if (new URLSearchParams(search).get('relay') === 'only') choose(true);
  page.addEventListener('storage', (event) => {
    const { key, newValue } = event as StorageEvent;
    // Clearing the site's data is no choice to show one's address.
    if (key === item && newValue !== null) become(newValue === 'true');
  });
  return { isOn: () => on, choose, onChange: (listener) => void listeners.push(listener) };
}
