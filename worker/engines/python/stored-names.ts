// Lets Emscripten's file system find a name by any spelling that is equal on the caller's machine.

interface FileNode {
  readonly mode: number;
  readonly parent: FileNode;
  /** A folder's nodes by name. The folders of /proc lack this table. */
  readonly contents?: Readonly<Record<string, FileNode>>;
  readonly link?: string;
}

export interface FileTree {
  readonly root: FileNode;
  cwd(): string;
  isDir(mode: number): boolean;
}

/** All other functions that take a path pass it to one of these. */
const pathFunctions = 'lookupPath open mknod mkdir readdir rename rmdir unlink'.split(' ');
const linksMax = 40;

export function mapPaths(fs: FileTree, map: (path: string) => string, more: string[] = []): void {
  const functions = fs as unknown as Record<string, (...args: unknown[]) => unknown>;
  for (const name of [...pathFunctions, ...more]) {
    const original = functions[name]!;
    // The second argument of `open` may be its flags as text.
    const isPath = (at: number) => at === 0 || name !== 'open';
    functions[name] = (...args) =>
      original(
        ...args.map((arg, at) => (arg && typeof arg === 'string' && isPath(at) ? map(arg) : arg)),
      );
  }
}

/**
 * Returns an absolute path with its links resolved, and with the stored spelling of the names that
 * exist.
 */
export function storedPath(
  fs: FileTree,
  path: string,
  isSameName: (a: string, b: string) => boolean,
  followsLast = false,
  linksLeft = linksMax,
): string {
  const names = path.split('/');
  let node: FileNode | undefined = fs.root;
  for (const [at, name] of names.entries()) {
    if (name === '..') node = node?.parent;
    if (name === '' || name === '.' || name === '..') continue;
    const entries: FileNode['contents'] = (node && fs.isDir(node.mode) && node.contents) || {};
    const stored: string | undefined = Object.hasOwn(entries, name)
      ? name
      : Object.keys(entries).find((other) => isSameName(other, name));
    node = stored === undefined ? undefined : entries[stored];
    names[at] = stored ?? name;
    if (node?.link !== undefined && linksLeft > 0 && (followsLast || at < names.length - 1)) {
      const start = node.link.startsWith('/') ? [] : names.slice(0, at);
      const target = [...start, node.link, ...names.slice(at + 1)].join('/');
      return storedPath(fs, target, isSameName, followsLast, linksLeft - 1);
    }
  }
  return names.join('/');
}

export function foldNames(fs: FileTree, ignoresCase: boolean, ignoresForm: boolean): void {
  const fold = (name: string) => {
    const normal = ignoresForm ? name.normalize('NFD') : name;
    return ignoresCase ? normal.toUpperCase() : normal;
  };
  const isSameName = (a: string, b: string) => fold(a) === fold(b);
  mapPaths(fs, (path) =>
    storedPath(fs, path.startsWith('/') ? path : `${fs.cwd()}/${path}`, isSameName),
  );
}
