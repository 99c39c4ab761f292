// Opens, verifies and copies a store's database. LMDB trusts its file, so on a damaged one any of
// this may end the process with a signal: see store-process.ts.
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { open, type RootDatabase } from 'lmdb';
import { inheritOwner } from '../../../../signaling/owned-files.ts';
import { messageOf } from '../../sdk/errors.ts';
import { StoreError } from './store-status.ts';
import { decodeStoredValue } from './stored-value.ts';

export type Database = RootDatabase<Buffer, Buffer>;
type Entry = { readonly key: Buffer; readonly value: Buffer };

/** Has the store's id as plain bytes, unlike all other keys. */
export const storeKey = Buffer.from('store');
const copyBatchBytes = 32 * 1024 * 1024;

/** @throws StoreError, or the file system's error */
export function openDatabase(path: string, { readOnly = false } = {}): Database {
  const stats = statSync(path, { throwIfNoEntry: false });
  // LMDB would take it for a new database.
  if (stats?.size === 0) throw new StoreError('damaged', 'its database file is empty');
  // A failed open crashes the library, which would look like damage.
  accessSync(existsSync(path) ? path : dirname(path), readOnly ? constants.R_OK : constants.W_OK);
  try {
    return open({
      path,
      readOnly,
      encoding: 'binary',
      keyEncoding: 'binary',
      overlappingSync: false,
    });
  } catch (error) {
    throw isCorruption(error) ? new StoreError('damaged', messageOf(error)) : error;
  } finally {
    // Even a reader creates the lock file.
    inheritOwner(path, `${path}-lock`);
  }
}

export const isCorruption = (error: unknown): boolean =>
  (error instanceof StoreError && error.state === 'damaged') ||
  /MDB_(?:CORRUPTED|PAGE_NOTFOUND|INVALID)|deserialize/.test(messageOf(error));

/** All entries of one snapshot. @throws StoreError 'damaged' */
function* verifiedEntries(database: Database): Generator<Entry> {
  try {
    let { entryCount } = database.getStats() as { entryCount: number };
    let previous: Buffer = Buffer.alloc(0);
    for (const entry of database.getRange()) {
      const key = Buffer.from(entry.key);
      if (key.compare(previous) <= 0) throw new Error('its keys are out of order');
      if (!key.equals(storeKey)) decodeStoredValue(key, entry.value);
      yield { key, value: entry.value };
      previous = key;
      entryCount--;
    }
    if (entryCount !== 0) throw new Error('it has the wrong number of entries');
  } catch (error) {
    throw new StoreError('damaged', messageOf(error));
  }
}

/** Reads the whole database. Undefined if it is sound. */
export function findDamage(database: Database): string | undefined {
  try {
    for (const entries = verifiedEntries(database); !entries.next().done;);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

/**
 * Copies a snapshot while another process writes. LMDB's own copy would include any damage, without
 * noticing it.
 * @throws StoreError 'damaged', or the error of a failed write
 */
export async function copyDatabase(from: string, to: string): Promise<void> {
  const [source, target] = [openDatabase(from, { readOnly: true }), openDatabase(to)];
  const entries = verifiedEntries(source);
  const copyBatch = () => {
    for (let bytes = 0; bytes < copyBatchBytes;) {
      const { done, value: entry } = entries.next() as IteratorResult<Entry, undefined>;
      if (done) return false;
      target.putSync(entry.key, entry.value);
      bytes += entry.value.length;
    }
    return true;
  };
  while (target.transactionSync(copyBatch));
  await Promise.all([source.close(), target.close()]);
}
