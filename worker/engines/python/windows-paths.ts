// Makes Emscripten's file system take paths as Windows does. The hooks sit below Python, so they
// also serve C libraries. lull_worker/windows_paths.py is the Python side.
import type { PyodideAPI } from 'pyodide';

interface FileNode {
  readonly mode: number;
  readonly parent: FileNode;
  /** A folder's nodes by name. Those of /proc have none. */
  readonly contents?: Readonly<Record<string, FileNode>>;
}

interface Internals {
  readonly ERRNO_CODES: { readonly EINVAL: number };
  readonly FS: {
    readonly ErrnoError: new (code: number) => Error;
    readonly root: FileNode;
    cwd(): string;
    isDir(mode: number): boolean;
    readdir(path: string): string[];
  };
}

/** All other functions that take a path pass it to one of these. */
const pathFunctions = 'lookupPath open mknod mkdir readdir rename rmdir symlink unlink'.split(' ');
const drivePattern = /^(?:[a-z]:|\/\/[^/]+\/[^/]+)/i;
const otherDrivePrefix = '/.drive-';
const invalidCharacter = /[<>:"|?*\p{Cc}]/u;

const isSameName = (a: string, b: string) =>
  a.length === b.length && a.toUpperCase() === b.toUpperCase();

/** The current drive is the root, so that Python's own paths stay valid. Others are folders in it. */
export class WindowsPaths {
  readonly #python: Internals;
  readonly #drive: string;

  /** `drive` is a letter with its colon, or a network share. */
  constructor(python: PyodideAPI, drive: string) {
    this.#python = python as unknown as Internals;
    this.#drive = drive.replaceAll('\\', '/');
    const { FS } = this.#python;
    const { readdir } = FS;
    // NTFS keeps folders in this order, and scripts rely on it.
    FS.readdir = (path) =>
      readdir(path).sort((a, b) => (a.toUpperCase() < b.toUpperCase() ? -1 : 1));
    const functions = FS as unknown as Record<string, (...args: unknown[]) => unknown>;
    for (const name of pathFunctions) {
      const original = functions[name]!;
      functions[name] = (...args) =>
        original(...args.map((arg) => (typeof arg === 'string' ? this.#checked(arg) : arg)));
    }
  }

  /** An absolute POSIX path, with the case of the names that exist. */
  toSandbox(path: string): string {
    const names = this.#absolute(path)
      .split('/')
      .map((name) => (name === '.' || name === '..' ? name : name.replace(/[. ]+$/, '')));
    return isSameName(names.at(-1)!, 'nul') ? '/dev/null' : this.#withStoredCase(names).join('/');
  }

  /** The reverse, for an absolute path. */
  toWindows(path: string): string {
    const onDrive = path.startsWith(otherDrivePrefix)
      ? path
          .slice(otherDrivePrefix.length)
          .replace(/^([^/]*)\/?/, (_, drive: string) => `${decodeURIComponent(drive)}/`)
      : this.#drive + path;
    return onDrive.replaceAll('/', '\\');
  }

  #checked(path: string): string {
    const { FS, ERRNO_CODES } = this.#python;
    const mapped = path && this.toSandbox(path);
    if (invalidCharacter.test(mapped)) throw new FS.ErrnoError(ERRNO_CODES.EINVAL);
    return mapped;
  }

  #absolute(given: string): string {
    const cwd = `${this.#python.FS.cwd()}/`;
    // System calls put the working folder before all that does not start with a slash.
    const rest = given.startsWith(cwd) ? given.slice(cwd.length) : given;
    const path = (rest.startsWith('/') ? given : rest)
      .replace(/^\\\\\?\\(UNC\\)?/, (_, isShare) => (isShare ? '//' : ''))
      .replaceAll('\\', '/');
    const [drive = ''] = drivePattern.exec(path) ?? [];
    const below = path.slice(drive.length);
    if (drive !== '' && !isSameName(drive, this.#drive))
      return `${otherDrivePrefix}${encodeURIComponent(drive)}/${below.replace(/^\//, '')}`;
    return below.startsWith('/') || drive.startsWith('/') ? below || '/' : cwd + below;
  }

  #withStoredCase(names: readonly string[]): string[] {
    const { FS } = this.#python;
    let node: FileNode | undefined = FS.root;
    return names.map((name) => {
      if (name === '..') node = node?.parent;
      if (name === '' || name === '.' || name === '..') return name;
      const entries: FileNode['contents'] = (node && FS.isDir(node.mode) && node.contents) || {};
      const stored = Object.hasOwn(entries, name)
        ? name
        : Object.keys(entries).find((other) => isSameName(other, name));
      node = stored === undefined ? undefined : entries[stored];
      return stored ?? name;
    });
  }
}
