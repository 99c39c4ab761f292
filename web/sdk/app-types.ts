// Apps in the public API: programs that several people keep alive.
import type { AppMethods } from '../api/app-methods.ts';
import type { HostOptions } from '../api/app-spec.ts';
import type { ObjectRef } from './types.ts';

export type { AppSettings, HostOptions, RestartOptions, UpgradeOptions } from '../api/app-spec.ts';

/** What a call sees beside its value. Clock and random numbers are the same on every machine that keeps the app. */
export interface CallTask {
  /** The identity of whoever calls. */
  readonly caller: string;
  /** What the owner has set as `args`. */
  readonly args: unknown;
  now(): number;
  random(): number;
  log(...parts: unknown[]): void;
  read(path: string, from?: number, end?: number): Promise<Uint8Array>;
  text(path: string): Promise<string>;
}

// oxlint-disable-next-line typescript/no-explicit-any -- the state has the form that the app gives it
export type OnCall<Call = any, Answer = unknown, State = any> = (call: Call, state: State, task: CallTask) => Answer;

/** `save` and `restore` are for state that is no plain data, such as a database in WebAssembly. They are sent as text, like `onCall`. */
export interface AppCode {
  readonly onCall: OnCall;
  readonly save?: (state: never) => unknown;
  /** After an upgrade it gets what the version before has saved. */
  readonly restore?: (saved: never, task: Omit<CallTask, 'caller'>) => unknown;
}

/** A function, an `AppCode` or the text of a module that exports `onCall`; with `programs`, a command line. */
export type AppSource = OnCall | AppCode | string | ObjectRef;

export interface Upgraded {
  readonly version: number;
  /** What the new version goes on from. Another compiled program cannot take the memory of the old one, so it gets its files. */
  readonly from: 'state' | 'files';
}

/** Copies at the same `index` of the log have the same `hash`, unless the app depends on something that differs between machines. */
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
  /** The tabs that keep it, the one that answers first. */
  readonly members: readonly string[];
  /** How many people are to keep it. */
  readonly replicas: number;
  readonly runtime: 'js' | 'wasi';
  /** 1, and one more with each upgrade. */
  readonly version: number;
  /** 1, and one more with each restart. */
  readonly history: number;
  /** The object with the module's text or the command line. */
  readonly code: string;
  readonly codeHash: string;
  readonly args: unknown;
  readonly callMs: number;
  readonly memoryMiB: number | undefined;
  /** In ms since 1970. */
  readonly createdAt: number;
  readonly expiresAt: number;
  readonly access: 'anybody' | 'invited';
  /** The names given to `grant` and `allow`. */
  readonly callers: readonly string[];
  /** Whether this tab keeps it. */
  readonly here: boolean;
  /** Why it cannot answer now, or cannot be saved; '' if all is well. */
  readonly problem: string;
  /** What its owner should know although it answers, such as data outside `state`; '' if nothing. */
  readonly warning: string;
}

export interface App extends AppMethods {
  readonly id: string;
  /** Undefined while this tab has not heard of it. */
  readonly info: AppInfo | undefined;
  /** Makes the calls without waiting for each answer, and yields the answers in order. Throws at the first call that fails. */
  stream(calls: Iterable<unknown> | AsyncIterable<unknown>): AsyncIterable<unknown>;
}

export interface Apps {
  /** Keeps a program alive in the tabs of several people who donate. Resolves when somebody keeps it. */
  host(code: AppSource, options?: HostOptions): Promise<App>;
  app(id: string, options?: { readonly credential?: string | undefined }): App;
  /** The apps known so far: this group's, your own, and those that this page has opened. */
  apps(): AppInfo[];
  /** Like `apps`, after searching the whole network for your own. */
  findApps(): Promise<AppInfo[]>;
  /** Calls the listener at once and after each change, until the returned function is called. */
  onApps(listener: (apps: AppInfo[]) => void): () => void;
}
