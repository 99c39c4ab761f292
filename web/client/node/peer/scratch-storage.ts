// The store of a peer that keeps nothing after it exits. It stages uploads of any size, and holds
// the ledgers of all its jobs, so what exceeds a memory budget goes to a temporary file.
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { failure, success, type Outcome } from '../../../lib/outcome.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import type { Random, Storage, Table, WriteOp } from '../../../platform/ports.ts';

const blockBytes = 64 * 1024;
/** The other tables have small records, for which a block would be a waste. */
const bulkTables: ReadonlySet<Table> = new Set(['slices', 'events', 'jobs']);
const pathOf = (table: Table, key: string) => `${table}/${key}`;

/** Stands for a value that is in the file. */
class Spilled {
  constructor(
    readonly blocks: readonly number[],
    readonly size: number,
  ) {}
}

/** Its methods throw the errors of the file system. */
class SpillFile {
  #descriptor: number | undefined;
  #blockCount = 0;
  readonly #freeBlocks: number[] = [];

  constructor(private readonly folder: string) {}

  allocate(size: number): Spilled {
    const length = Math.ceil(size / blockBytes);
    const blocks = Array.from({ length }, () => this.#freeBlocks.pop() ?? this.#blockCount++);
    return new Spilled(blocks, size);
  }

  free({ blocks }: Spilled): void {
    this.#freeBlocks.push(...blocks.toReversed());
  }

  write(place: Spilled, bytes: Uint8Array): void {
    this.#transfer(writeSync, place, bytes);
  }

  read(place: Spilled): Uint8Array {
    const bytes = new Uint8Array(place.size);
    this.#transfer(readSync, place, bytes);
    return bytes;
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }

  #transfer(
    call: (file: number, bytes: Uint8Array, from: number, length: number, at: number) => number,
    { blocks, size }: Spilled,
    bytes: Uint8Array,
  ): void {
    this.#descriptor ??= this.#open();
    for (const [index, block] of blocks.entries()) {
      const from = index * blockBytes;
      const length = Math.min(blockBytes, size - from);
      if (call(this.#descriptor, bytes, from, length, block * blockBytes) < length)
        throw new Error('the disk is full');
    }
  }

  /** Without a name, the file disappears even if the process is killed. */
  #open(): number {
    const path = join(this.folder, `lull-${randomUUID()}`);
    const descriptor = openSync(path, 'wx+', 0o600);
    unlinkSync(path);
    return descriptor;
  }
}

export function scratchStorage(
  random: Random,
  { folder = tmpdir(), inMemoryBytes = 32 * 1024 * 1024 } = {},
): Storage {
  const memory = memoryStorage(random, { quotaBytes: Infinity });
  const file = new SpillFile(folder);
  const values = new Map<string, Uint8Array | Spilled>();
  let isOpen = true;
  let memoryLeft = inMemoryBytes;

  const attempt = <T>(work: () => T): Outcome<T> => {
    try {
      return success(work());
    } catch (error) {
      const cause = (error as Error).message;
      return failure('storage', `A temporary file in ${folder} cannot be used: ${cause}.`);
    }
  };
  const release = (value: Uint8Array | Spilled | undefined) => {
    if (value instanceof Spilled) file.free(value);
    else memoryLeft += value?.length ?? 0;
  };
  const bytesOf = (table: Table, key: string) => {
    const value = values.get(pathOf(table, key));
    return value instanceof Spilled ? file.read(value) : value;
  };
  /** Writes all or none. */
  const writeBulk = (ops: readonly WriteOp[]) => {
    const placed = new Map<WriteOp, Uint8Array | Spilled>();
    try {
      for (const op of ops) {
        if (!(op.value instanceof Uint8Array)) continue;
        const value = op.value.length <= memoryLeft ? op.value : file.allocate(op.value.length);
        placed.set(op, value);
        if (value instanceof Spilled) file.write(value, op.value);
        else memoryLeft -= value.length;
      }
    } catch (error) {
      placed.forEach(release);
      throw error;
    }
    for (const op of ops) {
      const path = pathOf(op.table, op.key);
      release(values.get(path));
      if (placed.has(op)) values.set(path, placed.get(op)!);
      else values.delete(path);
    }
  };
  const isBulk = ({ table }: WriteOp) => bulkTables.has(table);

  return {
    ...memory,
    get: async (table, key) =>
      values.has(pathOf(table, key)) ? attempt(() => bytesOf(table, key)) : memory.get(table, key),
    async entries(table, prefix) {
      const found = await memory.entries(table, prefix);
      if (!found.ok) return found;
      return attempt(() =>
        found.value.map(([key, value]) => [key, bytesOf(table, key) ?? value] as const),
      );
    },
    async write(ops) {
      if (!isOpen) return memory.write(ops);
      const written = attempt(() => writeBulk(ops.filter(isBulk)));
      if (!written.ok) return written;
      // The memory lists the keys of all tables.
      return memory.write(
        ops.map((op) =>
          isBulk(op) && op.value instanceof Uint8Array ? { ...op, value: null } : op,
        ),
      );
    },
    // A quota of 0 means unknown: a full disk shows when a write fails.
    estimate: async () => ({ usedBytes: 0, quotaBytes: 0 }),
    close() {
      isOpen = false;
      values.clear();
      memory.close();
      file.close();
    },
  };
}
