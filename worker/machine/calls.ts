// What a program asks of its machine, as plain data without pointers. Whatever stands between a program and the kernel (to watch, refuse or record what it does)
// is a function from one `Host` to another.

/** Errors as WASI numbers them. */
export const errors = {
  access: 2,
  badFile: 8,
  exists: 20,
  invalid: 28,
  isFolder: 31,
  noEntry: 44,
  notFolder: 54,
  notEmpty: 55,
  notSupported: 58,
  pipeClosed: 64,
  notSeekable: 70,
} as const;

/** A call that worked and has nothing to tell. */
export const done = 0;

interface Asked {
  readonly fd: number;
}
interface Named {
  /** From the root, without `.` and `..`. */
  readonly path: string;
}

/** The call cannot go on now. Its thread rests, and makes the same call again when something happens to what it waits for. */
export interface Blocked {
  /** `wake` names it. */
  readonly waitsFor: string;
  /** It waits no longer than this. Nanoseconds since 1970. */
  readonly until?: bigint;
}

/** A file or folder, as programs see it. */
export interface Stat {
  readonly id: number;
  readonly folder: boolean;
  readonly pipe: boolean;
  readonly size: number;
}

/** Each with what it takes, and what it gives when it works. */
interface Operations {
  open: [
    Named & {
      readonly folder: boolean;
      readonly create: boolean;
      readonly exclusive: boolean;
      readonly truncate: boolean;
      readonly append: boolean;
      readonly write: boolean;
    },
    { readonly fd: number },
  ];
  close: [Asked, never];
  /** Moves an open file to another number. */
  renumber: [Asked & { readonly to: number }, never];
  /** `at`: where, and the file's own position stays; null: from that position on. `data` is good until the next call. */
  read: [Asked & { readonly most: number; readonly at: number | null }, { readonly data: Uint8Array }];
  write: [Asked & { readonly data: Uint8Array; readonly at: number | null }, { readonly written: number }];
  seek: [Asked & { readonly by: number; readonly from: 'start' | 'here' | 'end' }, { readonly position: number }];
  /** `atLeast`: it may only grow. */
  resize: [Asked & { readonly size: number; readonly atLeast: boolean }, never];
  /** Whether everything is written to the end from now on. */
  append: [Asked & { readonly on: boolean }, never];
  describe: [Asked, Stat & { readonly append: boolean; readonly terminal: boolean }];
  /** At most `most` entries from number `from` on. */
  list: [
    Asked & { readonly from: number; readonly most: number },
    { readonly entries: readonly { readonly name: string; readonly id: number; readonly folder: boolean }[] },
  ];
  stat: [Named, Stat];
  makeFolder: [Named, never];
  remove: [Named & { readonly folder: boolean }, never];
  rename: [Named & { readonly to: string }, never];
  /** Nanoseconds since 1970. */
  clock: [object, { readonly now: bigint }];
  sleep: [{ readonly until: bigint }, never];
  random: [{ readonly bytes: number }, { readonly data: Uint8Array }];
  /** The others have their turn. */
  yield: [object, never];
  startThread: [{ readonly argument: number }, { readonly thread: number }];
  /** Until somebody notifies this address. `expected`: whether it holds what the program has last seen there. */
  wait: [
    { readonly address: number; readonly expected: boolean; readonly until: bigint | undefined },
    { readonly end: (typeof waitEnds)[keyof typeof waitEnds] },
  ];
  notify: [{ readonly address: number; readonly most: number }, { readonly woken: number }];
}
export type Operation = keyof Operations;

export type Call<Op extends Operation = Operation> = { [One in Op]: { readonly op: One } & Operations[One][0] }[Op];
/** A number is one of `errors`, or `done`. */
export type Answer<Op extends Operation> = Operations[Op][1] | number | Blocked;
export type Host = <Op extends Operation>(call: Call<Op>) => Answer<Op>;

/** How waiting for an address ends, as WebAssembly numbers it. */
export const waitEnds = { woken: 0, changed: 1, late: 2 } as const;

/** Whether the call gave nothing that could be read. */
export const isOver = (answer: object | number): answer is number | Blocked => typeof answer === 'number' || 'waitsFor' in answer;

/** Thrown through the program when it ends itself. */
export class Exit {
  constructor(readonly code: number) {}
}

/** Thrown through the program where it may not go on. The message is for whoever wrote the job. */
export class Stopped extends Error {
  override readonly name = 'Stopped';
}
