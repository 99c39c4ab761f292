// Stores the user's display names in localStorage, for all tabs of the profile. Each network has its
// own, because a name that was given to friends is not meant for strangers. So has each identity,
// because a browser must not rename the owner of one that it imports.
import * as v from 'valibot';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import { sanitizeDisplayName } from '../../lib/identity/sanitize-display-name.ts';
import type { TextStorage } from './network-store.ts';
import { localStorageIfAllowed } from '../storage/site-data.ts';

/** Releases up to 0.6.0 stored one name for all networks. */
const sharedKey = 'lull-name';
const prefixOf = (network: string): string => `${sharedKey}~${network}`;
/** Set once the browser has changed its identity. The keys of the first one's names do not name it. */
const ownersKey = 'lull-name-owners';
const ownersSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ first: v.string(), current: v.string() }),
);
const nameSchema = v.object({
  v: v.literal(1),
  name: v.pipe(v.string(), v.maxLength(200)),
  at: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
});

export interface DisplayName {
  /** '' if the user has removed it. */
  readonly name: string;
  /** When it was chosen, in ms since 1970. The latest name wins on every peer. */
  readonly at: number;
}

export interface NameStore {
  /** null if none was ever chosen in that network. */
  own(network: string): DisplayName | null;
  /** Fault: 'storage'. */
  choose(network: string, text: string, now: number): Outcome<DisplayName>;
  /**
   * Gives the name that earlier releases showed in all networks to `heir` alone, or to none. The
   * other networks get an empty, later name, which makes their members forget it.
   */
  migrate(heir: string | undefined): void;
  /** Pages that load from now on have the names of `to`. */
  switchIdentity(from: string, to: string): void;
}

export function createNameStore(
  storage: TextStorage | undefined = localStorageIfAllowed(),
): NameStore {
  const parsedOwners = v.safeParse(ownersSchema, storage?.getItem(ownersKey));
  const owners = parsedOwners.success ? parsedOwners.output : undefined;
  const suffix = owners && owners.current !== owners.first ? `~${owners.current}` : '';
  const keyOf = (network: string) => prefixOf(network) + suffix;
  const read = (key: string) => {
    try {
      const parsed = v.safeParse(nameSchema, JSON.parse(storage?.getItem(key) ?? 'null'));
      return parsed.success ? { name: parsed.output.name, at: parsed.output.at } : null;
    } catch {
      return null;
    }
  };
  const write = (key: string, chosen: DisplayName): Outcome<DisplayName> => {
    try {
      if (storage === undefined) throw new Error('browser storage is unavailable');
      storage.setItem(key, JSON.stringify({ v: 1, ...chosen }));
      return success(chosen);
    } catch {
      return failure(
        'storage',
        'The name could not be saved: browser storage is full or disabled.',
      );
    }
  };
  const own = (network: string) => {
    const shared = suffix === '' ? read(sharedKey) : null;
    return read(keyOf(network)) ?? (shared && { name: '', at: shared.at + 1 });
  };
  return {
    own,
    // If the clock was set back, the new name must still be the later one.
    choose: (network, text, now) =>
      write(keyOf(network), {
        name: sanitizeDisplayName(text),
        at: Math.max(now, (own(network)?.at ?? 0) + 1),
      }),
    migrate(heir) {
      const shared = read(sharedKey);
      if (shared === null || shared.name === '') return;
      if (heir !== undefined) write(keyOf(heir), shared);
      write(sharedKey, { ...shared, name: '' });
    },
    switchIdentity(from, to) {
      try {
        storage?.setItem(ownersKey, JSON.stringify({ first: owners?.first ?? from, current: to }));
      } catch {
        // The identity has already changed, so full storage must not keep the tabs from reloading.
      }
    },
  };
}

export function forgetName(network: string): void {
  const storage = localStorageIfAllowed();
  for (const key of Object.keys(storage ?? {}))
    if (key.startsWith(prefixOf(network))) storage?.removeItem(key);
}

/** Calls `listener` when another tab of the profile has chosen a name in `network`. */
export function onNameChange(network: string, listener: () => void): void {
  addEventListener('storage', (event) => {
    if (event.key === null || event.key.startsWith(prefixOf(network))) listener();
  });
}
