// The methods of a job that every front end forwards. /sdk.js includes this table, so it holds only
// plain data.
import type { LocalSettings } from '../../protocol/jobs/local-settings-types.ts';
import type { LayerSpec } from './layer-spec.ts';
import type { TableCell } from '../../data/values/table-cell.ts';
import type { JobTiming } from '../../data/timing/time-uses.ts';
import type { Overview } from './overview-types.ts';
import type { Result } from './result-types.ts';
import type { JobStatus } from './status-types.ts';
import type { Finding } from './usage-types.ts';
import type { Inputs } from './data.ts';
import type { MethodDescriptor } from './method.ts';
import type { Runtime } from './runtimes.ts';

/** The time zone, the locale and the seeds with which a job's reduce step runs. */
export interface ReduceSemantics extends Partial<LocalSettings> {
  readonly seed: string;
  readonly seeded?: true;
  readonly secretSeed?: string;
}

export interface Withdrawal {
  /** They add to those of earlier calls, and may repeat them. */
  readonly ranges: readonly (readonly [first: number, end: number])[];
  /** How many items you have computed yourself so far, also of those that you never sent. */
  readonly computedLocally?: number;
  /** How many further results you have taken from earlier runs so far. */
  readonly reused?: number;
  /** The id of the last of those runs' jobs. */
  readonly resumedFrom?: string;
}

export interface JobMethods<Value = unknown> {
  pause(): Promise<void>;
  resume(): Promise<void>;
  /**
   * Ties the job to this program. Whenever the program has been gone or asleep for about a minute,
   * the job is paused, until the program returns or another calls `resume`.
   */
  attach(): Promise<void>;
  /** Ends the job for good. Its finished results stay, but a full store may remove them. */
  cancel(): Promise<void>;
  /** Removes the job and its data from all stores. An unfinished job is cancelled first. */
  delete(): Promise<void>;
  /**
   * Keeps the job, its results and its files until then: by default for two weeks from now, and at
   * most for 90 days. Never shortens its life. A string is an ISO 8601 date.
   */
  extend(until?: Date | number | string): Promise<void>;
  /**
   * Confirms that you have all results of your finished job, so that it may be removed when room
   * is needed. Only needed after `stream` or `peek`. No effect without `autoRelease`, or in another
   * program than the one that submitted the job.
   */
  acknowledge(): Promise<void>;
  /**
   * For a job's only caller, such as a pool: frees the input and results of these items, which
   * this handle's `asCompleted` then skips. After the first call, which may list nothing, the job
   * may be removed once all of its items are released, and this handle has not read it for half an
   * hour. Frees nothing without `autoRelease`.
   */
  release(ranges: readonly (readonly [first: number, end: number])[]): Promise<void>;
  /**
   * Takes items of a job that was submitted open back for good, even if they have finished. They
   * have no result and no error, and streams skip them. Their input stays until it is released.
   */
  withdraw(withdrawal: Withdrawal): Promise<void>;
  setPriority(priority: number): Promise<void>;
  /**
   * Replaces the job's layers. A running item without checkpoints starts again. Only for a job
   * submitted with `layers`.
   */
  setLayers(layers: readonly LayerSpec[]): Promise<void>;
  /**
   * Moves a running item to the fastest free donor. Resolves when the move starts; false if the
   * item is not running or saves no state.
   */
  move(index: number): Promise<boolean>;
  /**
   * Appends input to an open job. Resolves with the index of the first new item once the input is
   * acknowledged. The indices are final, unless another tab of the same identity appended
   * concurrently; then this input may move behind that tab's. Rejects with code 'job-ended' and
   * "The job is closed." if the job is closed.
   */
  append(inputs: Inputs | readonly unknown[]): Promise<number>;
  /** Closes an open job to further input. */
  close(): Promise<void>;
  /** Runs all failed items again, or the items listed, even if they have a result. */
  retry(indices?: readonly number[]): Promise<void>;
  /** The results available so far in [from, from + max), in input order. */
  peek(from: number, max: number): Promise<Result<Value>[]>;
  /**
   * The input values of items [from, from + max), in order; `undefined` for an input that cannot be
   * fetched now.
   */
  inputs(from: number, max: number): Promise<unknown[]>;
  /**
   * For clients in Python: like `inputs`, with Python values left encoded as
   * `{ 'lull:python': bytes }`.
   */
  encodedInputs(from: number, max: number): Promise<unknown[]>;
  /**
   * The same items as table cells, in column order and with their text as written; null for an item
   * that is not a table row.
   */
  cells(from: number, max: number): Promise<(readonly TableCell[] | null)[]>;
  /**
   * The state of each range of items, in at most 10 000 spans. If there are more, adjacent spans in
   * the same state are merged.
   */
  overview(): Promise<Overview>;
  /**
   * Which members work on the job, and why the others do not. Queries every member of the group,
   * and takes up to two seconds if one does not respond.
   */
  status(): Promise<JobStatus>;
  /** Where the donors' time went. For a running job, it may be five seconds old. */
  timing(): Promise<JobTiming>;
  /** Items whose time, system calls, memory or output stand out, the largest deviation first. */
  findings(): Promise<Finding[]>;
  /** The job's source code as submitted. `reduce` is null if the job has no reduce step. */
  source(): Promise<{
    readonly runtime: Runtime;
    readonly code: string;
    readonly reduce: string | null;
    /** The file names of its Python wheels, if it has any. */ readonly packages?: readonly string[];
    /** Only if it has a reduce step. */ readonly reduceSemantics?: ReduceSemantics;
    /** Of a rerun: the ids of the job before it, and of the first in the series. */
    readonly rerun?: { readonly of: string; readonly origin: string };
  }>;
}

export type JobMethod = keyof JobMethods;

const integer = { type: 'integer' };
const object = { type: 'object' };
const ranges = { type: 'array', items: { type: 'array', items: integer } };

export const jobMethods: Readonly<Record<JobMethod, MethodDescriptor>> = {
  pause: { http: { summary: 'Pauses the job' } },
  resume: { http: { summary: 'Resumes the job' } },
  attach: {},
  cancel: { http: { summary: 'Cancels the job, and keeps its finished results' } },
  delete: {},
  extend: {
    arity: 1,
    http: {
      summary: 'Keeps the job until this date, or for two weeks from now',
      body: { type: ['string', 'number'] },
      bodyIsOptional: true,
    },
  },
  acknowledge: {},
  release: {
    arity: 1,
    http: {
      summary: 'Frees the items in these ranges [first, end), whose results you have',
      body: ranges,
    },
  },
  withdraw: {
    arity: 1,
    http: {
      summary: 'Takes back the items in `ranges`, and counts those `computedLocally` or `reused`',
      body: {
        ...object,
        properties: {
          ranges,
          computedLocally: integer,
          reused: integer,
          resumedFrom: { type: 'string' },
        },
        required: ['ranges'],
      },
    },
  },
  setPriority: {
    arity: 1,
    http: {
      path: 'priority',
      summary: 'Sets the priority among your jobs, from -100 to 100',
      body: integer,
    },
  },
  setLayers: {
    arity: 1,
    http: {
      path: 'layers',
      summary: 'Replaces the layers',
      body: { type: 'array', items: object },
    },
  },
  move: {
    arity: 1,
    http: {
      summary: 'Moves a running item to the fastest free donor',
      body: integer,
      returns: { type: 'boolean' },
    },
  },
  append: { arity: 1 },
  close: { http: { summary: 'Closes an open job to further input' } },
  retry: {
    arity: 1,
    http: {
      summary: 'Runs the listed items again, or all that failed',
      body: { type: 'array', items: integer },
      bodyIsOptional: true,
    },
  },
  peek: { arity: 2, paged: true },
  inputs: { arity: 2, paged: true },
  encodedInputs: { arity: 2, paged: true },
  cells: { arity: 2, paged: true },
  overview: {
    http: {
      verb: 'get',
      summary: 'The state of each item range, and the contributors',
      returns: object,
    },
  },
  status: {
    costly: true,
    http: {
      verb: 'get',
      summary: 'Who works on the job, and why others do not',
      returns: 'JobStatus',
    },
  },
  timing: {
    costly: true,
    http: { verb: 'get', summary: "Where the donors' time went", returns: object },
  },
  findings: {
    costly: true,
    http: { verb: 'get', summary: 'Anomalous items', returns: { type: 'array', items: object } },
  },
  source: { http: { verb: 'get', summary: 'The source code', returns: object } },
};
