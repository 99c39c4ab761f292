// WASI preview 1: the functions that a compiled program imports. They translate pointers into
// system calls, and write results to the program's memory. Apps and jobs before manifest version 3
// use them as they are; wasi-posix.ts builds on them for newer jobs.
import type { WasiFunction } from '../../web/data/values/wasi/program-check.ts';
import type { ClockName } from '../item/clock.ts';
import {
  done,
  errors,
  Exit,
  fileTypes,
  isErrnoOrBlocked,
  Stopped,
  type Blocked,
  type SyscallHandler,
  type Stat,
} from './syscall-types.ts';
import { absolutePath } from './file-system.ts';
import { GuestMemory, type Pointer } from './guest-memory.ts';
import { pathAt, type Process, type Thread } from './machine-state.ts';
import { allRights, rights } from './wasi-rights.ts';

/** By WASI's clock id. Threads share one CPU clock. */
export const clockNames = ['wall', 'monotonic', 'cpu', 'cpu'] as const;
/** `isatty` looks for a character device without the rights to seek and tell. */
const terminalRights = allRights & ~(rights.seek | rights.tell);
const opens = { create: 1, folder: 2, exclusive: 4, truncate: 8 } as const;
const appending = 1;
const statBytes = 64;
const entryBytes = 24;
const eventBytes = 32;
const subscriptionBytes = 48;
const millisecond = 1_000_000n;
/** Of one read from an endless device. */
const deviceReadMax = 2 ** 25;
/** The descriptor of the root, the only folder that a program finds open. */
export const rootFd = 3;

const encoder = new TextEncoder();

/** One of `errors`, `done` or `Blocked`. A blocked call is repeated with the same arguments. */
export type WasiResult = number | Blocked;

export function putStat(guest: GuestMemory, at: Pointer, result: Stat | WasiResult): WasiResult {
  if (isErrnoOrBlocked(result)) return result;
  const { id, type, links, size, times } = result;
  guest.bytes(at, statBytes).fill(0);
  for (const [i, field] of [
    id,
    fileTypes[type],
    links,
    size,
    times.accessed,
    times.modified,
    times.changed,
  ].entries())
    guest.putU64(at + 8 + 8 * i, BigInt(field));
  return done;
}

export const openMode = (how: number, requested: bigint, flags: number) => ({
  folder: (how & opens.folder) > 0,
  create: (how & opens.create) > 0,
  exclusive: (how & opens.exclusive) > 0,
  truncate: (how & opens.truncate) > 0,
  append: (flags & appending) > 0,
  write: (requested & BigInt(rights.write)) > 0n,
});

/**
 * For one thread.
 * @param memory returns the program's exported `memory`, once it is instantiated
 */
export function wasiFunctions(
  { args, environment, open }: Process,
  thread: Pick<Thread, 'written'>,
  host: SyscallHandler,
  memory: () => WebAssembly.Memory,
) {
  const guest = new GuestMemory(memory);

  const pathIn = (folder: number, at: Pointer, length: number) =>
    absolutePath(`${open[folder] ? pathAt(open[folder]) : ''}/${guest.text(at, length)}`);

  const sizesOf = (texts: readonly string[], count: Pointer, size: Pointer): number => {
    guest.putU32(count, texts.length);
    guest.putU32(
      size,
      texts.reduce((sum, text) => sum + encoder.encode(text).length + 1, 0),
    );
    return done;
  };
  const putTexts = (texts: readonly string[], list: Pointer, at: Pointer): number => {
    for (const [place, text] of texts.entries()) {
      guest.putU32(list + 4 * place, at);
      const bytes = encoder.encode(`${text}\0`);
      guest.put(at, bytes);
      at += bytes.length;
    }
    return done;
  };

  /** `list` points to `count` I/O vectors, each a pointer and a length. */
  const read = (
    fd: number,
    list: Pointer,
    count: number,
    at: number | null,
    readBytes: Pointer,
  ): WasiResult => {
    let most = 0;
    for (let i = 0; i < count; i++) most += guest.u32(list + 8 * i + 4);
    const entry = open[fd]?.entry;
    const device = entry?.kind === 'source' ? entry.device : undefined;
    if (device !== undefined) most = Math.min(most, deviceReadMax);
    // The layers record and replay /dev/urandom like any other randomness.
    const result =
      device === 'random'
        ? host({ op: 'random', bytes: most })
        : host({ op: 'read', fd, most, at });
    if (isErrnoOrBlocked(result)) return result;
    const { data } = result;
    for (let i = 0, from = 0; from < data.length; i++) {
      const end = from + guest.u32(list + 8 * i + 4);
      guest.put(guest.u32(list + 8 * i), data.subarray(from, end));
      from = end;
    }
    guest.putU32(readBytes, data.length);
    return done;
  };
  /** Programs expect complete writes, so one that blocks midway resumes at `thread.written`. */
  const write = (
    fd: number,
    list: Pointer,
    count: number,
    at: number | null,
    written: Pointer,
  ): WasiResult => {
    let sum = 0;
    for (let i = 0; i < count; i++) {
      const length = guest.u32(list + 8 * i + 4);
      for (
        let from = Math.max(0, thread.written - sum);
        from < length;
        from = thread.written - sum
      ) {
        const data = guest.bytes(guest.u32(list + 8 * i) + from, length - from);
        const result = host({
          op: 'write',
          fd,
          data,
          at: at === null ? null : at + thread.written,
        });
        if (isErrnoOrBlocked(result)) {
          if (typeof result === 'number') thread.written = 0;
          return result;
        }
        thread.written += result.written;
      }
      sum += length;
    }
    thread.written = 0;
    guest.putU32(written, sum);
    return done;
  };

  const seek = (
    fd: number,
    by: number,
    from: 'start' | 'here' | 'end' | undefined,
    position: Pointer,
  ): WasiResult => {
    if (from === undefined) return errors.invalid;
    const result = host({ op: 'seek', fd, by, from });
    if (isErrnoOrBlocked(result)) return result;
    guest.putU64(position, BigInt(result.position));
    return done;
  };
  const now = (name?: ClockName) => (host({ op: 'clock', name }) as { readonly now: bigint }).now;
  const deadline = (clock: number, time: bigint) =>
    (
      host({ op: 'deadline', name: clockNames[clock] ?? 'wall', time }) as {
        readonly until: bigint;
      }
    ).until;

  /** Only clocks can block: files are always ready. */
  const poll = (
    subscriptions: Pointer,
    events: Pointer,
    count: number,
    happened: Pointer,
  ): WasiResult => {
    const subscribed = Array.from({ length: count }, (_, i) => {
      const at = (subscriptions + subscriptionBytes * i) >>> 0;
      const type = guest.view.getUint8(at + 8);
      if (type !== 0) return { at, type, until: 0n };
      const time = guest.view.getBigUint64(at + 24, true);
      return {
        at,
        type,
        until:
          (guest.view.getUint16(at + 40, true) & 1) === 1
            ? deadline(guest.u32(at + 16), time)
            : now() + time,
      };
    });
    let first = subscribed[0]?.until;
    if (first === undefined) return errors.invalid;
    for (const { until } of subscribed) if (until < first) first = until;
    const slept = first > 0n ? host({ op: 'sleep', until: first }) : done;
    if (typeof slept === 'object') return slept;
    const ready = subscribed.filter(({ until }) => until <= first || until <= 0n);
    for (const [place, { at, type }] of ready.entries()) {
      const event = events + eventBytes * place;
      guest.bytes(event, eventBytes).fill(0);
      guest.put(event, guest.bytes(at, 8));
      guest.view.setUint8((event + 10) >>> 0, type);
      if (type !== 0) guest.putU64(event + 16, 1n);
    }
    guest.putU32(happened, ready.length);
    return done;
  };

  const noNetwork = (): never => {
    throw new Stopped('The program uses the network, but jobs have no network access.');
  };

  return {
    args_get: (list: number, at: number) => putTexts(args, list, at),
    args_sizes_get: (count: number, size: number) => sizesOf(args, count, size),
    environ_get: (list: number, at: number) => putTexts(environment, list, at),
    environ_sizes_get: (count: number, size: number) => sizesOf(environment, count, size),
    clock_res_get: (_clock: number, resolution: number) => (
      guest.putU64(resolution, millisecond),
      done
    ),
    clock_time_get: (clock: number, _precision: number, time: number) => (
      guest.putU64(time, now(clockNames[clock])),
      done
    ),
    fd_advise: () => done,
    fd_allocate: (fd: number, from: bigint, length: bigint) =>
      host({ op: 'resize', fd, size: Number(from + length), atLeast: true }),
    fd_close: (fd: number) => host({ op: 'close', fd }),
    fd_datasync: () => done,
    fd_fdstat_get(fd: number, at: number) {
      const result = host({ op: 'describe', fd });
      if (isErrnoOrBlocked(result)) return result;
      guest.bytes(at, 24).fill(0);
      guest.view.setUint8(at >>> 0, fileTypes[result.terminal ? 'characterDevice' : result.type]);
      guest.view.setUint16((at + 2) >>> 0, result.append ? appending : 0, true);
      guest.putU64(at + 8, BigInt(result.terminal ? terminalRights : allRights));
      guest.putU64(at + 16, BigInt(allRights));
      return done;
    },
    fd_fdstat_set_flags: (fd: number, flags: number) =>
      host({ op: 'append', fd, on: (flags & appending) === appending }),
    fd_fdstat_set_rights: () => done,
    fd_filestat_get: (fd: number, at: number) => putStat(guest, at, host({ op: 'describe', fd })),
    fd_filestat_set_size: (fd: number, size: bigint) =>
      host({ op: 'resize', fd, size: Number(size), atLeast: false }),
    fd_filestat_set_times: () => done,
    fd_pread: (fd: number, list: number, count: number, at: bigint, readBytes: number) =>
      read(fd, list, count, Number(at), readBytes),
    fd_prestat_get(fd: number, at: number) {
      if (fd !== rootFd) return errors.badFile;
      guest.putU32(at, 0);
      guest.putU32(at + 4, 1);
      return done;
    },
    fd_prestat_dir_name: (_fd: number, at: number) => (guest.put(at, encoder.encode('/')), done),
    fd_pwrite: (fd: number, list: number, count: number, at: bigint, written: number) =>
      write(fd, list, count, Number(at), written),
    fd_read: (fd: number, list: number, count: number, readBytes: number) =>
      read(fd, list, count, null, readBytes),
    fd_readdir(fd: number, at: number, length: number, cookie: bigint, used: number) {
      const from = Number(cookie);
      const result = host({ op: 'list', fd, from, most: Math.ceil((length >>> 0) / entryBytes) });
      if (isErrnoOrBlocked(result)) return result;
      const buffer = guest.bytes(at, length);
      let end = 0;
      for (const { name, id, type, next } of result.entries) {
        if (end >= buffer.length) break;
        const text = encoder.encode(name);
        const entry = new Uint8Array(entryBytes + text.length);
        const view = new DataView(entry.buffer);
        view.setBigUint64(0, BigInt(next), true);
        view.setBigUint64(8, BigInt(id), true);
        view.setUint32(16, text.length, true);
        view.setUint8(20, fileTypes[type === 'pipe' ? 'file' : type]);
        entry.set(text, entryBytes);
        buffer.set(entry.subarray(0, buffer.length - end), end);
        end += entry.length;
      }
      // A full buffer signals that there are more entries.
      guest.putU32(used, Math.min(end, buffer.length));
      return done;
    },
    fd_renumber: (fd: number, to: number) => host({ op: 'renumber', fd, to }),
    fd_seek: (fd: number, by: bigint, from: number, position: number) =>
      seek(fd, Number(by), (['start', 'here', 'end'] as const)[from], position),
    fd_sync: () => done,
    fd_tell: (fd: number, position: number) => seek(fd, 0, 'here', position),
    fd_write: (fd: number, list: number, count: number, written: number) =>
      write(fd, list, count, null, written),
    path_create_directory: (folder: number, at: number, length: number) =>
      host({ op: 'makeFolder', path: pathIn(folder, at, length) }),
    path_filestat_get: (
      folder: number,
      _follow: number,
      at: number,
      length: number,
      stat: number,
    ) => putStat(guest, stat, host({ op: 'stat', path: pathIn(folder, at, length) })),
    path_filestat_set_times: () => done,
    path_link: () => errors.notSupported,
    path_open(
      folder: number,
      _follow: number,
      at: number,
      length: number,
      how: number,
      requested: bigint,
      _inherited: bigint,
      flags: number,
      fd: number,
    ) {
      const result = host({
        op: 'open',
        path: pathIn(folder, at, length),
        ...openMode(how, requested, flags),
      });
      if (isErrnoOrBlocked(result)) return result;
      guest.putU32(fd, result.fd);
      return done;
    },
    // There are no links here, and this is the error for reading anything else as one.
    path_readlink: () => errors.invalid,
    path_remove_directory: (folder: number, at: number, length: number) =>
      host({ op: 'remove', path: pathIn(folder, at, length), folder: true }),
    path_rename: (
      folder: number,
      at: number,
      length: number,
      toFolder: number,
      toAt: number,
      toLength: number,
    ) =>
      host({
        op: 'rename',
        path: pathIn(folder, at, length),
        to: pathIn(toFolder, toAt, toLength),
      }),
    path_symlink: () => errors.notSupported,
    path_unlink_file: (folder: number, at: number, length: number) =>
      host({ op: 'remove', path: pathIn(folder, at, length), folder: false }),
    poll_oneoff: poll,
    proc_exit(code: number) {
      throw new Exit(code);
    },
    proc_raise(signal: number) {
      throw new Stopped(`The program raised signal ${signal}.`);
    },
    random_get(at: number, length: number) {
      const place = guest.bytes(at, length);
      const result = host({ op: 'random', bytes: place.length });
      if (isErrnoOrBlocked(result)) return result;
      place.set(result.data);
      return done;
    },
    sched_yield: () => host({ op: 'yield' }),
    sock_accept: noNetwork,
    sock_recv: noNetwork,
    sock_send: noNetwork,
    sock_shutdown: noNetwork,
  } satisfies Record<WasiFunction, (...rawArgs: never[]) => WasiResult>;
}
