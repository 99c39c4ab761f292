// Stores the user's display name in localStorage, for all tabs and networks of the profile.
import * as v from 'valibot';
import { failure, success, type Outcome } from '../../kernel/lib/outcome.ts';
import { sanitizeDisplayName } from '../../kernel/lib/identity/sanitize-display-name.ts';
import type { TextStorage } from './network-store.ts';
import { localStorageIfAllowed } from '../storage/site-data.ts';

const storageKey = 'lull-name';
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
  /** null if none was ever chosen. */
  own(): DisplayName | null;
  /** Fault: 'storage'. */
  choose(text: string, now: number): Outcome<DisplayName>;
}

export function createNameStore(
  storage: TextStorage | undefined = localStorageIfAllowed(),
): NameStore {
  const own = () => {
    try {
      const parsed = v.safeParse(nameSchema, JSON.parse(storage?.getItem(storageKey) ?? 'null'));
      return parsed.success ? { name: parsed.output.name, at: parsed.output.at } : null;
    } catch {
      return null;
    }
  };
  return {
    own,
    choose(text, now) {
      // If the clock was set back, the new name must still be the later one.
      const chosen = { name: sanitizeDisplayName(text), at: Math.max(now, (own()?.at ?? 0) + 1) };
      try {
        if (storage === undefined) throw new Error('browser storage is unavailable');
        storage.setItem(storageKey, JSON.stringify({ v: 1, ...chosen }));
        return success(chosen);
      } catch {
        return failure(
          'storage',
          'The name could not be saved: browser storage is full or disabled.',
        );
      }
    },
  };
}

/** Calls `listener` when another tab of the profile has chosen a name. */
export function onNameChange(listener: () => void): void {
  addEventListener('storage', (event) => {
    if (event.key === storageKey || event.key === null) listener();
  });
}
