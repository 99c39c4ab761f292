// The types exchanged between the kernel and the sandbox. Values stay encoded
// (lib/encoding/value-codec.ts): the host never decodes what untrusted code has produced. It only
// counts, limits, hashes and stores bytes.

import type { LocalSettings } from '../jobs/local-settings-types.ts';
import type { Runtime } from '../jobs/runtimes.ts';
import type { SharedFile } from '../jobs/job-manifest.ts';
import type { MeteredUsage } from '../usage/sandbox-metering.ts';

/** A shared file's metadata. The sandbox requests the bytes on demand. */
export type ListedFile = Pick<SharedFile, 'role' | 'path' | 'bytes' | 'modified'>;

export const listedFileOf = ({ role, path, bytes, modified }: ListedFile): ListedFile => ({
  role,
  path,
  bytes,
  ...(modified !== undefined && { modified }),
});

/** Bytes [from, end) of a shared file, identified by its index in the list. */
export interface FileRange {
  readonly file: number;
  readonly from: number;
  readonly end: number;
}

/**
 * Everything besides code and input that an item's result may depend on
 * (clock-and-seed-semantics.ts).
 */
export interface Semantics extends Partial<LocalSettings> {
  /** 64 hex digits. Together with the item's index this is the seed of task.random(). */
  readonly seed: string;
  /**
   * Where task.now() starts for every item, in ms since 1970. It is the same everywhere, so that a
   * result does not depend on who computed it.
   */
  readonly epochMs: number;
  /**
   * The manifest version that introduced the job's rules. Absent for apps and for jobs of versions
   * 1 and 2, which keep the semantics they began with.
   */
  readonly version?: 3 | 5;
  /** From version 3: results are compared between donors, so everything must be deterministic. */
  readonly checked?: true;
  /** From version 3: `seed` derives from the user's `seed` option alone. */
  readonly seeded?: true;
  /** From version 5, if `seeded`: the job's id, from which UUIDs and secrets derive. */
  readonly secretSeed?: string;
  /** From version 5: how many items the job has, unless it is open. */
  readonly items?: number;
  /**
   * The manifest's, if it is 3. `Math.random` and `crypto` then follow `seed` even if the job is not
   * `seeded`, and the durations that Python code measures with `time.time()` are real.
   */
  readonly votes?: 3;
  /** With `votes: 3`, unless the job is for one engine: all compute the same bits (worker/math). */
  readonly portableMath?: true;
  /** The manifest's. */
  readonly keepFiles?: true;
  /** A reduce step: the code is loaded and called only once. */
  readonly runsOnce?: true;
  /** A Python job from before the current rules for default integers (formats/job-rules.ts). */
  readonly formerIntegers?: true;
  /** A JavaScript job whose results are encoded by JSON's rules (formats/job-rules.ts). */
  readonly formerValues?: true;
}

export interface SandboxJob extends Semantics {
  /** Which engine runs the code (worker/engines). */
  readonly runtime: Runtime;
  /** An ES module, a Python module or a command line. Bytes are UTF-8. */
  readonly code: string | Uint8Array;
  /** Absent: none. */
  readonly shared?: readonly ListedFile[];
  /** The shared files that are preloaded as layers, by path. Absent: none. */
  readonly modules?: readonly string[];
  /** The encoded value that the code gets as `task.args`. */
  readonly args: Uint8Array;
  readonly itemMs: number;
  /** How large a WebAssembly memory may grow. Absent: `wasmMiBDefault`. */
  readonly memoryMiB?: number;
  readonly resultItemBytesMax: number;
  /** Whether the page wants the states that items save. */
  readonly checkpoints?: true;
  /**
   * The code is called repeatedly and keeps its state between calls: each item is an `AppItem`
   * (protocol/app-schemas.ts).
   */
  readonly app?: true;
  /** How often its code was too slow to load in this tab. Absent: never. */
  readonly loadTimeouts?: number;
  /** The user's own trial run or reduce step, and not donated work. */
  readonly isOwn?: true;
  /**
   * For a browser that cannot terminate WebAssembly: every module gets termination polls, or the
   * code gets no `WebAssembly` global. A sandbox keeps the value of its first job.
   */
  readonly wasm?: 'polled' | 'removed';
  /** Its JavaScript gets safepoint polls, so that it can be paused without yielding. */
  readonly withPolls?: true;
  /** Its engine prepares to serve another job afterwards (`SandboxInstance.rewind`). */
  readonly isRewindable?: true;
}

/** How much CPU time a busy thread got. */
export interface ProbeMeasurement {
  /** The elapsed time, how much of it the system gave to other threads, and in how many gaps. */
  readonly ranMs: number;
  readonly lostMs: number;
  readonly gaps: number;
}

/** The inputs of a run of consecutive items, packed: item i is bytes[ends[i-1] .. ends[i]]. */
export type SandboxInputs =
  | { readonly kind: 'range' }
  | {
      readonly kind: 'packed';
      readonly encoding: 'value' | 'text' | 'bytes';
      readonly bytes: Uint8Array;
      readonly ends: Uint32Array;
    };

export interface SandboxSpan {
  /**
   * The index of the first item, and one past the last. In a range job, the value of an item is its
   * index plus `offset`.
   */
  readonly first: number;
  readonly end: number;
  readonly offset: number;
  readonly inputs: SandboxInputs;
  /** In a rerun: the index that the code sees for each item. Messages still count from `first`. */
  readonly indices?: Uint32Array;
  /**
   * Reports every result before the next item begins, so that it is known which item has killed the
   * sandbox. This is slower.
   */
  readonly careful: boolean;
  /** Absent: as fast as possible, and without probes. */
  readonly pace?: Pace;
  /**
   * The state from which the first item resumes: a full state followed by deltas. Absent: it starts
   * from the beginning.
   */
  readonly restored?: readonly Uint8Array[];
  /** Each result says whether this check holds. */
  readonly check?: SpanCheck;
}

export type SpanCheck =
  /** The chunks of `restored` from index `to` on are the state that the item has to reach. */
  | { readonly kind: 'interval'; readonly to: number }
  /**
   * The code is a comparator. Each input is a pair of results, or the verdict where that is clear
   * without it.
   */
  | { readonly kind: 'comparison' };

export interface SaveOptions {
  /** The state is full, and later increments ignore it. */
  readonly standalone?: boolean;
  /** A full state is saved instead of a larger increment. */
  readonly incrementBytesMax?: number;
}

/** A saved state or delta, from which an item can resume in another sandbox. */
export interface SavedStateChunk {
  readonly index: number;
  readonly state: Uint8Array;
  /** It is a delta on top of the previous state. */
  readonly follows: boolean;
}

/** How the items are throttled. */
export interface Pace {
  /** The percentage of time that is spent computing, 10 to 100. The pauses are between items. */
  readonly shareOfTime: number;
  /** Measures between items whether other programs need the processor. */
  readonly probe: boolean;
}

/**
 * Results of consecutive items from `first` on, in order; there are ends.length of them. A failed
 * item has an empty value, and an entry in `errors`.
 */
export interface SandboxResults {
  readonly first: number;
  readonly bytes: Uint8Array;
  readonly ends: Uint32Array;
  /** How many milliseconds each item took. */
  readonly tookMs: Float32Array;
  readonly errors: readonly SandboxError[];
  /** What these items have used together. */
  readonly metered?: MeteredUsage;
}

export interface SandboxError {
  readonly index: number;
  readonly name: string;
  readonly message: string;
  readonly stack: string;
  /** The error's further fields stay encoded here (web/data/values/error-fields.ts). */
  readonly fields?: Uint8Array | undefined;
}

/** What an item wrote to its log. */
export interface LogLine {
  readonly index: number;
  readonly text: string;
}

export type SandboxEvent =
  | { readonly type: 'ready' }
  /**
   * The code could not be loaded: it cannot be parsed, throws while loading, has no default
   * function, or took too long. `isEngine`: the runtime's own start failed, before any of that.
   */
  | {
      readonly type: 'failed';
      readonly error: SandboxError;
      readonly timedOut?: true;
      readonly isEngine?: true;
    }
  | { readonly type: 'results'; readonly results: SandboxResults }
  /** All items of the span have been reported. */
  | { readonly type: 'finished' }
  | { readonly type: 'progress'; readonly index: number; readonly fraction: number }
  | { readonly type: 'log'; readonly lines: readonly LogLine[] }
  /** The code has saved the state of its item. */
  | ({ readonly type: 'checkpoint' } & SavedStateChunk)
  /**
   * The sandbox is gone: an item exceeded its time, sent a flood of messages, or broke the
   * protocol, or the frame died. `index` is the first item without a reported result. If the span
   * was careful, that is the one to blame. With 'no-data' none is: a shared file could not be
   * fetched. Nothing follows.
   */
  | {
      readonly type: 'dead';
      readonly cause: 'item-time' | 'flood' | 'garbled' | 'unresponsive' | 'no-data';
      readonly index: number | null;
      readonly message: string;
    };
