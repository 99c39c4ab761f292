// The machine's system calls, as plain data without pointers. A layer, which observes, refuses or
// records calls, is a function from one `SyscallHandler` to another.
import type { ClockName } from '../item/clock.ts';

/** WASI's error numbers. */
export const errors = {
  access: 2,
  badFile: 8,
  busy: 10,
  exists: 20,
  illegalSequence: 25,
  invalid: 28,
  isFolder: 31,
  loop: 32,
  tooManyOpenFiles: 33,
  nameTooLong: 37,
  noEntry: 44,
  noSpace: 51,
  notFolder: 54,
  notEmpty: 55,
  notSocket: 57,
  notSupported: 58,
  notPermitted: 63,
  pipeClosed: 64,
  notSeekable: 70,
  notCapable: 76,
} as const;

/** WASI's file types. It has none for pipes, which are "unknown". */
export const fileTypes = { pipe: 0, characterDevice: 2, folder: 3, file: 4, symlink: 7 } as const;
export type FileType = keyof typeof fileTypes;

/** Nanoseconds since 1970. */
export interface FileTimes {
  readonly accessed: bigint;
  readonly modified: bigint;
  readonly changed: bigint;
}
/** Undefined leaves a time unchanged. */
export type NewTimes = Readonly<Record<'accessed' | 'modified', bigint | 'now' | undefined>>;

/** Success without a result. */
export const done = 0;

interface ByDescriptor {
  readonly fd: number;
}
interface ByPath {
  /**
   * Absolute, without `.` and `..`. Only its last component may be a symbolic link, which is not
   * followed.
   */
  readonly path: string;
}

/** The call would block. Its thread is suspended, and repeats the call when it is woken. */
export interface Blocked {
  /** The key that is passed to `wake`. */
  readonly waitsFor: string;
  /** The deadline, in `machineTime`. */
  readonly until?: bigint;
}

/** A file or folder, as programs see it. */
export interface Stat {
  readonly id: number;
  readonly type: FileType;
  readonly size: number;
  readonly links: number;
  readonly times: FileTimes;
}

/** The arguments and the successful result of each operation. */
interface Operations {
  open: [
    ByPath & {
      readonly folder: boolean;
      readonly create: boolean;
      readonly exclusive: boolean;
      readonly truncate: boolean;
      readonly append: boolean;
      readonly write: boolean;
    },
    { readonly fd: number },
  ];
  close: [ByDescriptor, never];
  /** Moves an open file to another number. */
  renumber: [ByDescriptor & { readonly to: number }, never];
  /**
   * `at`: an offset that leaves the file position unchanged, or null to use the position. `data` is
   * valid until the next call.
   */
  read: [
    ByDescriptor & { readonly most: number; readonly at: number | null },
    { readonly data: Uint8Array },
  ];
  write: [
    ByDescriptor & { readonly data: Uint8Array; readonly at: number | null },
    { readonly written: number },
  ];
  seek: [
    ByDescriptor & { readonly by: number; readonly from: 'start' | 'here' | 'end' },
    { readonly position: number },
  ];
  /** With `atLeast`, the file may only grow. */
  resize: [ByDescriptor & { readonly size: number; readonly atLeast: boolean }, never];
  /** Sets or clears append mode. */
  append: [ByDescriptor & { readonly on: boolean }, never];
  describe: [ByDescriptor, Stat & { readonly append: boolean; readonly terminal: boolean }];
  /** At most `most` entries from number `from` on. */
  list: [
    ByDescriptor & { readonly from: number; readonly most: number },
    {
      readonly entries: readonly {
        readonly name: string;
        readonly id: number;
        readonly type: FileType;
        readonly next: number;
      }[];
    },
  ];
  stat: [ByPath, Stat];
  makeFolder: [ByPath, never];
  remove: [ByPath & { readonly folder: boolean }, never];
  rename: [ByPath & { readonly to: string }, never];
  /** One step of path resolution. `target`: of a symbolic link. */
  lookup: [ByPath, { readonly type: FileType; readonly target: string | undefined }];
  link: [ByPath & { readonly to: string }, never];
  symlink: [ByPath & { readonly target: string }, never];
  setTimes: [(ByPath | ByDescriptor) & NewTimes, never];
  /** In nanoseconds. Without a name: `machineTime`. */
  clock: [{ readonly name?: ClockName | undefined }, { readonly now: bigint }];
  /** Converts a time on one of the program's clocks to `machineTime`. */
  deadline: [{ readonly name: ClockName; readonly time: bigint }, { readonly until: bigint }];
  sleep: [{ readonly until: bigint }, never];
  random: [{ readonly bytes: number }, { readonly data: Uint8Array }];
  /** Lets other threads run. */
  yield: [object, never];
  startThread: [{ readonly argument: number }, { readonly thread: number }];
  /**
   * Blocks until the address is notified. `expected`: whether it still holds the value that the
   * program expects.
   */
  wait: [
    { readonly address: number; readonly expected: boolean; readonly until: bigint | undefined },
    { readonly end: (typeof waitEnds)[keyof typeof waitEnds] },
  ];
  notify: [{ readonly address: number; readonly most: number }, { readonly woken: number }];
}
export type Operation = keyof Operations;

export type Syscall<Op extends Operation = Operation> = {
  [One in Op]: { readonly op: One } & Operations[One][0];
}[Op];
/** A number is one of `errors`, or `done`. */
export type SyscallResult<Op extends Operation> = Operations[Op][1] | number | Blocked;
export type Handlers = { readonly [Op in Operation]: (call: Syscall<Op>) => SyscallResult<Op> };
export type SyscallHandler = <Op extends Operation>(call: Syscall<Op>) => SyscallResult<Op>;

/** The return values of WebAssembly's `memory.atomic.wait`. */
export const waitEnds = { woken: 0, changed: 1, late: 2 } as const;

/** True for an error number, `done` or `Blocked`: there is no result to read. */
export const isErrnoOrBlocked = (result: object | number): result is number | Blocked =>
  typeof result === 'number' || 'waitsFor' in result;

/** Thrown to unwind a program that exits. */
export class Exit {
  constructor(readonly code: number) {}
}

/** Thrown to abort a program. The message is for the job's author. */
export class Stopped extends Error {
  override readonly name = 'Stopped';
}
