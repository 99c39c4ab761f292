// Implements the Storage port with LMDB. Writes are atomic, and are flushed to disk before they
// resolve. A damaged database is read as far as possible, and never written.
import { randomBytes } from 'node:crypto';
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { makePrivateFolder } from '../../../../signaling/owned-files.ts';
import { storeId, type StoreId } from '../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../lib/outcome.ts';
import type { Storage, Table, WriteOp } from '../../../platform/ports.ts';
import { lockFolder } from '../folder-lock.ts';
import {
  findDamage,
  isCorruption,
  openDatabase,
  storeKey,
  type Database,
} from './lmdb-database.ts';
import { databaseFile, freeBytes, fullBelowBytes, isDiskFull } from './store-folder.ts';
import { diskFull, StoreError, type StoreStatus } from './store-status.ts';
import { decodeStoredValue, encodeStoredValue } from './stored-value.ts';

/** No UTF-8 text contains this byte. */
const afterAll = Buffer.of(0xff);

type PageCounts = Record<
  'pageSize' | 'treeBranchPageCount' | 'treeLeafPageCount' | 'overflowPages',
  number
>;

interface Write {
  readonly ops: readonly { readonly key: Buffer; readonly value: Buffer | undefined }[];
  readonly settle: (outcome: Outcome<void>) => void;
}

const keyOf = (table: Table, key: string) => Buffer.from(`${table}/${key}`);

/**
 * `onWriteFailure` receives the reason for a failed write.
 * @throws StoreError, or Error if the folder cannot be used, or another process is using it
 */
export function openLmdbStorage(
  folder: string,
  onWriteFailure: (message: string) => void = () => undefined,
): LmdbStorage {
  // A half-made database would later count as damaged.
  if (!existsSync(databaseFile(folder)) && isDiskFull(folder))
    throw new StoreError('full', diskFull.reason);
  makePrivateFolder(folder);
  accessSync(folder, constants.W_OK);
  const { unlock, holder } = lockFolder(folder);
  if (unlock === undefined) throw new Error(`another store (process ${holder}) is using it`);
  try {
    return new LmdbStorage(databaseFile(folder), unlock, onWriteFailure);
  } catch (error) {
    unlock();
    throw error;
  }
}

export class LmdbStorage implements Storage {
  readonly durable = true;
  readonly store: StoreId;
  readonly #database: Database;
  readonly #pending: Write[] = [];
  #isOpen = true;
  #damage: string | undefined;

  constructor(
    private readonly file: string,
    private readonly unlock: () => void,
    private readonly onWriteFailure: (message: string) => void,
  ) {
    this.#database = openDatabase(file);
    this.#damage = findDamage(this.#database);
    const hasId = this.#attempt(() => this.#database.doesExist(storeKey));
    if (!hasId.ok || !hasId.value) {
      if (this.#damage !== undefined) throw new StoreError('damaged', this.#damage);
      this.#commit([{ key: storeKey, value: randomBytes(16) }]);
    }
    this.store = storeId(this.#database.getBinary(storeKey)!.toString('hex'));
  }

  async get(table: Table, key: string) {
    return this.#attempt(() => this.#valueOf(table, key));
  }

  async entries(table: Table, prefix: string) {
    return this.#attempt(() =>
      this.#keysOf(table, prefix).map((key) => [key, this.#valueOf(table, key)] as const),
    );
  }

  async keys(table: Table, prefix: string) {
    return this.#attempt(() => this.#keysOf(table, prefix));
  }

  async write(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    if (this.#damage !== undefined) return failure('storage', 'The store is damaged.');
    const encoded = this.#attempt(() =>
      ops.map((op) => ({
        key: keyOf(op.table, op.key),
        value: 'delete' in op ? undefined : encodeStoredValue(keyOf(op.table, op.key), op.value),
      })),
    );
    if (!encoded.ok) return encoded;
    if (this.#pending.length === 0) setImmediate(() => this.#flush());
    return new Promise((settle) => this.#pending.push({ ops: encoded.value, settle }));
  }

  async estimate() {
    return { ...this.#measure(), refusesWrites: this.status().state !== 'ok' };
  }

  status(): StoreStatus {
    if (this.#damage !== undefined) return { state: 'damaged', reason: this.#damage };
    const { usedBytes, quotaBytes } = this.#measure();
    return quotaBytes > 0 && quotaBytes - usedBytes < fullBelowBytes ? diskFull : { state: 'ok' };
  }

  #measure(): { usedBytes: number; quotaBytes: number } {
    const measured = this.#attempt(() => {
      const { pageSize, treeBranchPageCount, treeLeafPageCount, overflowPages } =
        this.#database.getStats() as PageCounts;
      // The file never shrinks, but its free pages are reused.
      const usedBytes = pageSize * (treeBranchPageCount + treeLeafPageCount + overflowPages);
      return { usedBytes, quotaBytes: statSync(this.file).size + freeBytes(this.file) };
    });
    return measured.ok ? measured.value : { usedBytes: 0, quotaBytes: 0 };
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#flush();
    this.#isOpen = false;
    void this.#database.close();
    this.unlock();
  }

  /** Group commit: the writes of one turn of the event loop share a flush. */
  #flush(): void {
    const writes = this.#pending.splice(0);
    const isCommitted =
      writes.length > 1 && this.#attempt(() => this.#commit(writes.flatMap(({ ops }) => ops))).ok;
    // One by one after a failure, because a small write or a delete may still fit.
    for (const { ops, settle } of writes)
      settle(isCommitted ? success(undefined) : this.#commitAlone(ops));
  }

  /**
   * The fault never says `full`: the kernel would then distrust `estimate`, which is exact here,
   * and resume only slowly.
   */
  #commitAlone(ops: Write['ops']): Outcome<void> {
    const committed = this.#attempt(() => this.#commit(ops));
    if (committed.ok) return committed;
    const message = isDiskFull(this.file) ? 'The disk is full.' : committed.fault.message;
    this.onWriteFailure(message);
    return failure('storage', message);
  }

  #commit(ops: Write['ops']): void {
    // The snapshot of a backup that was killed would keep pages from being reused.
    this.#database.readerCheck();
    this.#database.transactionSync(() => {
      for (const { key, value } of ops) {
        if (value === undefined) this.#database.removeSync(key);
        else this.#database.putSync(key, value);
      }
    });
  }

  #valueOf(table: Table, key: string): unknown {
    const bytes = this.#database.getBinary(keyOf(table, key));
    return bytes && decodeStoredValue(keyOf(table, key), bytes);
  }

  #keysOf(table: Table, prefix: string): string[] {
    const start = keyOf(table, prefix);
    const keys = this.#database.getKeys({ start, end: Buffer.concat([start, afterAll]) });
    return Array.from(keys, (key) => key.toString('utf8', table.length + 1));
  }

  #attempt<T>(work: () => T): Outcome<T> {
    if (!this.#isOpen) return failure('storage', 'The storage is closed.');
    try {
      return success(work());
    } catch (error) {
      if (isCorruption(error)) this.#damage ??= (error as Error).message;
      const advice =
        this.#damage === undefined
          ? 'Check the disk space and the permissions of its folder.'
          : 'It is damaged.';
      return failure(
        'storage',
        `The store node's database failed: ${(error as Error).message}. ${advice}`,
      );
    }
  }
}
