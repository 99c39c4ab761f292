// The types of the public API, `globalThis.lull`.
import type { Inputs, ObjectRef } from './data.ts';
import type { JobMethods } from './job-methods.ts';
import type { JobSpec } from './job-spec.ts';
import type { Apps } from './app-types.ts';
import type { IdentityId, JobId, PeerId } from '../../kernel/lib/ids.ts';
import type { MemberState } from '../../kernel/protocol/contracts/groups.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import type { Limits, ResourceState } from '../../kernel/protocol/contracts/resources.ts';
import type { Running } from '../../kernel/protocol/contracts/executor.ts';
import type { Result } from './result-types.ts';
import type { Constraint } from './status-types.ts';
import type { Usage, UsageOptions } from './usage-types.ts';
import type { JobActivity } from '../../kernel/lib/jobs/activity.ts';

export type { Inputs, ObjectRef, SharedData } from './data.ts';
export type { JobActivity } from '../../kernel/lib/jobs/activity.ts';
export type { JobSpec } from './job-spec.ts';
export type { Limits } from '../../kernel/protocol/contracts/resources.ts';
export type { Contributor, Overview, Span } from './overview-types.ts';
export type { ItemFailure, Result } from './result-types.ts';
export type * from './status-types.ts';
export type { TableOptions } from '../../data/text/table/options.ts';

export type JobState =
  | 'uploading'
  | 'queued'
  | 'running'
  | 'paused'
  | 'done'
  | 'failed'
  | 'cancelled';

export interface Progress {
  /** For an open job, the items it has so far. */
  readonly items: number;
  readonly committed: number;
  /**
   * Items in parts that some member has claimed, or in shards that a group has not delivered yet.
   */
  readonly running: number;
  readonly failed: number;
  readonly ratePerSecond: number;
  /** null while it is not known. */
  readonly etaSeconds: number | null;
}

/** A job at one moment, as plain data. Every client sees the same. */
export interface JobSnapshot {
  readonly id: JobId | string;
  readonly name: string;
  readonly state: JobState;
  readonly activity: JobActivity;
  /** The activity as a message; '' if the state says it all. */
  readonly reason: string;
  /**
   * Whether the job accepts more input. An open job ends only when it is closed and all its items
   * are done.
   */
  readonly open: boolean;
  readonly progress: Progress;
  /** True once `ready` has resolved and another member also stores the job. */
  readonly closable: boolean;
  /**
   * Notes on what was omitted from the input table or read as text. Set once `ready` resolves, on
   * the page that submitted the job.
   */
  readonly notes: readonly string[];
  /** Who submitted the job. Only this identity may pause, resume or cancel it. */
  readonly submitter: IdentityId;
  readonly hasReduce: boolean;
  /** By the submitter's clock, in ms since 1970. */
  readonly createdAt: number;
}

export interface Job<Value = unknown>
  extends JobSnapshot, AsyncIterable<Result<Value>>, JobMethods<Value> {
  /** Resolves when this tab may be closed. Rejects if the job could not be submitted. */
  readonly ready: Promise<void>;
  /** From 0 to 1 while the job runs during its upload. Only the site's own pages have it. */
  readonly uploadedShare?: number | undefined;
  /**
   * Resolves with the final state, or the last known one if the connection ends first. Never
   * rejects. After `retry`, this is a new promise.
   */
  readonly done: Promise<JobState>;
  /**
   * Results in input order, from the first one on. If the job failed without any result, for
   * example because its code cannot be loaded, the loop throws with code 'job-ended' and the
   * reason. So does `asCompleted`.
   */
  [Symbol.asyncIterator](): AsyncIterator<Result<Value>>;
  /**
   * All results in input order, once the job has ended. An open job only ends after it is closed.
   */
  results(): Promise<Result<Value>[]>;
  /**
   * All values in input order. If items have failed, rejects with an AggregateError that lists
   * them.
   */
  values(): Promise<Value[]>;
  asCompleted(): AsyncIterable<Result<Value>>;
  /** Like a loop over the job, but leaves it to you to `acknowledge` the results. */
  stream(options?: StreamOptions): AsyncIterable<Result<Value>>;
  /**
   * For clients in Python: results with Python values left encoded as `{ 'lull:python': bytes }`.
   * Default order: 'input'.
   */
  encodedResults(order?: 'input' | 'completed'): AsyncIterable<Result>;
  /**
   * Folds the values in input order as they come, so that they need not all be in memory:
   * `step(before, value, index)`, starting with `initial`. Rejects with an ItemError at the first
   * failed item, and with code 'job-ended' if the job ended early.
   */
  reduce<A>(step: (before: A, value: Value, index: number) => A, initial: A): Promise<A>;
  /** The job's arguments: `task.args`. */
  readonly args: unknown;
  /** Runs the reduce step over all values. Rejects if the job has none. */
  reduced(options?: ReduceOptions): Promise<unknown>;
  subscribe(listener: () => void): () => void;
}

/** Options of a command line. */
export type RunOptions = Partial<Omit<JobSpec, 'code' | 'runtime' | 'packages' | 'inputs'>> & {
  readonly inputs: readonly unknown[] | Inputs;
};

/**
 * The value of one item of a command line. A non-zero exit code fails the item, with the end of the
 * program's output as the message.
 */
export interface CommandResult {
  /** Standard output, as bytes if it is not valid UTF-8. */
  readonly stdout: string | Uint8Array;
  /** The files written to the directory `out`, by relative path. */
  readonly files: Readonly<Record<string, File>>;
  readonly exitCode: 0;
}

/** Options of the job behind a wrapped function. */
export type WrapOptions = Partial<Omit<JobSpec, 'code' | 'inputs' | 'open' | 'reduce'>>;

/** What callers pass: the arguments of the function, without the `task` at the end. */
type Called<Args extends readonly unknown[]> = Args extends readonly [...infer Leading, infer Last]
  ? unknown extends Last
    ? Args
    : Task extends Last
      ? Leading
      : Args
  : Args;

/** A function whose calls run in other people's tabs. */
export interface Wrapped<Args extends readonly unknown[], Value> {
  /**
   * Rejects with an ItemError if the function threw, and with code 'job-ended' if the job was
   * cancelled or failed.
   */
  (...args: Args): Promise<Value>;
  /** Stops accepting calls. Pending calls still get their results. */
  close(): Promise<void>;
}

/**
 * The second argument of the code. `now` and `random` depend only on the job and the item, so they
 * give the same values when an item runs again.
 */
export interface Task {
  /** The item’s index, from 0. */
  readonly index: number;
  /** The job’s arguments. */
  readonly args: unknown;
  /** Aborted when the item’s time is up. */
  readonly signal: AbortSignal;
  /** The bytes of a shared file of the job, or those from `start` to before `end`. */
  read(path: string, start?: number, end?: number): Promise<Uint8Array>;
  /** A shared file of the job as text (UTF-8). */
  text(path: string): Promise<string>;
  /** Reports the item’s progress, from 0 to 1. */
  progress(fraction: number): void;
  /** Logs a line that is stored with the result and shown on the job’s page. */
  log(...parts: unknown[]): void;
  /** Milliseconds that grow by one with each call, the same in every run of the item. */
  now(): number;
  /** Uniform in [0, 1), seeded by job and item: the same numbers in every run. */
  random(): number;
  /** Saves the item’s state (any valid result value), from which the next donor resumes. */
  checkpoint(state: unknown): Promise<void>;
  /** The state from the item’s latest checkpoint; undefined on a fresh start. */
  readonly restored: unknown;
}

export interface PeerInfo extends Member {
  /** Two words derived from the identity. */
  readonly name: string;
  readonly self: boolean;
}

/** A group of tabs that work as one computer. */
export interface GroupInfo {
  readonly group: string;
  /** A display name, derived from the id. */
  readonly name: string;
  /** Whether it is this page's own group. */
  readonly self: boolean;
  /** Whether any bridge reaches the group. Always true for this page's own group. */
  readonly reachable: boolean;
  /** For a neighbouring group, as last reported by that group. */
  readonly members: readonly {
    readonly peer: PeerId;
    readonly identity: IdentityId;
    readonly name: string;
    readonly state: MemberState;
  }[];
  /** Links between this page's group and this one: which peers hold them, here and there. */
  readonly bridges: readonly { readonly here: PeerId; readonly there: PeerId }[];
  readonly spareWorkers: number;
  readonly waitingParts: number;
}

export interface Metrics {
  readonly resources: ResourceState;
  readonly running: readonly Running[];
  /** What this page has computed for jobs. */
  readonly contributed: {
    readonly parts: number;
    readonly items: number;
    readonly cpuMs: number;
    readonly itemsPerSecond: number;
  };
  /**
   * The latest handover of items that were stopped here. Closing the tab while it is 'sending'
   * loses work.
   */
  readonly handOver?: {
    readonly state: 'sending' | 'done' | 'failed';
    readonly ms: number;
    readonly bytes: number;
    readonly leftBytes: number;
  };
  /**
   * How many members of the group, this one included, cannot compute at all, by reason, the largest
   * number first. This is what jobs usually wait for. For reasons specific to one job, such as its
   * memory or a donor's choice, use `job.status()`.
   */
  readonly constraints: readonly Constraint[];
  /** The constraints as a message; '' if there are none. */
  readonly message: string;
  /** @deprecated Use `contributed`. */
  readonly given: Metrics['contributed'];
  /** @deprecated Use `message`. */
  readonly sentence: string;
}

export interface StreamOptions {
  /** Default: 'input'. */
  readonly order?: 'input' | 'completed';
  /** Leaves Python values encoded, as `encodedResults` does. */
  readonly encoded?: boolean;
}

/** What your data occupies in the stores within reach. All `bytes` include the copies. */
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

export interface ReduceOptions {
  /** False leaves it to you to `acknowledge` the job. */
  readonly acknowledge?: boolean;
  /**
   * Called with the number of results read so far, and of all results. Once all are read, the step
   * itself runs.
   */
  readonly onProgress?: (items: number, of: number) => void;
}

export interface PutOptions {
  readonly name?: string;
  readonly type?: string;
  readonly expiresAt?: Date;
  readonly signal?: AbortSignal;
  readonly onProgress?: (doneBytes: number, allBytes: number) => void;
}
export interface GetOptions {
  readonly signal?: AbortSignal;
  readonly onProgress?: (doneBytes: number, allBytes: number) => void;
}

export interface Lull extends Apps {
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
  /**
   * Runs `fn` for each input. `fn` is sent as text, so it cannot use variables from its enclosing
   * scope. It may also be the source of a module, or a stored object that holds one. Returns
   * immediately, with the job in state 'uploading'.
   */
  map<Item, Value = unknown>(
    fn: ((item: Item, task: Task) => Value) | string | ObjectRef,
    inputs: readonly Item[] | Inputs,
    options?: Partial<Omit<JobSpec, 'code' | 'inputs'>>,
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
    options?: WrapOptions,
  ): Wrapped<Called<Args>, Awaited<Value>>;
  /** Resolves when this tab may be closed. */
  submit(
    spec: Omit<JobSpec, 'name' | 'inputs'> & {
      readonly name?: string;
      readonly inputs: readonly unknown[] | Inputs;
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
