// What a job's code is given on a donor.

/**
 * The second argument of the code. `now` and `random` depend only on the job and the item, so they
 * give the same values when an item runs again.
 */
export interface Task<Args = unknown> {
  /** The item’s index, from 0. */
  readonly index: number;
  /** The job’s arguments. Each item has its own copy. */
  readonly args: Args;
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
