// A machine's in-memory file system, as plain data.
import { errors, Stopped, type FileTimes } from './syscall-types.ts';
import { memoryPerItemSize } from '../../web/protocol/limits.ts';

/** Absent until they change, and always before manifest version 3. */
interface Metadata {
  links?: number;
  times?: FileTimes;
}

export interface MemoryFile extends Metadata {
  readonly kind: 'file';
  readonly id: number;
  /** May be longer than `size`, so that small writes do not copy the file each time. */
  bytes: Uint8Array;
  size: number;
  /** The number of names and open descriptors. At zero, the bytes are freed. */
  uses: number;
  readonly readOnly: boolean;
  /** For standard output: writes always append, up to this size or an item's share of the quota. */
  readonly outputMax?: number;
  /** The name of an item's file, until its content changes. Jobs before version 5 lack it. */
  givenAs?: string | null;
}
/** Connects two programs. It is not seekable and reports no size. */
export interface Pipe {
  readonly kind: 'pipe';
  readonly id: number;
  /** The unread bytes are [from, to). */
  bytes: Uint8Array;
  from: number;
  to: number;
  /** The capacity. A writer blocks when the pipe is full. */
  readonly max: number;
  readers: number;
  writers: number;
}
/** A shared file of the job. Its bytes stay outside the machine. */
export interface SharedFile extends Metadata {
  readonly kind: 'shared';
  readonly id: number;
  /** Index in the job's list of shared files, which its packed files continue. */
  readonly file: number;
  readonly size: number;
}
/** `/dev/stdin` and the like: an alias for a descriptor of the process that opens it. */
export interface Device {
  readonly kind: 'device';
  readonly id: number;
  readonly fd: number;
}
/** Discards what is written to it. */
export interface Sink {
  readonly kind: 'sink';
  readonly id: number;
  /** Whether writes are reported to the host, as for standard error. */
  readonly told: boolean;
}
/** A device that never runs out of bytes. */
export interface Source {
  readonly kind: 'source';
  readonly id: number;
  readonly device: 'zero' | 'full' | 'random';
}
export interface Symlink extends Metadata {
  readonly kind: 'symlink';
  readonly id: number;
  readonly target: string;
}
export interface Folder extends Metadata {
  readonly kind: 'folder';
  readonly id: number;
  entries: FolderEntries;
}
/** A `Map`, or an overlay (overlay-entries.ts), whose iterator skips packed files not yet used. */
export interface FolderEntries extends Iterable<[string, Entry]> {
  readonly size: number;
  has(name: string): boolean;
  get(name: string): Entry | undefined;
  /** Like `get`, for a caller that neither changes nor retains the entry. */
  peek?(name: string): Entry | undefined;
  set(name: string, entry: Entry): void;
  delete(name: string): void;
  keys(): Iterable<string>;
}
export type Entry = MemoryFile | Sink | Folder | Pipe | SharedFile | Device | Source | Symlink;

export const hasMetadata = (entry: Entry): entry is MemoryFile | SharedFile | Folder | Symlink =>
  entry.kind === 'file' ||
  entry.kind === 'shared' ||
  entry.kind === 'folder' ||
  entry.kind === 'symlink';

/** The metadata of an input that was last modified so many milliseconds after 1970, if that is known. */
export function datedAt(ms: number | undefined): Metadata {
  if (ms === undefined || !(ms > 0)) return {};
  const time = BigInt(Math.floor(ms)) * 1_000_000n;
  return { times: { accessed: time, modified: time, changed: time } };
}

/**
 * What a directory entry counts against the quota, so that empty files and links are limited too.
 */
export const nameCost = (name: string, entry: Entry): number =>
  256 + name.length + (entry.kind === 'symlink' ? entry.target.length : 0);

export const isBelow = (path: string, folder: string) =>
  path === folder || path.startsWith(folder === '/' ? '/' : `${folder}/`);

/** The bytes that all files use together, and their limit. */
export interface FileQuota {
  held: number;
  readonly max: number;
}

const nothing = new Uint8Array(0);

/** Normalises a path to an absolute one without `.` and `..`. */
export function absolutePath(path: string): string {
  const names: string[] = [];
  for (const name of path.split('/')) {
    if (name === '..') names.pop();
    else if (name !== '' && name !== '.') names.push(name);
  }
  return `/${names.join('/')}`;
}

/** The entry at `path`, or one of `errors`. */
export function entryAt(root: Folder, path: string): Entry | number {
  let entry: Entry = root;
  for (const name of path.split('/')) {
    if (name === '') continue;
    if (entry.kind !== 'folder') return errors.notFolder;
    const next = entry.entries.get(name);
    if (next === undefined) return errors.noEntry;
    entry = next;
  }
  return entry;
}

/** The parent folder and the last component of `path`, which need not exist; or one of `errors`. */
export function locationOf(
  root: Folder,
  path: string,
): { readonly folder: Folder; readonly name: string } | number {
  const cut = path.lastIndexOf('/');
  const folder = entryAt(root, path.slice(0, cut));
  if (typeof folder === 'number') return folder;
  return folder.kind === 'folder' ? { folder, name: path.slice(cut + 1) } : errors.notFolder;
}

export const contentOf = ({ bytes, size }: MemoryFile): Uint8Array => bytes.subarray(0, size);

/** @throws Stopped if the quota is exceeded */
export function writeAt(quota: FileQuota, file: MemoryFile, data: Uint8Array, at: number): void {
  const end = at + data.length;
  reserve(quota, file, end);
  file.givenAs &&= null;
  if (at > file.size) file.bytes.fill(0, file.size, at);
  file.bytes.set(data, at);
  if (end > file.size) file.size = end;
}

/** @throws Stopped if the quota is exceeded */
export function resize(quota: FileQuota, file: MemoryFile, size: number): void {
  reserve(quota, file, size);
  file.givenAs &&= null;
  if (size > file.size) file.bytes.fill(0, file.size, size);
  file.size = size;
}

/** Drops the reference of a name or a descriptor. */
export function release(quota: FileQuota, entry: Entry): void {
  if (entry.kind !== 'file' || --entry.uses > 0) return;
  if (!entry.readOnly) quota.held -= entry.bytes.length;
  entry.bytes = nothing;
  entry.size = 0;
}

/** Returns the number of bytes that fitted. @throws Stopped if the quota is exceeded */
export function writePipe(quota: FileQuota, pipe: Pipe, data: Uint8Array): number {
  const held = pipe.to - pipe.from;
  const written = Math.min(data.length, pipe.max - held);
  if (pipe.to + written > pipe.bytes.length) {
    const { length } = pipe.bytes;
    // Compact in place only if that frees half the buffer, so that small writes do not move the
    // rest each time.
    const bytes =
      pipe.from > length / 2 ? pipe.bytes : new Uint8Array(Math.max(2 * (held + written), 4_096));
    if (bytes.length - length > quota.max - quota.held)
      throw quotaError(quota, 'The data in the pipe, together with all files,');
    quota.held += bytes.length - length;
    bytes.set(pipe.bytes.subarray(pipe.from, pipe.to));
    [pipe.bytes, pipe.from, pipe.to] = [bytes, 0, held];
  }
  pipe.bytes.set(data.subarray(0, written), pipe.to);
  pipe.to += written;
  return written;
}

/** The result is valid until the next write. */
export function readPipe(pipe: Pipe, limit: number): Uint8Array {
  const data = pipe.bytes.subarray(pipe.from, Math.min(pipe.to, pipe.from + limit));
  pipe.from += data.length;
  return data;
}

/** @throws Stopped if the quota is exceeded */
export function requireQuota(quota: FileQuota, bytes: number): void {
  if (bytes > quota.max - quota.held) throw quotaError(quota, "The program's files");
}

function reserve(quota: FileQuota, file: MemoryFile, end: number): void {
  const { length } = file.bytes;
  if (end <= length) return;
  const outputMax = Math.max(file.outputMax ?? Infinity, quota.max / memoryPerItemSize);
  if (end > outputMax)
    throw new Stopped(
      `The program printed more than ${mebibytes(outputMax)} MiB, the limit for one item. Raise limits.memoryMiB.`,
    );
  requireQuota(quota, end - length);
  const free = quota.max - quota.held;
  const bytes = new Uint8Array(Math.max(end, length + Math.min(length, free)));
  bytes.set(file.bytes.subarray(0, file.size));
  quota.held += bytes.length - length;
  file.bytes = bytes;
}

const quotaError = ({ max }: FileQuota, what: string) =>
  new Stopped(
    `${what} would exceed ${mebibytes(max)} MiB. Raise limits.memoryMiB, which also limits files.`,
  );

const mebibytes = (bytes: number) => (bytes / 2 ** 20).toLocaleString('en');
