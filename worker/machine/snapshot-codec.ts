// Serialises a machine, as a full snapshot or an increment. Memories and files are compared page by
// page with a copy.
import { decodeValue } from '../../web/data/values/decode-value.ts';
import {
  changedBytesOf,
  encodeHead,
  pageBytes,
  pageLength,
  snapshotVersion,
  splitSnapshot,
  type SnapshotHead,
  type SpaceChange,
} from '../../web/protocol/checkpoints/snapshot-format.ts';
import type { Entry, Folder, MemoryFile, Pipe } from './file-system.ts';
import type { Machine, OpenFile, Process } from './machine-state.ts';
import { OverlayEntries, type LowerLayer, type OverlayState } from './overlay-entries.ts';

export interface EngineSnapshot {
  readonly parts: readonly Uint8Array<ArrayBuffer>[];
  /** True for an increment on the previous snapshot. */
  readonly follows: boolean;
}

/**
 * Bytes that are compared page by page: a program's memory or a file's content, by the id of
 * either.
 */
type Spaces = ReadonlyMap<number, Uint8Array>;

/** Entries refer to each other by id. */
type PackedEntry =
  | {
      readonly kind: 'folder';
      readonly id: number;
      readonly entries: ReadonlyMap<string, number>;
      readonly overlay?: OverlayState;
    }
  | (Omit<MemoryFile, 'bytes'> & { readonly length: number })
  | (Pipe & { readonly length: number })
  | Exclude<Entry, Folder | MemoryFile | Pipe>;

interface Packed extends Omit<Machine, 'root' | 'output' | 'processes'> {
  readonly root: number;
  readonly output: number;
  readonly processes: readonly (Omit<Process, 'open'> & {
    readonly open: readonly ((Omit<OpenFile, 'entry'> & { readonly entry: number }) | undefined)[];
  })[];
}

interface Head extends SnapshotHead {
  readonly machine: Packed;
  readonly entries: readonly PackedEntry[];
  /** The caller's extra state. */
  readonly beside: unknown;
}

type Base = ReadonlyMap<number, Uint8Array<ArrayBuffer>>;

export class Snapshots {
  /** The contents at the previous snapshot. */
  readonly #before: Map<number, Uint8Array<ArrayBuffer>>;
  #hasPrevious: boolean;

  /**
   * `base`: what the machine was restored from. The first snapshot is then an increment on that.
   */
  constructor(base?: Base) {
    this.#before = new Map(base);
    this.#hasPrevious = base !== undefined;
  }

  /**
   * Takes a full snapshot the first time, and instead of an increment that would be too large. The
   * parts are valid until the next call.
   */
  take(
    machine: Machine,
    memories: Spaces,
    extra: unknown,
    incrementBytesMax = Infinity,
  ): EngineSnapshot {
    const { packed, entries, contents } = pack(machine);
    const spaces = new Map([...memories, ...contents]);
    for (const id of this.#before.keys()) if (!spaces.has(id)) this.#before.delete(id);
    const changes = [...spaces].map(([id, now]) => ({
      id,
      size: now.length,
      pages: Uint32Array.from(this.#before.has(id) ? this.#changed(id, now) : this.#all(id, now)),
    }));
    const head: Head = {
      version: snapshotVersion,
      follows: this.#hasPrevious,
      machine: packed,
      entries,
      beside: extra,
      spaces: changes,
    };
    this.#hasPrevious = true;
    if (head.follows) {
      const encoded = encodeHead(head);
      if (encoded.length + changedBytesOf(changes) <= incrementBytesMax) {
        const data = changes.map(({ id, pages }) => pagesOf(spaces.get(id)!, pages));
        return { parts: [encoded, ...data], follows: true };
      }
      for (const change of changes)
        change.pages = Uint32Array.from(nonZeroPages(this.#copyOf(change)));
    }
    // Avoid copying the copy again: a user who returns to the computer waits for this.
    const data = changes.flatMap((change) => runsOf(this.#copyOf(change), change.pages));
    return { parts: [encodeHead({ ...head, follows: false }), ...data], follows: false };
  }

  #copyOf({ id, size }: SpaceChange): Uint8Array<ArrayBuffer> {
    return this.#before.get(id)!.subarray(0, size);
  }

  /** Makes the copy, and returns its non-zero pages. */
  #all(id: number, now: Uint8Array): number[] {
    const copy = new Uint8Array(now);
    this.#before.set(id, copy);
    return nonZeroPages(copy);
  }

  /** Returns the pages that differ from the copy, and updates it. */
  #changed(id: number, now: Uint8Array): number[] {
    const existing = this.#before.get(id)!;
    const before = existing.length >= now.length ? existing : new Uint8Array(now.length);
    if (existing !== before) before.set(existing);
    this.#before.set(id, before);
    const changed: number[] = [];
    const [ours, theirs] = [wordsOf(now), wordsOf(before)];
    for (let from = 0; from < now.length; from += pageBytes) {
      const end = Math.min(from + pageBytes, now.length);
      if (
        isSame(ours, theirs, from, end) &&
        (end % 4 === 0 || isSame(now, before, end - (end % 4), end))
      )
        continue;
      changed.push(from / pageBytes);
      before.set(now.subarray(from, end), from);
    }
    // A file that is truncated and grows again has zeros there.
    before.fill(0, now.length);
    return changed;
  }
}

function nonZeroPages(copy: Uint8Array): number[] {
  const words = new Int32Array(copy.buffer, 0, Math.floor(copy.length / 4));
  return Array.from({ length: Math.ceil(copy.length / pageBytes) }, (_, page) => page).filter(
    (page) => {
      const end = Math.min((page + 1) * pageBytes, copy.length);
      for (let i = (page * pageBytes) / 4; i < Math.floor(end / 4); i++)
        if (words[i] !== 0) return true;
      return copy.subarray(end - (end % 4), end).some((byte) => byte !== 0);
    },
  );
}

/** Views of the pages, with consecutive pages merged. */
function runsOf(bytes: Uint8Array<ArrayBuffer>, pages: Uint32Array): Uint8Array<ArrayBuffer>[] {
  const runs: Uint8Array<ArrayBuffer>[] = [];
  for (let first = 0, i = 1; i <= pages.length; i++) {
    if (pages[i] === pages[i - 1]! + 1) continue;
    runs.push(bytes.subarray(pages[first]! * pageBytes, (pages[i - 1]! + 1) * pageBytes));
    first = i;
  }
  return runs;
}

function pagesOf(bytes: Uint8Array, pages: Uint32Array): Uint8Array<ArrayBuffer> {
  const data = new Uint8Array(pages.length * pageBytes);
  let at = 0;
  for (const page of pages) {
    const one = bytes.subarray(page * pageBytes, (page + 1) * pageBytes);
    data.set(one, at);
    at += one.length;
  }
  return data.subarray(0, at);
}

/** Compares four bytes at a time if the alignment allows it. */
const wordsOf = ({ buffer, byteOffset, length }: Uint8Array): Int32Array | Uint8Array =>
  byteOffset % 4 === 0
    ? new Int32Array(buffer, byteOffset, Math.floor(length / 4))
    : new Uint8Array(buffer, byteOffset, length);

function isSame(
  a: Int32Array | Uint8Array,
  b: Int32Array | Uint8Array,
  from: number,
  end: number,
): boolean {
  const size = a.BYTES_PER_ELEMENT;
  if (size !== b.BYTES_PER_ELEMENT) return false;
  // `| 0` keeps the loop in integer arithmetic.
  let i = (from / size) | 0;
  const stop = (end / size) | 0;
  // A moving item stands still for this loop, which is faster with fewer branches.
  for (; i + 4 <= stop; i += 4)
    if (
      (a[i]! ^ b[i]!) |
      (a[i + 1]! ^ b[i + 1]!) |
      (a[i + 2]! ^ b[i + 2]!) |
      (a[i + 3]! ^ b[i + 3]!)
    )
      return false;
  for (; i < stop; i++) if (a[i] !== b[i]) return false;
  return true;
}

export interface RestoredSnapshot {
  readonly machine: Machine;
  /** By process. */
  readonly memories: ReadonlyMap<number, Uint8Array>;
  readonly beside: unknown;
  /** For `Snapshots`, which then overwrites the bytes of `memories`. */
  readonly base: Base;
}

/** Applies a chain of snapshots, which may arrive bit by bit. It restores one machine. */
export class SnapshotLoader {
  #applied: readonly Uint8Array[] = [];
  #spaces: Base = new Map();
  #head: Head | undefined;

  /** The program and memory size of each process, as far as the chain is loaded. */
  get processes(): { readonly id: number; readonly program: string; readonly bytes: number }[] {
    return (this.#head?.machine.processes ?? []).flatMap(({ id, program }) =>
      this.#spaces.has(id) ? [{ id, program, bytes: this.#spaces.get(id)!.length }] : [],
    );
  }

  /**
   * `chain`: a full snapshot followed by its increments. If it begins with the very arrays of the
   * previous call, only the others are applied.
   * @throws Error if they have another format version
   */
  load(chain: readonly Uint8Array[]): void {
    const isExtension = this.#applied.every((chunk, index) => chunk === chain[index]);
    const missing = chain.slice(isExtension ? this.#applied.length : 0);
    if (missing.length === chain.length) this.#spaces = new Map();
    // After an error, the next call starts over.
    this.#applied = [];
    const snapshots = missing.map(decodeSnapshot);
    // Allocating each space once spares a growing memory a copy for each increment.
    const capacities = new Map<number, number>();
    for (const { id, size } of snapshots.flatMap(({ head }) => head.spaces))
      capacities.set(id, Math.max(size, capacities.get(id) ?? 0));
    for (const { head, data } of snapshots) this.#apply(head, data, capacities);
    this.#applied = chain;
  }

  /** @throws Error like `load` */
  restore(chain: readonly Uint8Array[], lower?: LowerLayer): RestoredSnapshot {
    this.load(chain);
    const base = this.#spaces;
    const memories = new Map(this.processes.map(({ id }) => [id, base.get(id)!]));
    return {
      machine: unpack(this.#head!, base, lower),
      memories,
      beside: this.#head!.beside,
      base,
    };
  }

  #apply(head: Head, data: Uint8Array, capacities: ReadonlyMap<number, number>): void {
    let at = 0;
    this.#spaces = new Map(
      head.spaces.map(({ id, size, pages }) => {
        const before = head.follows ? this.#spaces.get(id) : undefined;
        const bytes = resized(before ?? new Uint8Array(0), size, capacities.get(id)!);
        for (const page of pages)
          bytes.set(data.subarray(at, (at += pageLength(page, size))), page * pageBytes);
        return [id, bytes];
      }),
    );
    this.#head = head;
  }
}

function decodeSnapshot(chunk: Uint8Array): { head: Head; data: Uint8Array } {
  const { head: encoded, data } = splitSnapshot(chunk);
  const head = decodeValue(encoded) as Head;
  if (head.version !== snapshotVersion)
    throw new Error('The state is from another version of Lull.');
  return { head, data };
}

/** In place if its buffer has room. The rest of that buffer is always zero. */
function resized(
  bytes: Uint8Array<ArrayBuffer>,
  size: number,
  capacity: number,
): Uint8Array<ArrayBuffer> {
  if (size <= bytes.buffer.byteLength) return new Uint8Array(bytes.fill(0, size).buffer, 0, size);
  const grown = new Uint8Array(capacity);
  grown.set(bytes);
  return grown.subarray(0, size);
}

/** Restores a full snapshot followed by its increments. */
export const restoreSnapshot = (
  chain: readonly Uint8Array[],
  lower?: LowerLayer,
): RestoredSnapshot => new SnapshotLoader().restore(chain, lower);

function pack(machine: Machine): {
  readonly packed: Packed;
  readonly entries: readonly PackedEntry[];
  readonly contents: Spaces;
} {
  const entries = new Map<number, PackedEntry | undefined>();
  const contents = new Map<number, Uint8Array>();
  const idOf = (entry: Entry): number => {
    const { id } = entry;
    if (entries.has(id)) return id;
    entries.set(id, undefined);
    if (entry.kind === 'folder') {
      entries.set(id, {
        kind: 'folder',
        id,
        entries: new Map([...entry.entries].map(([name, one]) => [name, idOf(one)])),
        ...(entry.entries instanceof OverlayEntries && { overlay: entry.entries.state }),
      });
    } else if (entry.kind === 'file') {
      const { bytes, ...rest } = entry;
      contents.set(id, bytes.subarray(0, entry.size));
      entries.set(id, { ...rest, length: bytes.length });
    } else if (entry.kind === 'pipe') {
      entries.set(id, {
        ...entry,
        bytes: entry.bytes.slice(entry.from, entry.to),
        length: entry.bytes.length,
      });
    } else entries.set(id, entry);
    return id;
  };
  const packed = {
    ...machine,
    root: idOf(machine.root),
    output: idOf(machine.output),
    processes: machine.processes.map((process) => ({
      ...process,
      open: process.open.map((file) => file && { ...file, entry: idOf(file.entry) }),
    })),
  };
  return { packed, entries: [...entries.values()] as PackedEntry[], contents };
}

function unpack(
  { machine, entries: packed }: Head,
  contents: Spaces,
  lower: LowerLayer | undefined,
): Machine {
  const byId = new Map(packed.map((entry) => [entry.id, entry]));
  const entries = new Map<number, Entry>();
  const entryOf = (id: number): Entry => {
    const existing = entries.get(id);
    if (existing !== undefined) return existing;
    const entry = byId.get(id)!;
    if (entry.kind === 'folder') {
      const overlay = entry.overlay && new OverlayEntries(lower!, entry.overlay);
      const folder: Folder = { kind: 'folder', id, entries: overlay ?? new Map() };
      entries.set(id, folder);
      for (const [name, one] of entry.entries) folder.entries.set(name, entryOf(one));
    } else if (entry.kind === 'file') {
      const { length, ...rest } = entry;
      entries.set(id, { ...rest, bytes: sized(contents.get(id)!, length, 0) });
    } else if (entry.kind === 'pipe') {
      const { length, ...rest } = entry;
      entries.set(id, { ...rest, bytes: sized(entry.bytes, length, entry.from) });
    } else entries.set(id, entry);
    return entries.get(id)!;
  };
  return {
    ...machine,
    root: entryOf(machine.root) as Folder,
    output: entryOf(machine.output) as MemoryFile,
    processes: machine.processes.map((process) => ({
      ...process,
      // An empty array slot decodes as null.
      open: process.open.map((file) =>
        file ? { ...file, entry: entryOf(file.entry) } : undefined,
      ),
    })),
  };
}

function sized(content: Uint8Array, length: number, at: number): Uint8Array {
  const bytes = new Uint8Array(length);
  bytes.set(content, at);
  return bytes;
}
