// Copies the donor's consent, limits and pause to localStorage. When a disk fills up, Chromium
// deletes all of a site's databases, but leaves localStorage alone. A user who clears the site's
// data clears both, and is asked again.
import * as v from 'valibot';
import { success } from '../../lib/outcome.ts';
import type { Storage, Table } from '../../platform/ports.ts';
import { choiceKeys } from '../../protocol/donors/choice-keys.ts';
import { localStorageIfAllowed } from '../storage/site-data.ts';

type Texts = Pick<globalThis.Storage, 'getItem' | 'setItem' | 'removeItem'>;

const choicesSchema = v.pipe(v.string(), v.parseJson(), v.record(v.string(), v.unknown()));
const isChoice = (table: Table, key: string) => table === 'meta' && choiceKeys.includes(key);

export class ChoicesBackup {
  readonly #name: string;
  /** The choices are saved together, so that consent is never restored without its limits. */
  readonly #choices: Record<string, unknown>;

  constructor(
    storeName: string,
    private readonly texts: Texts | undefined = localStorageIfAllowed(),
  ) {
    this.#name = `${storeName}-choices`;
    const saved = v.safeParse(choicesSchema, texts?.getItem(this.#name));
    this.#choices = saved.success ? saved.output : {};
  }

  /** Returns a storage that backs up its choices, and takes those that it lacks from the backup. */
  protect(storage: Storage): Storage {
    return {
      store: storage.store,
      durable: storage.durable,
      get: async (table, key) => {
        const stored = await storage.get(table, key);
        if (!isChoice(table, key)) return stored;
        if (stored.ok && stored.value !== undefined) this.#save(key, stored.value);
        return success(this.#choices[key]);
      },
      write: (ops, options) => {
        for (const op of ops)
          if (isChoice(op.table, op.key)) this.#save(op.key, 'delete' in op ? undefined : op.value);
        return storage.write(ops, options);
      },
      entries: (table, prefix) => storage.entries(table, prefix),
      keys: (table, prefix) => storage.keys(table, prefix),
      estimate: () => storage.estimate(),
      close: () => storage.close(),
    };
  }

  remove(): void {
    this.texts?.removeItem(this.#name);
  }

  #save(key: string, value: unknown): void {
    this.#choices[key] = value;
    try {
      this.texts?.setItem(this.#name, JSON.stringify(this.#choices));
    } catch {
      // An outdated copy could restore a consent that has been withdrawn.
      this.remove();
    }
  }
}
