// Serialises a machine, as a full snapshot or an increment. Memories and files are compared page by
// page with a copy.
//
//   snapshot = header length, header (all plain data, and the list of pages), pages
import { encodeValue } from '../../web/kernel/lib/encoding/value-codec.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import { checkpointChainMax } from '../../web/kernel/limits.ts';
import type { Entry, Folder, MemoryFile, Pipe } from './file-system.ts';
import type { Machine, OpenFile, Process } from './machine-state.ts';
import { OverlayEntries, type LowerLayer, type OverlayState } from './overlay-entries.ts';

/** Covers this format, and everything that determines what a machine does next. */
const version = 1;
const pageBytes = 4_096;
const lengthBytes = 4;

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

interface Head {
  readonly version: number;
  readonly follows: boolean;
  readonly machine: Packed;
  readonly entries: readonly PackedEntry[];
  /** The caller's extra state. */
  readonly beside: unknown;
  readonly spaces: readonly {
    readonly id: number;
    readonly size: number;
    readonly pages: Uint32Array;
  }[];
}

interface Base {
  readonly spaces: ReadonlyMap<number, Uint8Array<ArrayBuffer>>;
  readonly chunkSizes: readonly number[];
}

export class Snapshots {
  /** The contents at the previous snapshot. */
  readonly #before = new Map<number, Uint8Array<ArrayBuffer>>();
  #fullBytes = 0;
  #incrementBytes = Infinity;
  #chainLength = 0;

  /**
   * `base`: what the machine was restored from. The first snapshot is then an increment on that.
   */
  constructor(base?: Base) {
    if (base === undefined) return;
    const [full, ...increments] = base.chunkSizes;
    for (const [id, bytes] of base.spaces) this.#before.set(id, bytes);
    this.#fullBytes = full!;
    this.#incrementBytes = increments.reduce((sum, bytes) => sum + bytes, 0);
    this.#chainLength = base.chunkSizes.length;
  }

  /**
   * Takes a full snapshot the first time, and once the increments are too many or together as large
   * as the full one. The `last` one is an increment if at all possible, because a donor waits for
   * it. The parts are valid until the next call.
   */
  take(machine: Machine, memories: Spaces, extra: unknown, last = false): EngineSnapshot {
    const follows = last
      ? this.#incrementBytes < 2 * this.#fullBytes && this.#chainLength < checkpointChainMax
      : this.#incrementBytes < this.#fullBytes && this.#chainLength < checkpointChainMax - 1;
    if (!follows) this.#before.clear();
    this.#chainLength = follows ? this.#chainLength + 1 : 1;
    const { packed, entries, contents } = pack(machine);
    const spaces = new Map([...memories, ...contents]);
    for (const id of this.#before.keys()) if (!spaces.has(id)) this.#before.delete(id);
    const data: Uint8Array<ArrayBuffer>[] = [];
    const changes = [...spaces].map(([id, now]) => {
      const isNew = !this.#before.has(id);
      const changed = isNew ? this.#all(id, now) : this.#changed(id, now);
      // Avoid copying a new copy again: a user who returns to the computer waits for this.
      data.push(...(isNew ? runsOf(this.#before.get(id)!, changed) : [pagesOf(now, changed)]));
      return { id, size: now.length, pages: Uint32Array.from(changed) };
    });
    const head = encodeValue({
      version,
      follows,
      machine: packed,
      entries,
      beside: extra,
      spaces: changes,
    } satisfies Head);
    const length = new Uint8Array(lengthBytes);
    new DataView(length.buffer).setUint32(0, head.length, true);
    const parts = [length, head, ...data];
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    if (follows) this.#incrementBytes += bytes;
    else [this.#fullBytes, this.#incrementBytes] = [bytes, 0];
    return { parts, follows };
  }

  /** Makes the copy, and returns its non-zero pages. */
  #all(id: number, now: Uint8Array): number[] {
    const copy = new Uint8Array(now);
    this.#before.set(id, copy);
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

/** Views of the pages, with consecutive pages merged. */
function runsOf(
  bytes: Uint8Array<ArrayBuffer>,
  pages: readonly number[],
): Uint8Array<ArrayBuffer>[] {
  const runs: Uint8Array<ArrayBuffer>[] = [];
  for (let first = 0, i = 1; i <= pages.length; i++) {
    if (pages[i] === pages[i - 1]! + 1) continue;
    runs.push(bytes.subarray(pages[first]! * pageBytes, (pages[i - 1]! + 1) * pageBytes));
    first = i;
  }
  return runs;
}

function pagesOf(bytes: Uint8Array, pages: readonly number[]): Uint8Array<ArrayBuffer> {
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
  for (let i = (from / size) | 0, stop = (end / size) | 0; i < stop; i++)
    if (a[i] !== b[i]) return false;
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

/**
 * Restores a full snapshot followed by its increments.
 * @throws Error if they have another format version
 */
export function restoreSnapshot(
  chunks: readonly Uint8Array[],
  lower?: LowerLayer,
): RestoredSnapshot {
  let spaces = new Map<number, Uint8Array<ArrayBuffer>>();
  let last: Head | undefined;
  for (const chunk of chunks) {
    const headEnd = lengthBytes + new DataView(chunk.buffer, chunk.byteOffset).getUint32(0, true);
    const head = decodeValue(chunk.subarray(lengthBytes, headEnd)) as Head;
    if (head.version !== version) throw new Error('The state is from another version of Lull.');
    let at = headEnd;
    spaces = new Map(
      head.spaces.map(({ id, size, pages }) => {
        const before = head.follows ? spaces.get(id) : undefined;
        const bytes = before?.length === size ? before : new Uint8Array(size);
        if (before !== undefined && before !== bytes) bytes.set(before.subarray(0, size));
        for (const page of pages) {
          const from = page * pageBytes;
          const end = Math.min(from + pageBytes, size);
          bytes.set(chunk.subarray(at, at + end - from), from);
          at += end - from;
        }
        return [id, bytes];
      }),
    );
    last = head;
  }
  const machine = unpack(last!, spaces, lower);
  const memories = new Map(
    machine.processes.flatMap(({ id }) => (spaces.has(id) ? [[id, spaces.get(id)!] as const] : [])),
  );
  return {
    machine,
    memories,
    beside: last!.beside,
    base: { spaces, chunkSizes: chunks.map(({ length }) => length) },
  };
}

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
