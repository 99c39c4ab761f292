// Apps in the public API: programs that several people keep alive.
import type { ObjectRef, SharedData } from './types.ts';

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

/** What the owner can change while the app runs. */
export interface AppSettings {
  readonly name?: string;
  /** How many people are to keep it, 1 to 7. Default: 3. */
  readonly replicas?: number;
  /** How long one call may take. Default: 10 000. */
  readonly callMs?: number;
  readonly memoryMiB?: number;
  /** What a JavaScript app gets as `task.args`. Everybody in the group can read it. */
  readonly args?: unknown;
  /** 'invited': only the owner, and those named with `grant` and `allow`. Default: 'anybody'. */
  readonly access?: 'anybody' | 'invited';
}

/** What is left out stays as it is. */
export interface UpgradeOptions extends Pick<AppSettings, 'args'> {
  /** The programs of a command line, compiled for WASI, by name. */
  readonly programs?: Readonly<Record<string, SharedData>>;
  /** Files that the app may read. */
  readonly shared?: Readonly<Record<string, SharedData>>;
  /** Hears what takes long, such as preparing a program. */
  readonly onStatus?: (sentence: string) => void;
}

export interface HostOptions extends AppSettings, UpgradeOptions {
  /** Default: in 14 days. */
  readonly expiresAt?: Date;
}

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
}

export interface App {
  readonly id: string;
  /** Undefined while this tab has not heard of it. */
  readonly info: AppInfo | undefined;
  /** Searches the network for it, without calling it. Rejects with 'not-found'. */
  find(): Promise<AppInfo>;
  /** Each call is done once, in the order in which this page makes them. Rejects with what the app throws, or with why nobody answers. */
  call(value: unknown): Promise<unknown>;
  /** Makes the calls without waiting for each answer, and yields the answers in order. Throws at the first call that fails. */
  stream(calls: Iterable<unknown> | AsyncIterable<unknown>): AsyncIterable<unknown>;
  /** By its owner: replaces the code between two calls. Rejects if the new version does not start; the old one then goes on. */
  upgrade(code: AppSource, options?: UpgradeOptions): Promise<Upgraded>;
  /** By its owner. The state stays. */
  configure(settings: AppSettings): Promise<void>;
  /** By its owner: a new credential, which replaces any of that name. It is stored nowhere. */
  grant(name: string): Promise<string>;
  /** By its owner: lets this identity call without a credential. */
  allow(name: string, identity: string): Promise<void>;
  /** By its owner: takes back what `grant` or `allow` gave. */
  revoke(name: string): Promise<void>;
  /** By its owner: another tab takes over, after the app was copied there while it ran. */
  move(to?: string): Promise<{ readonly to: string }>;
  /** By its owner: the copies that run, the primary first. */
  copies(): Promise<AppCopy[]>;
  /** By its owner: it is forgotten everywhere. */
  end(): Promise<void>;
  /** By its owner, when most of those who kept it are gone for good: goes on from the last state that was saved. What came after is lost. */
  restart(): Promise<void>;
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
