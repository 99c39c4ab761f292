// What the methods of an app take and return.
import type { Layer } from '../../protocol/jobs/syscall-layer-types.ts';
import type { ObjectRef } from './data.ts';

/** The context of a call. The clock and random numbers are the same on every replica. */
export interface CallTask<Args = unknown> {
  /** The caller's identity. */
  readonly caller: string;
  /** What the owner has set as `args`. */
  readonly args: Args;
  now(): number;
  random(): number;
  log(...parts: unknown[]): void;
  read(path: string, from?: number, end?: number): Promise<Uint8Array>;
  text(path: string): Promise<string>;
}

// oxlint-disable-next-line typescript/no-explicit-any -- the state has the form that the app gives it
export type OnCall<Call = any, Answer = unknown, State = any, Args = unknown> = (
  call: Call,
  state: State,
  task: CallTask<Args>,
) => Answer;

// oxlint-disable-next-line typescript/no-explicit-any -- callers and the app choose these types
type Handler<Answer, Args> = OnCall<any, Answer, any, Args>;

/**
 * `save` and `restore` handle state that is not plain data, such as a database in WebAssembly. They
 * are sent as text, like `onCall`.
 */
export interface AppCode<Answer = unknown, Args = unknown> {
  readonly onCall: Handler<Answer, Args>;
  readonly save?: (state: never) => unknown;
  /** After an upgrade, receives what the previous version saved. */
  readonly restore?: (saved: never, task: Omit<CallTask<Args>, 'caller'>) => unknown;
}

/**
 * A function, an `AppCode` or the text of a module that exports `onCall`; with `programs`, a
 * command line.
 */
export type AppSource<Answer = unknown, Args = unknown> =
  | Handler<Answer, Args>
  | AppCode<Answer, Args>
  | string
  | ObjectRef;

export interface Upgraded {
  readonly version: number;
  /**
   * What the new version starts from. A compiled program cannot use the memory of the old one, so
   * it gets only the files.
   */
  readonly from: 'state' | 'files';
}

/**
 * Copies at the same `index` of the log have the same `hash`, unless the app depends on something
 * that differs between machines.
 */
export interface AppCopy {
  readonly peer: string;
  readonly index: number;
  readonly hash: string;
}

export interface AppInfo {
  readonly id: string;
  readonly name: string;
  readonly owner: string;
  /** Whether the owner has ended it. */
  readonly ended: boolean;
  readonly asleep: boolean;
  /** The tabs that keep a replica, the primary first. */
  readonly members: readonly string[];
  /** The requested number of replicas. */
  readonly replicas: number;
  readonly runtime: 'js' | 'wasi';
  /** Starts at 1 and increases with each upgrade. */
  readonly version: number;
  /** Starts at 1 and increases with each restart. */
  readonly history: number;
  /** The object with the module's text or the command line. */
  readonly code: string;
  readonly codeHash: string;
  readonly args: unknown;
  readonly callMs: number;
  readonly memoryMiB: number | undefined;
  /** Absent if it never had any. */
  readonly layers?: readonly Layer[];
  /** In ms since 1970. */
  readonly createdAt: number;
  /** When it is deleted; null if its owner has set no date. */
  readonly expiresAt: number | null;
  readonly access: 'anybody' | 'invited';
  /** The names given to `grant` and `allow`. */
  readonly callers: readonly string[];
  /** Whether this tab keeps a replica. */
  readonly here: boolean;
  /** Why the app cannot respond or cannot be saved; '' if there is no problem. */
  readonly problem: string;
  /** A warning for the owner, such as data held outside `state`; '' if there is none. */
  readonly warning: string;
}
