// The methods of a job that every front end forwards. /sdk.js includes this table, so it holds only plain data.
import type { LayerSpec } from './layer-spec.ts';
import type { TableCell } from '../kernel/lib/table-cell.ts';
import type { Overview, Result, Standing } from '../sdk/types.ts';
import type { Finding } from '../sdk/usage-types.ts';
import type { Inputs } from './data.ts';
import type { Method } from './method.ts';
import type { Runtime } from './runtimes.ts';

export interface JobMethods<Value = unknown> {
  pause(): Promise<void>;
  resume(): Promise<void>;
  cancel(): Promise<void>;
  setPriority(priority: number): Promise<void>;
  /** Changes what stands between the programs of a job and their machine, also for items that run. Only for a job submitted with `layers`. */
  setLayers(layers: readonly LayerSpec[]): Promise<void>;
  /** Moves a running item to the fastest free donor. Resolves as the move begins; false if the item does not run, or saves no state. */
  move(index: number): Promise<boolean>;
  /**
   * Adds more input to an open job, after what it has. Resolves with the index of the first new item once the input is acknowledged. Its
   * place and indices stay the same from then on, unless another tab of the same identity appended at the same moment; then it may come
   * after that tab's input. Rejects with code 'job-ended' and "The job is closed." if the job is closed.
   */
  append(inputs: Inputs | readonly unknown[]): Promise<number>;
  /** The job takes no more input after this. */
  close(): Promise<void>;
  /** Runs all failed items again, or the items listed, even if they have a result. */
  retry(indices?: readonly number[]): Promise<void>;
  /** The results in [from, from + max) that there are so far, in input order. */
  peek(from: number, max: number): Promise<Result<Value>[]>;
  /** The input values of items [from, from + max), in order; `undefined` for an input that cannot be fetched now. */
  inputs(from: number, max: number): Promise<unknown[]>;
  /** For clients in Python: like `inputs`, with Python values left encoded as `{ 'lull:python': bytes }`. */
  encodedInputs(from: number, max: number): Promise<unknown[]>;
  /** The same items as table cells, in column order and with their text as written; null for an item that is not a table row. */
  cells(from: number, max: number): Promise<(readonly TableCell[] | null)[]>;
  /** At most `overviewSpansMax` spans (10 000). If there are more, neighbours in the same state are joined. */
  overview(): Promise<Overview>;
  /**
   * Who works on the job, and who does not and why. This asks every member of the group, and takes up to two seconds if one does not
   * answer.
   */
  standing(): Promise<Standing>;
  /** Items whose time, system calls, memory or output stand out, the largest deviation first. */
  findings(): Promise<Finding[]>;
  /** The modules that the job runs, as they were given. `reduce` is null if there is no such step. */
  source(): Promise<{
    readonly runtime: Runtime;
    readonly code: string;
    readonly reduce: string | null;
    /** Of a job with a seed: what its reduce step draws from. */ readonly reduceSeed?: string;
  }>;
}

export type JobMethod = keyof JobMethods;

const integer = { type: 'integer' };
const object = { type: 'object' };

export const jobMethods: Readonly<Record<JobMethod, Method>> = {
  pause: { http: { summary: 'Pauses it' } },
  resume: { http: { summary: 'Resumes it' } },
  cancel: { http: { summary: 'Cancels it; its results are lost' } },
  setPriority: { arity: 1, http: { path: 'priority', summary: 'Sets its priority among your own jobs, from -100 to 100', body: integer } },
  setLayers: { arity: 1, http: { path: 'layers', summary: 'Replaces its layers', body: { type: 'array', items: object } } },
  move: { arity: 1, http: { summary: 'Moves a running item to the fastest free donor', body: integer, returns: { type: 'boolean' } } },
  append: { arity: 1 },
  close: { http: { summary: 'Closes an open job to further input' } },
  retry: {
    arity: 1,
    http: { summary: 'Runs the listed items again, or all that failed', body: { type: 'array', items: integer }, bodyIsOptional: true },
  },
  peek: { arity: 2, paged: true },
  inputs: { arity: 2, paged: true },
  encodedInputs: { arity: 2, paged: true },
  cells: { arity: 2, paged: true },
  overview: { http: { verb: 'get', summary: 'The state of each range of items, and who has contributed', returns: object } },
  standing: { costly: true, http: { verb: 'get', summary: 'Who works on it, and who does not and why', returns: 'Standing' } },
  findings: { costly: true, http: { verb: 'get', summary: 'Items that stand out', returns: { type: 'array', items: object } } },
  source: { http: { verb: 'get', summary: 'Its code', returns: object } },
};
