// The public types of a job's handle.
import type { JobMethods } from './job-methods.ts';
import type { IdentityId, JobId } from '../../lib/ids.ts';
import type { AutoClosing } from './disposable.ts';
import type { ItemFailure, Result } from './result-types.ts';
import type { JobActivity } from '../../protocol/jobs/activity.ts';

export type JobState =
  | 'uploading'
  | 'queued'
  | 'running'
  | 'paused'
  | 'done'
  | 'failed'
  | 'cancelled';

export interface Progress {
  /** An open job counts the items that it has so far. */
  readonly items: number;
  readonly committed: number;
  /**
   * Items in parts that some member has claimed, or in shards that a group has not delivered yet.
   */
  readonly running: number;
  readonly failed: number;
  /** Items that the submitter has taken back: neither committed nor failed. Absent if 0. */
  readonly withdrawn?: number;
  /** What the submitter says it has computed itself, withdrawn or never sent. Absent if 0. */
  readonly computedLocally?: number;
  /** Results that its script has from earlier runs, besides `items`. Absent if 0. */
  readonly reused?: number;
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
  /** What each of `notes` is about. */
  readonly noteKinds: readonly 'input'[];
  /** Who submitted the job. Only this identity may pause, resume or cancel it. */
  readonly submitter: IdentityId;
  readonly hasReduce: boolean;
  /** By the submitter's clock, in ms since 1970. */
  readonly createdAt: number;
  /**
   * In ms since 1970. If its submitter chose the date, the job is deleted a day later. Otherwise it
   * then stays until a full store needs the room.
   */
  readonly expiresAt: number;
}

/** The result of an item that has not failed. */
export type Success<Value = unknown> = Extract<Result<Value>, { readonly value: unknown }>;

/** `await using` cancels the job at the end of the block, unless it has ended. */
export interface Job<Value = unknown>
  extends JobSnapshot, AsyncIterable<Result<Value>>, JobMethods<Value>, AutoClosing {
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
   * Yields every item's result, or throws: an ItemError at a failed item, and a LullError with code
   * 'job-ended' if the job is cancelled or fails.
   */
  each(options?: EachOptions): AsyncIterable<Success<Value>>;
  /**
   * Results in input order, from the first one on, including those of failed items, whose `value`
   * throws. Like every other way of reading, the loop throws with code 'job-ended' if results are
   * missing at the job's end, after it has yielded those that exist.
   */
  [Symbol.asyncIterator](): AsyncIterator<Result<Value>>;
  /**
   * All results in input order, once the job has ended. An open job only ends after it is closed.
   */
  results(options?: PartialOption): Promise<Result<Value>[]>;
  /**
   * All values in input order. If items have failed, rejects with an AggregateError that lists
   * them.
   */
  values(): Promise<Value[]>;
  asCompleted(options?: PartialOption): AsyncIterable<Result<Value>>;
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

export interface EachOptions {
  /** Default: 'input'. */
  readonly order?: 'input' | 'completed';
  /** Receives the ItemError of each failed item, and the loop goes on. */
  readonly onError?: (
    error: Error & {
      readonly index: number;
      readonly cause: ItemFailure;
      readonly code?: unknown;
      readonly thrown: Error;
    },
  ) => unknown;
}

export interface PartialOption {
  /** True accepts that results are missing at the job's end, as after `cancel`. */
  readonly partial?: boolean;
}

export interface StreamOptions extends PartialOption {
  /** Default: 'input'. */
  readonly order?: 'input' | 'completed';
  /** Leaves Python values encoded, as `encodedResults` does. */
  readonly encoded?: boolean;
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
