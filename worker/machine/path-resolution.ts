// POSIX path resolution. It happens above the layers, so that a symbolic link cannot lead around
// one of them.
import { errors } from './syscall-types.ts';
import { entryAt, type Entry, type Folder } from './file-system.ts';

/** Linux's limits. */
export const pathBytesMax = 4_095;
const nameBytesMax = 255;
const symlinksMax = 40;

const encoder = new TextEncoder();

/** What is at a canonical path, or one of `errors`. */
type Lookup = (
  path: string,
) => { readonly type: string; readonly target: string | undefined } | number;

export interface Resolved {
  /** Canonical. Nothing need exist there. */
  readonly path: string;
  readonly found: ReturnType<Lookup>;
  /** The path can only name a directory. */
  readonly trailingSlash: boolean;
  /** The last component as it was written, which may be `.` or `..`. */
  readonly last: string;
}

const componentsOf = (path: string) => path.split('/').filter((name) => name !== '');

/**
 * `follow`: whether a symbolic link in the last component is followed. Returns one of `errors` on
 * failure.
 */
export function resolve(
  lookup: Lookup,
  base: string,
  relative: string,
  follow: boolean,
): Resolved | number {
  const pending = componentsOf(relative).toReversed();
  let path = base === '/' ? '' : base;
  let trailingSlash = relative.endsWith('/');
  let last = '.';
  let followed = 0;
  while (pending.length > 0) {
    last = pending.pop()!;
    const isDots = last === '.' || last === '..';
    const next = isDots ? path : `${path}/${last}`;
    if (next.length > pathBytesMax || encoder.encode(last).length > nameBytesMax)
      return errors.nameTooLong;
    const found = lookup(next || '/');
    if (isDots) {
      if (typeof found === 'number') return found;
      if (found.type !== 'folder') return errors.notFolder;
      if (last === '..') path = path.slice(0, path.lastIndexOf('/'));
    } else if (
      typeof found === 'object' &&
      found.target !== undefined &&
      (follow || pending.length > 0)
    ) {
      if (++followed > symlinksMax) return errors.loop;
      trailingSlash ||= pending.length === 0 && found.target.endsWith('/');
      pending.push(...componentsOf(found.target).toReversed());
    } else {
      // A missing directory is not an error yet: a layer may map a path below it.
      path = next;
    }
  }
  path ||= '/';
  return { path, found: lookup(path), trailingSlash, last };
}

/** What a path leads to, without layers; or one of `errors`. */
export function resolveIn(root: Folder, path: string): Entry | number {
  const lookup: Lookup = (at) => {
    const entry = entryAt(root, at);
    return typeof entry === 'number'
      ? entry
      : { type: entry.kind, target: entry.kind === 'symlink' ? entry.target : undefined };
  };
  const resolved = resolve(lookup, '/', path, true);
  return typeof resolved === 'number' ? resolved : entryAt(root, resolved.path);
}

/** Whether a path, as written, leaves the directory that it starts from. */
export function escapes(path: string): boolean {
  let depth = 0;
  return (
    path.startsWith('/') ||
    componentsOf(path).some((name) => name !== '.' && (depth += name === '..' ? -1 : 1) < 0)
  );
}
