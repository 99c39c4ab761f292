// The store of a peer that keeps nothing after it exits. It stages uploads of any size, so slices
// beyond a memory budget go to a temporary file.
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { failure, success, type Outcome } from '../../../kernel/lib/outcome.ts';
import { memoryStorage } from '../../../kernel/memory-storage.ts';
import type { Random, Storage, WriteOp } from '../../../kernel/platform.ts';

const blockBytes = 64 * 1024;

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
  { folder = tmpdir(), slicesInMemoryBytes = 32 * 1024 * 1024 } = {},
): Storage {
  const memory = memoryStorage(random, { quotaBytes: Infinity });
  const file = new SpillFile(folder);
  const slices = new Map<string, Uint8Array | Spilled>();
  let isOpen = true;
  let memoryLeft = slicesInMemoryBytes;

  const attempt = <T>(work: () => T): Outcome<T> => {
    try {
      return success(work());
    } catch (error) {
      const cause = (error as Error).message;
      return failure('storage', `A temporary file in ${folder} cannot be used: ${cause}.`);
    }
  };
  const release = (slice: Uint8Array | Spilled | undefined) => {
    if (slice instanceof Spilled) file.free(slice);
    else memoryLeft += slice?.length ?? 0;
  };
  const bytesOf = (key: string) => {
    const slice = slices.get(key);
    return slice instanceof Spilled ? file.read(slice) : slice;
  };
  /** Writes all or none. */
  const writeSlices = (ops: readonly WriteOp[]) => {
    const placed = new Map<WriteOp, Uint8Array | Spilled>();
    try {
      for (const op of ops) {
        if (!(op.value instanceof Uint8Array)) continue;
        const slice = op.value.length <= memoryLeft ? op.value : file.allocate(op.value.length);
        placed.set(op, slice);
        if (slice instanceof Spilled) file.write(slice, op.value);
        else memoryLeft -= slice.length;
      }
    } catch (error) {
      placed.forEach(release);
      throw error;
    }
    for (const op of ops) {
      release(slices.get(op.key));
      if (placed.has(op)) slices.set(op.key, placed.get(op)!);
      else slices.delete(op.key);
    }
  };
  const isSlice = ({ table }: WriteOp) => table === 'slices';

  return {
    ...memory,
    get: async (table, key) =>
      table === 'slices' && slices.has(key) ? attempt(() => bytesOf(key)) : memory.get(table, key),
    async entries(table, prefix) {
      const found = await memory.entries(table, prefix);
      if (table !== 'slices' || !found.ok) return found;
      return attempt(() =>
        found.value.map(([key, value]) => [key, bytesOf(key) ?? value] as const),
      );
    },
    async write(ops) {
      if (!isOpen) return memory.write(ops);
      const written = attempt(() => writeSlices(ops.filter(isSlice)));
      if (!written.ok) return written;
      // The memory lists the keys of all tables.
      return memory.write(
        ops.map((op) =>
          isSlice(op) && op.value instanceof Uint8Array ? { ...op, value: null } : op,
        ),
      );
    },
    // A quota of 0 means unknown: a full disk shows when a write fails.
    estimate: async () => ({ usedBytes: 0, quotaBytes: 0 }),
    close() {
      isOpen = false;
      slices.clear();
      memory.close();
      file.close();
    },
  };
}
