// Shows a job's packed files in one interpreter's file system, with names, sizes and dates but no
// contents. Where the browser can suspend WebAssembly (JSPI), `open` waits for the contents. Any
// other read of a file that is not there yet fails and is recorded, and program.ts discards the
// interpreter.
import type { PyodideAPI } from 'pyodide';
import type { ListedFolder } from '../../../web/data/values/pack-listing.ts';
import type { PackedFile, PackedFiles } from '../../item/packed-files.ts';
import { fileMode, folderMode, nodeAt, type FileNode, type Read } from './file-nodes.ts';
import type { StackSwitcher } from './stack-switching.ts';
import waitOnOpen from './wait_on_open.py?raw';

interface Internals {
  readonly ERRNO_CODES: { readonly EIO: number };
  readonly FS: { readonly ErrnoError: new (code: number) => Error };
}

export class PackedMount {
  /** The files that were read before they were fetched. */
  readonly missed = new Set<PackedFile>();
  /** How long Python has been suspended. */
  waitedMs = 0;
  readonly #python: PyodideAPI & Internals;
  /** The nodes that have no contents of their own. */
  readonly #files = new Map<FileNode | null, PackedFile>();
  #streamOps: FileNode['stream_ops'] | undefined;

  constructor(
    python: PyodideAPI,
    private readonly packed: PackedFiles,
    private readonly elapsed: () => number,
    switcher: StackSwitcher | undefined,
  ) {
    this.#python = python as PyodideAPI & Internals;
    this.#addFolder(nodeAt(python, '.')!, packed.folders[0]!);
    if (switcher === undefined) return;
    const globals = python.toPy({ fetch: (path: string) => this.#fetch(path, switcher) });
    python.runPython(waitOnOpen, { globals });
  }

  /**
   * Returns a function for Python to call next. The file counts as missed unless it has arrived by
   * then, because not every stack can be suspended.
   */
  #fetch(path: string, switcher: StackSwitcher): (() => void) | undefined {
    const file = this.#files.get(nodeAt(this.#python, path));
    if (file === undefined || this.packed.isCached(file) || this.missed.has(file)) return undefined;
    this.missed.add(file);
    const began = this.elapsed();
    let hasArrived = false;
    switcher.blockOn(this.packed.fetch(file).then(() => void (hasArrived = true)));
    return () => {
      if (hasArrived) this.missed.delete(file);
      this.waitedMs += this.elapsed() - began;
    };
  }

  #addFolder(parent: FileNode, { entries }: ListedFolder): void {
    for (const [name, entry] of entries) {
      const isFile = typeof entry === 'number';
      const node = parent.node_ops.mknod(parent, name, isFile ? fileMode : folderMode, 0);
      if (isFile) this.#makeLazy(node, this.packed.files[entry]!);
      else this.#addFolder(node, entry);
    }
  }

  /** Plain reads come from the cache. Any other use, such as a write, gives the node a copy. */
  #makeLazy(node: FileNode, file: PackedFile): void {
    this.#files.set(node, file);
    node.usedBytes = file.bytes;
    node.mtime = file.modified || node.mtime;
    node.stream_ops = this.#streamOps ??= {
      ...node.stream_ops,
      read: this.#readThrough(node.stream_ops.read),
    };
    Object.defineProperty(node, 'contents', {
      get: () => (node.contents = this.#bytesOf(file, 0, file.bytes)),
      set: (value: Uint8Array) => {
        this.#files.delete(node);
        Object.defineProperty(node, 'contents', { value, writable: true });
      },
    });
  }

  #readThrough(readOwn: Read): Read {
    return (stream, buffer, offset, length, position) => {
      const file = this.#files.get(stream.node);
      if (file === undefined) return readOwn(stream, buffer, offset, length, position);
      const bytes = this.#bytesOf(file, position, position + length);
      buffer.set(bytes, offset);
      return bytes.length;
    };
  }

  #bytesOf(file: PackedFile, from: number, end: number): Uint8Array {
    const bytes = this.packed.cached(file, from, end);
    if (bytes !== undefined) return bytes;
    this.missed.add(file);
    throw new this.#python.FS.ErrnoError(this.#python.ERRNO_CODES.EIO);
  }
}
