// Records what Python does with files. The hooks sit below Python, so they also see C libraries.
import type { PyodideAPI } from 'pyodide';
import { type FileTree, foldNames } from './stored-names.ts';

interface FileNode {
  readonly mode: number;
  readonly usedBytes?: number;
}

interface Stream {
  readonly node: FileNode;
  readonly flags: number;
}

/** The part of Emscripten's file system that all system calls go through. */
interface FileSystem {
  readonly streams: readonly (Stream | null)[];
  getPath(node: FileNode): string;
  isFile(mode: number): boolean;
  analyzePath(path: string, keepsLink?: boolean): { readonly object: FileNode | null };
  lookupPath(path: string, options?: object): { readonly node?: FileNode };
  fstat(fd: number): unknown;
  open(path: string, flags: number, mode?: number): Stream;
  write(stream: Stream, ...rest: unknown[]): number;
  msync(stream: Stream, ...rest: unknown[]): number;
  doTruncate(stream: Stream | null, node: FileNode, length: number): void;
  utime(path: string, atime: number | null, mtime: number | null): void;
  mkdir(path: string, mode?: number): FileNode;
  symlink(target: string, path: string): FileNode;
  rename(from: string, to: string): void;
  unlink(path: string): void;
  rmdir(path: string): void;
  readdir(path: string): string[];
}

const [writeOnly, accessMode, create, exclusive, truncate, append] = [1, 3, 64, 128, 512, 1_024];

const touchMsMax = 100;

const newEntries = () => ({
  missing: new Set<string>(),
  unwritable: new Set<string>(),
  listed: new Set<string>(),
  read: new Set<string>(),
  removed: new Set<string>(),
  /** The paths of what the call has both created and removed or renamed. */
  transient: new Set<string>(),
  created: new Set<FileNode>(),
  /** The dates that the call has given to files since it last changed them, in ms since 1970. */
  dates: new Map<FileNode, number>(),
  /** With the size before the first change if all changes were appends, and otherwise null. */
  changed: new Map<FileNode, number | null>(),
});

export class FileJournal {
  isRecording = false;
  readonly #fs: FileSystem & FileTree;
  /** Files that an append has created. The submitter's file may have more before it. */
  readonly #tails = new WeakSet<FileNode>();
  #entries = newEntries();

  constructor(python: PyodideAPI) {
    this.#fs = python.FS as unknown as FileSystem & FileTree;
    this.#watchLookups();
    this.#watchContents();
    this.#watchNames();
  }

  /** From now on, other spellings of a name find its file, and are recorded as that name. */
  foldNames(ignoresCase: boolean, ignoresForm: boolean): void {
    foldNames(this.#fs, ignoresCase, ignoresForm);
  }

  changedFiles(): string[] {
    return [...this.#entries.changed.keys()]
      .filter(({ mode }) => this.#fs.isFile(mode))
      .map((node) => this.#fs.getPath(node));
  }

  /** Python may still hold data for these in a buffer. */
  filesOpenForWriting(): string[] {
    return this.#fs.streams
      .filter((stream) => stream && stream.flags & accessMode && this.#fs.isFile(stream.node.mode))
      .map((stream) => this.#fs.getPath(stream!.node));
  }

  /** Returns the folders that have been listed, and forgets them. */
  takeListed(): string[] {
    const folders = [...this.#entries.listed];
    this.#entries.listed.clear();
    return folders;
  }

  /** Stops recording. Returns the entries as JSON, or '' if there are none. See call_files.py. */
  take(): string {
    this.isRecording = false;
    if (Object.values(this.#entries).every(({ size }) => size === 0)) return '';
    const { changed, dates, created, ...paths } = this.#entries;
    this.#entries = newEntries();
    const fs = this.#fs;
    const open = new Set(fs.streams.map((stream) => stream?.node));
    const changes = [...changed]
      .filter(([node]) => this.#find(fs.getPath(node), true) === node)
      .map(([node, offset]) => {
        const date = dates.has(node) ? [dates.get(node)] : [];
        return [fs.getPath(node), offset, open.has(node), ...date];
      });
    const lists = Object.entries(paths).map(([kind, set]) => [kind, [...set]]);
    lists.push(['created', [...created].map((node) => fs.getPath(node))]);
    return JSON.stringify({ ...Object.fromEntries(lists), changes });
  }

  #watchLookups(): void {
    this.#hook('analyzePath', (call) => call());
    this.#hook('lookupPath', (call, path) => {
      try {
        const found = call();
        if (found.node !== undefined) this.#markSeen(found.node);
        return found;
      } catch (error) {
        this.#entries.missing.add(path);
        throw error;
      }
    });
    const opened = new WeakSet<Stream>();
    this.#hook('fstat', (call, fd) => {
      const status = call();
      const stream = this.#fs.streams[fd]!;
      // The first is part of Python's `open`.
      if (opened.has(stream)) this.#markSeen(stream.node);
      opened.add(stream);
      return status;
    });
    this.#hook('readdir', (call, path) => {
      this.#entries.listed.add(path);
      return call();
    });
  }

  #watchContents(): void {
    this.#hook('open', (call, path, flags) => {
      const { missing, unwritable, created } = this.#entries;
      const before = this.#find(path);
      const onlyAppends = (flags & append) !== 0 && (flags & accessMode) === writeOnly;
      const ignoresContent =
        (flags & (create | exclusive)) === create && ((flags & truncate) !== 0 || onlyAppends);
      if (!ignoresContent && before === null) missing.add(path);
      if (!ignoresContent && before !== null) this.#markSeen(before);
      try {
        const stream = call();
        if (before === null) created.add(stream.node);
        if (flags & truncate) this.#tails.delete(stream.node);
        else if (before === null && onlyAppends) this.#tails.add(stream.node);
        if (before === null || flags & truncate) this.#markChanged(stream.node, flags);
        return stream;
      } catch (error) {
        if (before === null && flags & create) unwritable.add(path);
        throw error;
      }
    });
    for (const name of ['write', 'msync'] as const)
      this.#hook(name, (call, ...[{ node, flags }]) => {
        this.#markChanged(node, flags);
        return call();
      });
    this.#hook('utime', (call, path, _atime, mtime) => {
      call();
      const node = this.#find(path)!;
      // `touch` asks for the current time, which an output gets anyway.
      const isNow = mtime === null || Math.abs(mtime - Date.now()) < touchMsMax;
      if (isNow || !this.#fs.isFile(node.mode)) return;
      this.#markChanged(node, append);
      this.#entries.dates.set(node, Math.round(mtime));
    });
    this.#hook('doTruncate', (call, _stream, node) => {
      this.#markSeen(node);
      this.#markChanged(node, truncate);
      return call();
    });
  }

  #watchNames(): void {
    for (const name of ['mkdir', 'symlink'] as const)
      this.#hook(name, (...[call]) => {
        const node = call();
        this.#entries.created.add(node);
        this.#entries.changed.set(node, null);
        return node;
      });
    for (const name of ['unlink', 'rmdir', 'rename'] as const)
      this.#hook(name, (call, ...[path]) => {
        const { missing, created, removed, transient, changed } = this.#entries;
        const node = this.#find(path, true);
        if (node === null || created.has(node)) missing.add(path);
        else this.#markSeen(node);
        call();
        (created.has(node!) ? transient : removed).add(path);
        changed.set(node!, null);
      });
  }

  /** The call may depend on this file's size or content. */
  #markSeen(node: FileNode): void {
    const { missing, read, created } = this.#entries;
    if (this.#tails.has(node)) missing.add(this.#fs.getPath(node));
    else if (this.#fs.isFile(node.mode) && !created.has(node)) read.add(this.#fs.getPath(node));
  }

  #markChanged(node: FileNode, flags: number): void {
    const { changed, dates } = this.#entries;
    if (!this.#fs.isFile(node.mode)) return;
    dates.delete(node);
    if ((flags & (append | truncate)) !== append) changed.set(node, null);
    else if (!changed.has(node)) changed.set(node, node.usedBytes!);
  }

  #find(path: string, keepsLink = false): FileNode | null {
    return this.#fs.analyzePath(path, keepsLink).object;
  }

  /** The calls that the file system makes to itself meanwhile are not recorded. */
  #hook<Name extends Exclude<keyof FileSystem, 'streams'>>(
    name: Name,
    around: (
      call: () => ReturnType<FileSystem[Name]>,
      ...args: Parameters<FileSystem[Name]>
    ) => unknown,
  ): void {
    const original = this.#fs[name] as (...args: unknown[]) => ReturnType<FileSystem[Name]>;
    const hooked = (...args: Parameters<FileSystem[Name]>) => {
      if (!this.isRecording) return original(...args);
      this.isRecording = false;
      try {
        return around(() => original(...args), ...args);
      } finally {
        this.isRecording = true;
      }
    };
    Object.assign(this.#fs, { [name]: hooked });
  }
}
