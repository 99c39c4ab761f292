// The public API, `globalThis.lull`, with the options and results of its methods.
import type { Inputs, ObjectRef } from './data.ts';
import type { AutoClosing } from './disposable.ts';
import type { FixedInputs, InputsOf, ItemOf, UntypedInputs } from './input-types.ts';
import type { JobSpec } from './job-spec.ts';
import type { Apps } from './app-types.ts';
import type { FileAccess } from '../../data/values/wasi/file-access.ts';
import type { IdentityId, PeerId } from '../../lib/ids.ts';
import type { Limits } from '../../protocol/contracts/resources.ts';
import type { Usage, UsageOptions } from './usage-types.ts';
import type { Job } from './job-types.ts';
import type { Task } from './task-types.ts';
import type { GroupInfo, Metrics, PeerInfo } from './network-types.ts';
import type { Services } from './service-types.ts';

/** Options of a command line. */
export type RunOptions = Partial<Omit<JobSpec, 'code' | 'runtime' | 'packages' | 'inputs'>> & {
  readonly inputs: InputsOf<unknown>;
};

/**
 * The value of one item of a command line. A non-zero exit code fails the item, with the end of the
 * program's output as the message.
 */
export interface CommandResult {
  /** Standard output, as bytes if it is not valid UTF-8. */
  readonly stdout: string | Uint8Array;
  /** The files that were written or changed, by their paths from `out` or the working folder. */
  readonly files: Readonly<Record<string, File>>;
  readonly exitCode: 0;
  /** The files that the programs missed, listed or removed, if any. Node checks them itself. */
  readonly fileAccess?: FileAccess;
}

/** Options of `map`. The type of `args` is that of `task.args`. */
export type MapOptions<Args = unknown> = Partial<Omit<JobSpec, 'code' | 'inputs' | 'args'>> & {
  readonly args?: Args;
};

/** Options of the job behind a wrapped function. */
export type WrapOptions<Args = unknown> = Omit<MapOptions<Args>, 'open' | 'reduce'> & {
  /**
   * Whether a call rejects with the error that the function threw, as a local call would, instead of
   * an ItemError. Default: false.
   */
  readonly rethrow?: boolean;
};

/** In Node, further options of a job whose code is a module's URL. */
export interface ModuleOptions {
  /** The exported function to call. Default: the default export. */
  readonly export?: string | undefined;
}

/** The type of `task.args` in a function with these parameters. */
export type ArgsOf<Params extends readonly unknown[]> =
  Required<Params> extends readonly [...unknown[], Task<infer Args>] ? Args : unknown;

/** What callers pass: the arguments of the function, without the `task` at the end. */
export type Called<Args extends readonly unknown[]> = Args extends readonly [
  ...infer Leading,
  infer Last,
]
  ? unknown extends Last
    ? Args
    : Task extends Last
      ? Leading
      : Last extends Task
        ? Leading
        : Args
  : Args;

/** Options of single calls of a wrapped function. */
export interface CallOptions {
  /** Rejects the calls with code 'aborted', and takes them back from donors. Others go on. */
  readonly signal?: AbortSignal | undefined;
}

/** A function whose calls run in other people's tabs. `await using` closes it. */
export interface Wrapped<Args extends readonly unknown[], Value> extends AutoClosing {
  /**
   * Rejects with an ItemError if the function threw, and with code 'job-ended' if the job was
   * cancelled or failed.
   */
  (...args: Args): Promise<Value>;
  /** Returns the same function, whose calls have these options: `square.with({ signal })(3)`. */
  with(options: CallOptions): (...args: Args) => Promise<Value>;
  /** Stops accepting calls. Pending calls still get their results. */
  close(): Promise<void>;
}

/**
 * What your data occupies in the stores within reach. All `bytes` include the copies. Data that
 * several jobs or files share is stored once, and divided equally among them.
 */
export interface StorageUse {
  readonly bytes: number;
  /** The bytes of each of `jobs()`, by its id. */
  readonly jobs: Readonly<Record<string, number>>;
  readonly files: readonly {
    readonly ref: ObjectRef;
    /** In ms since 1970. */
    readonly expiresAt: number;
    readonly bytes: number;
  }[];
}

export interface PutOptions {
  readonly name?: string;
  readonly type?: string;
  /** When the file is deleted. By default it stays for 14 days, and then while there is room. */
  readonly expiresAt?: Date;
  readonly signal?: AbortSignal;
  readonly onProgress?: (doneBytes: number, allBytes: number) => void;
}
export interface GetOptions {
  readonly signal?: AbortSignal;
  readonly onProgress?: (doneBytes: number, allBytes: number) => void;
}

export interface Lull extends Apps, Services {
  /** Resolves once this tab has joined a group, or found that it is alone. */
  readonly ready: Promise<void>;
  readonly self: {
    readonly peer: PeerId;
    readonly identity: IdentityId;
    readonly name: string;
    readonly group: string;
    readonly uri: string;
  };
  /**
   * Starts or stops donating. With `on` false, `finish` lets the running parts end first; user
   * input on the machine still stops them immediately.
   */
  donate(
    on: boolean,
    limits?: Partial<Limits>,
    options?: { readonly finish?: boolean },
  ): Promise<void>;
  /** Runs `fn` for each number of a range, or each line, chunk, file or row. */
  map<const Given extends FixedInputs, Value, Args = unknown>(
    fn: (item: ItemOf<Given>, task: Task<Args>) => Value,
    inputs: Given,
    options?: MapOptions<Args>,
  ): Job<Awaited<Value>>;
  /** Runs `fn` for each input of a kind that is not known until run time. */
  map<Item, Value, Args, Given extends Inputs>(
    fn: (item: Item, task: Task<Args>) => Value,
    inputs: UntypedInputs<Given>,
    options?: MapOptions<Args>,
  ): Job<Awaited<Value>>;
  /**
   * Runs `fn` for each input. `fn` is sent as text, so it cannot use variables from its enclosing
   * scope. It may also be the source of a module, or a stored object that holds one. Copies the
   * inputs and options, and returns immediately, with the job in state 'uploading'.
   */
  map<Item, Value = unknown, Args = unknown>(
    fn: ((item: Item, task: Task<Args>) => Value) | string | ObjectRef,
    inputs: InputsOf<Item>,
    options?: MapOptions<Args>,
  ): Job<Awaited<Value>>;
  /**
   * Runs a command line once for each input, such as `fasttree -nt {}`: `{}` is the item, `{name}`
   * a column of a row; without either, the program reads the item from its standard input. `a | b`,
   * `< file`, `> file` and `>> file` work as in a shell. Each value is a `CommandResult`. Returns
   * immediately, as `map` does.
   */
  run(command: string, options: RunOptions): Job<CommandResult>;
  /**
   * Makes a function whose calls run elsewhere. Each call is an item of an open job. `fn` gets the
   * arguments of the call, followed by its `task`.
   */
  wrap<Args extends readonly unknown[], Value>(
    fn: (...args: Args) => Value,
    options?: WrapOptions<ArgsOf<Args>>,
  ): Wrapped<Called<Args>, Awaited<Value>>;
  /** Resolves when this tab may be closed, and so once a generator has been read to its end. */
  submit(
    spec: Omit<JobSpec, 'name' | 'inputs'> & {
      readonly name?: string;
      readonly inputs: InputsOf<unknown>;
    },
  ): Promise<Job>;
  /** Your jobs that this tab knows of so far. */
  jobs(): Job[];
  /** Like `jobs`, after searching the whole network for them. */
  findJobs(): Promise<Job[]>;
  job(id: string): Job | undefined;
  /** Finds a job by its id, searching the network if this tab does not know it. */
  find(id: string): Promise<Job>;
  /** `copies`: how many other stores had the data when the call returned. */
  put(
    data: Uint8Array | Blob | string,
    options?: PutOptions,
  ): Promise<ObjectRef & { readonly copies?: number }>;
  get(ref: ObjectRef | string, options?: GetOptions): Promise<Blob>;
  /** Deletes a file from `put`. Rejects with code 'conflict' while a job or app uses it. */
  deleteFile(ref: ObjectRef | string): Promise<void>;
  storage(): Promise<StorageUse>;
  peers(): PeerInfo[];
  /** This page's own group first, then its neighbours. */
  groups(): GroupInfo[];
  /**
   * What jobs and apps have used. A page of another site gets only what its own identity has used.
   */
  usage(options?: UsageOptions): Promise<Usage>;
  metrics(): Metrics;
}
