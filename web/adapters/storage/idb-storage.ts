// The Storage port on IndexedDB: the database is called 'lull', each table is an object store, and
// each `write` is one transaction.
//
// Writes are 'relaxed' (handed to the operating system) unless others rely on them. Locks, records,
// events and manifests are acknowledged to the network, so they are flushed to the disk first
// ('strict'). Slices are named by their hash and kept by several stores, so if a power cut loses
// the latest ones, that is noticed and repaired. In Chromium, a small strict write takes up to four
// times as long as a relaxed one.
//
// A tab that takes the store from a suspended one fences that off: the mutex table then has the
// former writer's term as a numeric key, and each write fails if its own term is there.
import { deleteDB, openDB, type DBSchema, type IDBPDatabase, type IDBPObjectStore } from 'idb';
import { backoffMs } from '../../lib/async/backoff.ts';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { isHex32, storeId, type StoreId } from '../../lib/ids.ts';
import { failure, success, type Fault, type Outcome } from '../../lib/outcome.ts';
import { databases, isSiteDataBlocked } from './site-data.ts';
import { StallWatchdog } from './stall-watchdog.ts';
import {
  tables,
  type Random,
  type Storage,
  type Table,
  type WriteOp,
} from '../../platform/ports.ts';

type Schema = DBSchema & Record<Table, { key: string | number; value: unknown }>;
type Database = IDBPDatabase<Schema>;
type Reader = IDBPObjectStore<Schema, [Table], Table>;

export interface StorageOptions {
  readonly name?: string;
  readonly random: Random;
  /**
   * Called once if the database can no longer be used: another tab upgrades it, the browser has
   * removed it, or it has stopped responding.
   */
  readonly onClosed?: (reason: string) => void;
  /** Makes all further writes fail in the tabs that have the database open. */
  readonly fencesOthers?: boolean;
  /** Called when a write fails because another tab has done that. */
  readonly onFenced?: () => void;
  /** How long the tab waits for the database before it starts without it. */
  readonly waitMsMax?: number;
  /**
   * Called at most once, if the database opens after the fault was returned. On a busy machine that
   * can take many seconds.
   */
  readonly onLate?: (storage: Storage) => void;
}

const version = 1;
const storeKey = 'store';
const strictTables: ReadonlySet<Table> = new Set(['meta', 'jobs', 'events', 'records', 'locks']);
/**
 * Part of every write's scope, so that the browser runs one write at a time. If Chromium crashes
 * during two, it considers the site's data corrupt and deletes all of it, the identity included.
 * This table is read only at start-up, so no reader waits.
 */
const mutexTable: Table = 'locks';
const fencedMessage = 'Another tab has taken over this site’s database.';

/** Opening can fail temporarily: the disk is busy, or the previous connection is still closing. */
const retryMsMin = 250;
const retryMsMax = 15_000;
const openTriesMax = 40;
const permanentErrors: ReadonlySet<string> = new Set([
  'SecurityError',
  'InvalidAccessError',
  'InvalidStateError',
  'VersionError',
]);
const nameOf = (error: unknown) =>
  error instanceof Error || error instanceof DOMException ? error.name : '';
/**
 * Whether retrying is pointless: the browser or the user blocks databases, or a newer version has
 * upgraded this one.
 */
export const isPermanentOpenError = (error: unknown): boolean =>
  permanentErrors.has(nameOf(error)) || isSiteDataBlocked();

/**
 * Opens or creates the database. Fault 'storage' if the browser refuses or opening times out.
 * Unless the error is permanent, opening continues in the background and `onLate` receives the
 * database, because other peers rely on its contents.
 */
export async function openStorage(options: StorageOptions): Promise<Outcome<Storage>> {
  const { waitMsMax = 3_000, onLate } = options;
  if (databases() === undefined)
    return failure('storage', 'This browser does not store site data (IndexedDB is disabled).');
  const state = {
    last: failure(
      'storage',
      'Browser storage is slow to open: this machine is busy, or another tab is blocking it.',
    ),
    late: false,
  };
  const opening = openWithRetry(options, state);
  const opened = await raceTimeout(waitMsMax, opening);
  if (opened !== undefined) return opened;
  state.late = true;
  const deliverLate = async () => {
    const storage = await opening;
    if (!storage.ok) return;
    if (onLate === undefined) storage.value.close();
    else onLate(storage.value);
  };
  // The caller gets the fault first.
  setTimeout(() => void deliverLate(), 0);
  return state.last;
}

/**
 * Retries until the database opens, the error is permanent, or no caller is waiting. Never rejects.
 */
async function openWithRetry(
  options: StorageOptions,
  state: { last: Outcome<never>; readonly late: boolean },
): Promise<Outcome<Storage>> {
  for (let tries = 1; ; tries++) {
    try {
      return success(await openOnce(options));
    } catch (error) {
      state.last = { ok: false, fault: faultOf(error) };
      const nobodyWaits = state.late && options.onLate === undefined;
      if (isPermanentOpenError(error) || tries >= openTriesMax || nobodyWaits) return state.last;
      await new Promise<void>(
        (resolve) => void setTimeout(resolve, backoffMs(tries, retryMsMin, retryMsMax)),
      );
    }
  }
}

/** @throws what the browser reports */
async function openOnce(options: StorageOptions): Promise<Storage> {
  const { name = 'lull', random, onClosed, fencesOthers = false, onFenced } = options;
  let closed: string | undefined;
  let database: Database | undefined;
  const close = (reason: string) => {
    if (closed !== undefined) return;
    closed = reason;
    database?.close();
    onClosed?.(reason);
  };
  try {
    database = await open(name, close);
    const watchdog = new StallWatchdog(() => close('This site’s database has stopped responding.'));
    const { store, term } = await beginWriting(database, random, fencesOthers);
    const fenceOff = () => {
      closed ??= fencedMessage;
      onFenced?.();
    };
    return new IdbStorage(database, store, { term, fenceOff }, () => closed, watchdog);
  } catch (error) {
    database?.close();
    throw error;
  }
}

/**
 * Deletes the database `name`, which takes effect once no tab has it open. Fault 'storage' if the
 * browser refuses.
 */
export async function removeStorage(name: string): Promise<Outcome<void>> {
  try {
    await deleteDB(name);
    return success(undefined);
  } catch (error) {
    return { ok: false, fault: faultOf(error) };
  }
}

/** Whether that database exists, without creating it. True if the browser does not tell. */
export async function hasStorage(name: string): Promise<boolean> {
  try {
    return (await databases()?.databases())?.some((database) => database.name === name) ?? false;
  } catch {
    return true;
  }
}

async function open(name: string, close: (reason: string) => void): Promise<Database> {
  const opening = openDB<Schema>(name, version, {
    upgrade: (database) => {
      for (const table of tables)
        if (!database.objectStoreNames.contains(table)) database.createObjectStore(table);
    },
    // A newer version wants to upgrade the database, and would wait for ever unless this connection
    // closes.
    blocking: () => close('A newer version of Lull runs in another tab.'),
    terminated: () => close('The browser closed this site’s database.'),
  });
  return opening;
}

/** The result of `work`, or undefined after `ms`. */
async function raceTimeout<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const deadline = new Promise<undefined>(
    (resolve) => (timer = setTimeout(() => resolve(undefined), ms)),
  );
  try {
    return await Promise.race([work, deadline]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Reads or creates the store's id, and finds this writer's term. Two tabs that open the database
 * concurrently get the same id.
 */
async function beginWriting(
  database: Database,
  random: Random,
  fencesOthers: boolean,
): Promise<{ store: StoreId; term: number }> {
  const made = storeId(hexOf(random.bytes(16)));
  const transaction = database.transaction(['meta', mutexTable], 'readwrite', {
    durability: 'strict',
  });
  const [meta, mutex] = [transaction.objectStore('meta'), transaction.objectStore(mutexTable)];
  const [stored, endedTerms] = await Promise.all([
    meta.get(storeKey),
    mutex.count(IDBKeyRange.upperBound(Infinity)),
  ]);
  const store = typeof stored === 'string' && isHex32(stored) ? storeId(stored) : made;
  if (store === made) await meta.put(made, storeKey);
  if (fencesOthers) await mutex.put(true, endedTerms);
  await transaction.done;
  return { store, term: endedTerms + Number(fencesOthers) };
}

class IdbStorage implements Storage {
  readonly durable = true;

  constructor(
    private readonly database: Database,
    readonly store: StoreId,
    private readonly writer: { readonly term: number; fenceOff(): void },
    private readonly closedBecause: () => string | undefined,
    private readonly writeWatchdog: StallWatchdog,
  ) {}
  #closed = false;
  /**
   * Concurrent single reads share a transaction, because one each would cost more than the reads
   * themselves.
   */
  readonly #readers = new Map<Table, Reader>();

  get(table: Table, key: string): Promise<Outcome<unknown>> {
    return this.#try(() => this.#reader(table).get(key));
  }

  entries(table: Table, prefix: string): Promise<Outcome<readonly (readonly [string, unknown])[]>> {
    return this.#try(async () => {
      // One transaction, so that keys and values are consistent.
      const { store } = this.database.transaction(table);
      const [keys, values] = await Promise.all([
        store.getAllKeys(rangeOf(prefix)),
        store.getAll(rangeOf(prefix)),
      ]);
      return keys.map((key, i) => [key as string, values[i]] as const);
    });
  }

  keys(table: Table, prefix: string): Promise<Outcome<readonly string[]>> {
    return this.#try(() => this.database.getAllKeys(table, rangeOf(prefix)) as Promise<string[]>);
  }

  async write(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    const written = await this.#write(ops);
    if (written.ok) return written;
    // Browsers report the fence with different errors.
    const fences = await this.#try(() =>
      this.writeWatchdog.watch(this.database.count(mutexTable, this.writer.term)),
    );
    if (!fences.ok || fences.value === 0) return written;
    this.writer.fenceOff();
    return { ok: false, fault: { code: 'storage', message: fencedMessage, closed: true } };
  }

  #write(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    return this.#try(async () => {
      const touched = [...new Set(ops.map((op) => op.table))];
      if (touched.length === 0) return;
      const durability = touched.some((table) => strictTables.has(table)) ? 'strict' : 'relaxed';
      const transaction = this.database.transaction([...touched, mutexTable], 'readwrite', {
        durability,
      });
      // Handled in every case, or an unhandled rejection would reach the page.
      const done = transaction.done;
      done.catch(() => undefined);
      const requests: Promise<unknown>[] = [];
      try {
        const mutex = transaction.objectStore(mutexTable);
        const { term } = this.writer;
        // Adding an existing key aborts the transaction without a round trip to this page. But a
        // full disk refuses that too, and must still allow deletions.
        if (!ops.every((op) => 'delete' in op))
          requests.push(mutex.add(true, term), mutex.delete(term));
        else if ((await this.writeWatchdog.watch(mutex.count(term))) > 0)
          throw new Error('This writer’s term has ended.');
        for (const op of ops) {
          const store = transaction.objectStore(op.table);
          requests.push(
            'delete' in op ? store.delete(op.key) : store.put(compact(op.value), op.key),
          );
        }
        for (const each of requests) each.catch(() => undefined);
        // The next write need not wait for a round trip to this page.
        transaction.commit();
      } catch (error) {
        // A value that cannot be cloned throws synchronously. Roll back the whole write.
        for (const each of requests) each.catch(() => undefined);
        transaction.abort();
        throw error;
      }
      try {
        await this.writeWatchdog.watch(done);
      } catch (error) {
        // Prefer the transaction's own error (quota) to that of a request.
        throw transaction.error ?? error;
      }
    });
  }

  #reader(table: Table): Reader {
    const existing = this.#readers.get(table);
    if (existing !== undefined) return existing;
    const { store, done } = this.database.transaction(table);
    done.catch(() => undefined);
    this.#readers.set(table, store);
    // The transaction accepts requests only until control returns to the event loop.
    queueMicrotask(() => this.#readers.delete(table));
    return store;
  }

  async estimate(): Promise<{ usedBytes: number; quotaBytes: number }> {
    try {
      const { usage = 0, quota = 0 } = (await navigator.storage?.estimate?.()) ?? {};
      return { usedBytes: usage, quotaBytes: quota };
    } catch {
      return { usedBytes: 0, quotaBytes: 0 };
    }
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.database.close();
  }

  async #try<T>(work: () => Promise<T>): Promise<Outcome<T>> {
    const because = this.closedBecause();
    if (because !== undefined)
      return { ok: false, fault: { code: 'storage', message: because, closed: true } };
    if (this.#closed) return failure('storage', 'The storage is closed.');
    try {
      return success(await work());
    } catch (error) {
      return { ok: false, fault: faultOf(error) };
    }
  }
}

/** Keys that begin with `prefix`: up to the prefix with its last code unit increased by one. */
function rangeOf(prefix: string): IDBKeyRange {
  let head = prefix;
  while (head.length > 0 && head.charCodeAt(head.length - 1) === 0xffff) head = head.slice(0, -1);
  if (head === '') return IDBKeyRange.lowerBound(prefix);
  const end = head.slice(0, -1) + String.fromCharCode(head.charCodeAt(head.length - 1) + 1);
  return IDBKeyRange.bound(prefix, end, false, true);
}

/**
 * Structured clone copies the whole buffer behind a view, so a 1 kB view of a 1 MiB segment would
 * take a megabyte.
 */
function compact(value: unknown): unknown {
  if (value instanceof Uint8Array)
    return value.byteLength === value.buffer.byteLength ? value : value.slice();
  if (Array.isArray(value)) return value.map(compact);
  if (
    typeof value !== 'object' ||
    value === null ||
    Object.getPrototypeOf(value) !== Object.prototype
  )
    return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, compact(part)]));
}

function faultOf(error: unknown): Fault {
  const storageFault = (message: string): Fault => ({ code: 'storage', message });
  switch (nameOf(error)) {
    case 'QuotaExceededError':
      return { ...storageFault('The browser’s storage quota for this site is full.'), full: true };
    case 'SecurityError':
    case 'InvalidAccessError':
      return storageFault(
        'This browser does not let the site store data (a private window, or cookies are blocked).',
      );
    case 'VersionError':
      return storageFault(
        'The stored data was written by a newer version of Lull. Reload the page.',
      );
    case 'AbortError':
      return storageFault('The browser aborted a write, so the data was not stored.');
    case 'InvalidStateError':
      return storageFault('This site’s database is closed.');
    case 'DataCloneError':
      return storageFault('The value has a type that IndexedDB cannot store.');
    default:
      return storageFault(
        `Browser storage could not be read or written: ${error instanceof Error ? error.message : String(error)}`.slice(
          0,
          300,
        ),
      );
  }
}
