// WASI preview 1 from manifest version 3 on: adds rights, links, timestamps and POSIX path
// resolution to the functions of wasi.ts. Where WASI leaves an error open, it is that of Linux.
import type { WasiFunction } from '../../web/data/values/wasi/program-check.ts';
import {
  done,
  errors,
  isErrnoOrBlocked,
  type SyscallResult,
  type Blocked,
  type SyscallHandler,
  type NewTimes,
} from './syscall-types.ts';
import { entryAt, absolutePath } from './file-system.ts';
import { GuestMemory, type Pointer } from './guest-memory.ts';
import { pathAt, type Machine, type OpenFile, type Process, type Thread } from './machine-state.ts';
import { typeOf } from './file-stat.ts';
import { recordMissing } from './file-watch.ts';
import { escapes, pathBytesMax, resolve, type Resolved } from './path-resolution.ts';
import { denial, initialRights, rights, rightsOf, writeRights } from './wasi-rights.ts';
import { clockNames, openMode, putStat, rootFd, wasiFunctions, type WasiResult } from './wasi.ts';

const followSymlinks = 1;
const allFlags = 0x1f;
/** A call that needs one of these rights expects nothing at its path. */
const creating =
  rights.createFile |
  rights.createFolder |
  rights.linkTarget |
  rights.renameTarget |
  rights.symlink;
const timeFlags = { explicit: 1, now: 2 } as const;
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Ends a call with one of `errors`. Not an Error, because programs probe for files often and stack
 * traces are slow.
 */
class Errno {
  constructor(readonly code: number) {}
}

function fail(code: number): never {
  throw new Errno(code);
}

/** For one thread. */
export function posixFunctions(
  machine: Machine,
  process: Process,
  thread: Pick<Thread, 'written'>,
  host: SyscallHandler,
  memory: () => WebAssembly.Memory,
) {
  const base = wasiFunctions(process, thread, host, memory);
  const guest = new GuestMemory(memory);

  const descriptor = (fd: number, required = 0): OpenFile => {
    const file = process.open[fd] ?? fail(errors.badFile);
    const missing = required & ~rightsOf(machine, file).base;
    return missing === 0 ? file : fail(denial(typeOf(machine, file.entry), missing));
  };
  const requiring =
    <Args extends unknown[]>(required: number, call: (fd: number, ...args: Args) => WasiResult) =>
    (fd: number, ...args: Args) => {
      descriptor(fd, required);
      return call(fd, ...args);
    };
  const isPreopen = (fd: number) => fd === rootFd && process.open[fd]?.entry === machine.root;

  const readPath = (at: Pointer, length: number): string => {
    const bytes = guest.bytes(at, length);
    if (bytes.length > pathBytesMax) fail(errors.nameTooLong);
    if (bytes.length === 0) fail(errors.noEntry);
    if (bytes.includes(0)) fail(errors.invalid);
    try {
      return decoder.decode(bytes);
    } catch {
      return fail(errors.illegalSequence);
    }
  };
  const lookup = (path: string) =>
    host({ op: 'lookup', path }) as Exclude<SyscallResult<'lookup'>, Blocked>;
  /**
   * Without `lookupFlags` the call is about the name itself, and not even a trailing slash follows
   * a link.
   */
  const resolveAt = (
    fd: number,
    required: number,
    at: Pointer,
    length: number,
    lookupFlags?: number,
  ): Resolved => {
    const folder = descriptor(fd, required);
    const path = readPath(at, length);
    // WASI confines a path to its directory. The root is its own parent, as on any disk.
    if (folder.entry !== machine.root && escapes(path)) fail(errors.notCapable);
    if (entryAt(machine.root, folder.path) !== folder.entry) fail(errors.noEntry);
    const follow =
      lookupFlags !== undefined && ((lookupFlags & followSymlinks) !== 0 || path.endsWith('/'));
    const resolved = resolve(lookup, pathAt(folder), path, follow);
    if (resolved === errors.noEntry) recordMissing(machine, process, pathAt(folder), path);
    if (typeof resolved === 'number') fail(resolved);
    if (resolved.found === errors.noEntry && machine.watch !== undefined) {
      if ((required & creating) === 0) recordMissing(machine, process, pathAt(folder), path);
      else if (entryAt(machine.root, absolutePath(`${resolved.path}/..`)) === errors.noEntry)
        recordMissing(machine, process, pathAt(folder), `${path}/..`);
    }
    return resolved;
  };

  return returningErrno({
    ...base,
    clock_res_get: (clock: number, at: Pointer) =>
      clock in clockNames ? base.clock_res_get(clock, at) : errors.invalid,
    clock_time_get: (clock: number, precision: number, at: Pointer) =>
      clock in clockNames ? base.clock_time_get(clock, precision, at) : errors.invalid,
    fd_advise: requiring(rights.advise, base.fd_advise),
    fd_allocate: requiring(rights.allocate, (fd, from: bigint, length: bigint) =>
      base.fd_allocate(fd, offset(from), offset(length)),
    ),
    fd_datasync: requiring(rights.datasync, base.fd_datasync),
    fd_fdstat_get(fd: number, at: Pointer) {
      const file = descriptor(fd);
      const end = base.fd_fdstat_get(fd, at);
      if (end !== done) return end;
      const granted = rightsOf(machine, file);
      if (file.flags !== undefined) guest.view.setUint16((at + 2) >>> 0, file.flags, true);
      guest.putU64(at + 8, BigInt(granted.base));
      guest.putU64(at + 16, BigInt(granted.inheriting));
      return done;
    },
    fd_fdstat_set_flags(fd: number, flags: number) {
      const file = descriptor(fd, rights.setFlags);
      const end = base.fd_fdstat_set_flags(fd, flags);
      if (end === done) file.flags = flags & allFlags;
      return end;
    },
    fd_fdstat_set_rights(fd: number, own: bigint, inheriting: bigint) {
      const file = descriptor(fd);
      const before = rightsOf(machine, file);
      if ((own & ~BigInt(before.base)) !== 0n || (inheriting & ~BigInt(before.inheriting)) !== 0n)
        return errors.notCapable;
      file.rights = { base: Number(own), inheriting: Number(inheriting) };
      return done;
    },
    fd_filestat_get: requiring(rights.stat, base.fd_filestat_get),
    fd_filestat_set_size: requiring(rights.resize, (fd, size: bigint) =>
      base.fd_filestat_set_size(fd, offset(size)),
    ),
    fd_filestat_set_times: requiring(
      rights.setTimes,
      (fd, accessed: bigint, modified: bigint, flags: number) =>
        host({ op: 'setTimes', fd, ...newTimes(accessed, modified, flags) }),
    ),
    fd_pread: requiring(
      rights.read | rights.seek,
      (fd, list: Pointer, count: number, at: bigint, read: Pointer) =>
        base.fd_pread(fd, list, count, offset(at), read),
    ),
    fd_prestat_get: (fd: number, at: Pointer) =>
      isPreopen(fd) ? base.fd_prestat_get(fd, at) : errors.badFile,
    fd_prestat_dir_name(fd: number, at: Pointer, length: number) {
      if (!isPreopen(fd)) return errors.badFile;
      return length === 0 ? errors.nameTooLong : base.fd_prestat_dir_name(fd, at);
    },
    fd_pwrite: requiring(
      rights.write | rights.seek,
      (fd, list: Pointer, count: number, at: bigint, written: Pointer) =>
        base.fd_pwrite(fd, list, count, offset(at), written),
    ),
    fd_read: requiring(rights.read, base.fd_read),
    fd_readdir: requiring(rights.list, base.fd_readdir),
    fd_seek: requiring(rights.seek, base.fd_seek),
    fd_sync: requiring(rights.sync, base.fd_sync),
    fd_tell: requiring(rights.tell, base.fd_tell),
    fd_write: requiring(rights.write, base.fd_write),
    path_create_directory: (fd: number, at: Pointer, length: number) =>
      host({ op: 'makeFolder', path: resolveAt(fd, rights.createFolder, at, length).path }),
    path_filestat_get: (
      fd: number,
      lookupFlags: number,
      at: Pointer,
      length: number,
      stat: Pointer,
    ) =>
      putStat(
        guest,
        stat,
        host({
          op: 'stat',
          path: existingPath(resolveAt(fd, rights.statPath, at, length, lookupFlags)),
        }),
      ),
    path_filestat_set_times(
      fd: number,
      lookupFlags: number,
      at: Pointer,
      length: number,
      accessed: bigint,
      modified: bigint,
      flags: number,
    ) {
      const path = existingPath(resolveAt(fd, rights.setPathTimes, at, length, lookupFlags));
      return host({ op: 'setTimes', path, ...newTimes(accessed, modified, flags) });
    },
    path_link(
      fd: number,
      lookupFlags: number,
      at: Pointer,
      length: number,
      toFd: number,
      toAt: Pointer,
      toLength: number,
    ) {
      const path = existingPath(resolveAt(fd, rights.linkSource, at, length, lookupFlags));
      return host({
        op: 'link',
        path,
        to: newLinkPath(resolveAt(toFd, rights.linkTarget, toAt, toLength)),
      });
    },
    path_open(
      fd: number,
      lookupFlags: number,
      at: Pointer,
      length: number,
      how: number,
      requested: bigint,
      _inheriting: bigint,
      flags: number,
      opened: Pointer,
    ) {
      const mode = openMode(how, requested, flags);
      if (mode.create && mode.folder) return errors.invalid;
      const required =
        rights.open |
        (mode.create ? rights.createFile : 0) |
        (mode.truncate ? rights.truncatePath : 0);
      const resolved = resolveAt(
        fd,
        required,
        at,
        length,
        mode.create && mode.exclusive ? undefined : lookupFlags,
      );
      if (mode.create && resolved.trailingSlash) {
        const parent = lookup(absolutePath(`${resolved.path}/..`));
        if (typeof parent === 'number') return parent;
        return parent.type === 'folder' ? errors.isFolder : errors.notFolder;
      }
      // A database is opened like this: it is created only if there is none to read.
      const wouldRead = mode.create && !mode.truncate && !mode.append && !mode.exclusive;
      if (wouldRead && resolved.found === errors.noEntry)
        recordMissing(machine, process, pathAt(descriptor(fd)), readPath(at, length));
      const result = host({ op: 'open', path: existingPath(resolved), ...mode });
      if (isErrnoOrBlocked(result)) return result;
      const { inheriting } = rightsOf(machine, descriptor(fd));
      const withheld = mode.write ? Number(~requested & BigInt(rights.read)) : writeRights;
      const file = descriptor(result.fd);
      file.rights = initialRights(machine, file, inheriting & ~withheld, inheriting);
      file.flags = flags & allFlags;
      guest.putU32(opened, result.fd);
      return done;
    },
    path_readlink(
      fd: number,
      at: Pointer,
      length: number,
      buffer: Pointer,
      capacity: number,
      used: Pointer,
    ) {
      const found = lookup(existingPath(resolveAt(fd, rights.readLink, at, length, 0)));
      if (typeof found === 'number') return found;
      const target = encoder
        .encode(found.target ?? fail(errors.invalid))
        .subarray(0, capacity >>> 0);
      guest.put(buffer, target);
      guest.putU32(used, target.length);
      return done;
    },
    path_remove_directory(fd: number, at: Pointer, length: number) {
      const { path, last } = resolveAt(fd, rights.removeFolder, at, length);
      if (last === '..') return errors.notEmpty;
      return last === '.' ? errors.invalid : host({ op: 'remove', path, folder: true });
    },
    path_rename(
      fd: number,
      at: Pointer,
      length: number,
      toFd: number,
      toAt: Pointer,
      toLength: number,
    ) {
      const from = resolveAt(fd, rights.renameSource, at, length);
      const to = resolveAt(toFd, rights.renameTarget, toAt, toLength);
      if ([from, to].some(({ last }) => last === '.' || last === '..')) return errors.busy;
      return host({
        op: 'rename',
        path: existingPath({ ...from, trailingSlash: from.trailingSlash || to.trailingSlash }),
        to: to.path,
      });
    },
    path_symlink(targetAt: Pointer, targetLength: number, fd: number, at: Pointer, length: number) {
      const target = readPath(targetAt, targetLength);
      // WASI has no absolute paths.
      if (target.startsWith('/')) return errors.notPermitted;
      return host({
        op: 'symlink',
        path: newLinkPath(resolveAt(fd, rights.symlink, at, length)),
        target,
      });
    },
    path_unlink_file: (fd: number, at: Pointer, length: number) =>
      host({
        op: 'remove',
        path: existingPath(resolveAt(fd, rights.unlink, at, length)),
        folder: false,
      }),
    sock_shutdown: requiring(0, () => errors.notSocket),
  });
}

function returningErrno<Functions extends Record<WasiFunction, (...args: never[]) => WasiResult>>(
  functions: Functions,
): Functions {
  const wrapped = Object.entries(functions).map(([name, call]) => [
    name,
    (...args: never[]) => {
      try {
        return call(...args);
      } catch (thrown) {
        if (thrown instanceof Errno) return thrown.code;
        throw thrown;
      }
    },
  ]);
  return Object.fromEntries(wrapped) as Functions;
}

const existingPath = ({ path, found, trailingSlash }: Resolved): string =>
  trailingSlash && typeof found === 'object' && found.type !== 'folder'
    ? fail(errors.notFolder)
    : path;

const newLinkPath = ({ path, found, trailingSlash }: Resolved): string =>
  trailingSlash && typeof found === 'number' ? fail(found) : path;

const offset = (value: bigint): bigint => (value < 0n ? fail(errors.invalid) : value);

function newTimes(accessed: bigint, modified: bigint, flags: number): NewTimes {
  const choose = (time: bigint, bits: number) => {
    const [explicit, now] = [(bits & timeFlags.explicit) !== 0, (bits & timeFlags.now) !== 0];
    if (explicit) return now ? fail(errors.invalid) : time;
    return now ? 'now' : undefined;
  };
  return { accessed: choose(accessed, flags), modified: choose(modified, flags >> 2) };
}
