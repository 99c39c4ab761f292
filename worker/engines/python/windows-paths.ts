// Makes Emscripten's file system take paths as Windows does. The hooks sit below Python, so they
// also serve C libraries. lull_worker/windows_paths.py is the Python side.
import type { PyodideAPI } from 'pyodide';
import { type FileTree, mapPaths, storedPath } from './stored-names.ts';

interface Internals {
  readonly ERRNO_CODES: { readonly EINVAL: number };
  readonly FS: FileTree & {
    readonly ErrnoError: new (code: number) => Error;
    readdir(path: string): string[];
  };
}

const drivePattern = /^(?:[a-z]:|\/\/[^/]+\/[^/]+)/i;
const otherDrivePrefix = '/.drive-';
const invalidCharacter = /[<>:"|?*\p{Cc}]/u;

const isSameName = (a: string, b: string) =>
  a.length === b.length && a.toUpperCase() === b.toUpperCase();

/**
 * The current drive is the root, so that Python's own paths stay valid. Others are folders in it.
 */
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
    mapPaths(FS, (path) => this.#checked(path), ['symlink']);
  }

  realPath(path: string): string {
    return this.toWindows(this.#toSandbox(path, true));
  }

  /** An absolute POSIX path, with the case of the names that exist. */
  #toSandbox(path: string, followsLast = false): string {
    const names = this.#absolute(path)
      .split('/')
      .map((name) => (name === '.' || name === '..' ? name : name.replace(/[. ]+$/, '')));
    return isSameName(names.at(-1)!, 'nul')
      ? '/dev/null'
      : storedPath(this.#python.FS, names.join('/'), isSameName, followsLast);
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
    const mapped = this.#toSandbox(path);
    if (invalidCharacter.test(mapped)) throw new FS.ErrnoError(ERRNO_CODES.EINVAL);
    return mapped;
  }

  #absolute(original: string): string {
    const cwd = `${this.#python.FS.cwd()}/`;
    // System calls put the working folder before all that does not start with a slash.
    const rest = original.startsWith(cwd) ? original.slice(cwd.length) : original;
    const path = (rest.startsWith('/') ? original : rest)
      .replace(/^\\\\\?\\(UNC\\)?/, (_, isShare) => (isShare ? '//' : ''))
      .replaceAll('\\', '/');
    const [drive = ''] = drivePattern.exec(path) ?? [];
    const below = path.slice(drive.length);
    if (drive !== '' && !isSameName(drive, this.#drive))
      return `${otherDrivePrefix}${encodeURIComponent(drive)}/${below.replace(/^\//, '')}`;
    return below.startsWith('/') || drive.startsWith('/') ? below || '/' : cwd + below;
  }
}
