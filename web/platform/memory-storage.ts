// In-memory `Storage`, for tests and for browsers that refuse IndexedDB. It is not `durable` by
// default, so it stores nothing for other peers.
import { hexOf } from '../lib/bytes/bytes.ts';
import { storeId } from '../lib/ids.ts';
import { failure, success } from '../lib/outcome.ts';
import { tables, type Random, type Storage, type Table } from './ports.ts';

export interface MemoryStorageOptions {
  readonly durable?: boolean;
  readonly quotaBytes?: number;
}

export function memoryStorage(random: Random, options: MemoryStorageOptions = {}): Storage {
  const contents = new Map<Table, Map<string, unknown>>(tables.map((table) => [table, new Map()]));
  const entriesOf = (table: Table) => contents.get(table)!;
  const quotaBytes = options.quotaBytes ?? 256 * 1024 * 1024;
  let usedBytes = 0;
  let open = true;
  const closed = () => failure('storage', 'The storage is closed.');
  const matching = (table: Table, prefix: string) =>
    [...entriesOf(table)]
      .filter(([key]) => key.startsWith(prefix))
      .toSorted(([a], [b]) => (a < b ? -1 : 1));
  return {
    store: storeId(hexOf(random.bytes(16))),
    durable: options.durable ?? false,
    get: (table, key) => Promise.resolve(open ? success(entriesOf(table).get(key)) : closed()),
    entries: (table, prefix) => Promise.resolve(open ? success(matching(table, prefix)) : closed()),
    keys: (table, prefix) =>
      Promise.resolve(open ? success(matching(table, prefix).map(([key]) => key)) : closed()),
    write: (ops) => {
      if (!open) return Promise.resolve(closed());
      let after = usedBytes;
      for (const op of ops)
        after += ('delete' in op ? 0 : sizeOf(op.value)) - sizeOf(entriesOf(op.table).get(op.key));
      if (after > quotaBytes) {
        const fault = {
          code: 'storage',
          message: 'The in-memory store is full.',
          full: true,
        } as const;
        return Promise.resolve({ ok: false, fault });
      }
      usedBytes = after;
      for (const op of ops) {
        if ('delete' in op) entriesOf(op.table).delete(op.key);
        else entriesOf(op.table).set(op.key, op.value);
      }
      return Promise.resolve(success(undefined));
    },
    estimate: () => Promise.resolve({ usedBytes, quotaBytes }),
    close: () => {
      open = false;
    },
  };
}

/** Byte arrays count by length, any other value as a small record. */
const sizeOf = (value: unknown) =>
  value === undefined ? 0 : value instanceof Uint8Array ? value.length : 256;
