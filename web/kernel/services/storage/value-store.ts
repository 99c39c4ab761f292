// The values on disk, and an index of them in memory. Calls that write must not overlap.
import * as v from 'valibot';
import type { IdentityId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import type { Storage, WriteOp } from '../../../platform/ports.ts';
import { amount, identityIdSchema, natural } from '../../../protocol/schemas.ts';

const entryPrefix = 'storage/entries/';
const valuePrefix = 'storage/values/';
/**
 * Each entry is charged this much extra, which covers its keys and bounds the number of tiny
 * values.
 */
const entryOverheadBytes = 4 * 1024;

const entrySchema = v.object({
  owner: identityIdSchema,
  key: v.string(),
  bytes: natural,
  expiresAt: amount,
});
export type Entry = v.InferOutput<typeof entrySchema>;
export type Address = Pick<Entry, 'owner' | 'key'>;

const idOf = ({ owner, key }: Address) => `${owner}/${key}`;

/** Returns the bytes that the entries count against quotas. */
export const chargeOf = (entries: readonly (Entry | undefined)[]): number =>
  entries.reduce((sum, entry) => sum + (entry ? entry.bytes + entryOverheadBytes : 0), 0);

/** Stores users' values. Its methods throw a FaultError if the storage fails. */
export class ValueStore {
  readonly #index = new Map<string, Entry>();
  #isLoaded = false;

  constructor(private readonly storage: Storage) {}

  /** Reads the index from disk. Later calls do nothing. */
  async load(): Promise<void> {
    if (this.#isLoaded) return;
    for (const [, entry] of unwrap(await this.storage.entries('meta', entryPrefix)))
      if (v.is(entrySchema, entry)) this.#index.set(idOf(entry), entry);
    this.#isLoaded = true;
  }

  entries(): Entry[] {
    return [...this.#index.values()];
  }

  entriesOf(identity: IdentityId): Entry[] {
    return this.entries().filter(({ owner }) => owner === identity);
  }

  entryAt(address: Address): Entry | undefined {
    return this.#index.get(idOf(address));
  }

  async read(address: Address): Promise<Uint8Array | undefined> {
    const value = unwrap(await this.storage.get('meta', valuePrefix + idOf(address)));
    return value instanceof Uint8Array ? value : undefined;
  }

  async write(entry: Entry, value: Uint8Array): Promise<void> {
    const written = await this.storage.write([
      { table: 'meta', key: entryPrefix + idOf(entry), value: entry },
      // A browser would store the whole buffer of a view.
      { table: 'meta', key: valuePrefix + idOf(entry), value: new Uint8Array(value) },
    ]);
    unwrap(written);
    this.#index.set(idOf(entry), entry);
  }

  async delete(entries: readonly Entry[]): Promise<void> {
    if (entries.length === 0) return;
    const ids = entries.map(idOf);
    const keys = ids.flatMap((id) => [entryPrefix + id, valuePrefix + id]);
    unwrap(
      await this.storage.write(keys.map((key): WriteOp => ({ table: 'meta', key, delete: true }))),
    );
    for (const id of ids) this.#index.delete(id);
  }
}
