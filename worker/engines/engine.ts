// The interface between the task runtime and the engines, one for each runtime. The JavaScript
// engine is part of the sandbox page. The others are separate scripts, which a page fetches when a
// job needs them.
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import type {
  ListedFile,
  SaveOptions,
  Semantics,
} from '../../web/protocol/sandbox/sandbox-types.ts';
import type { PackedFiles } from '../item/packed-files.ts';
import type { Meter } from '../item/usage-meter.ts';
import type { EngineSnapshot } from '../machine/snapshot-codec.ts';

export interface Program {
  /**
   * Returns the item's result, or a promise of it, and throws what the code throws. `from`: a full
   * state from `save`, followed by its increments.
   */
  run(item: unknown, task: object, from?: readonly Uint8Array[]): unknown;
  /**
   * Between items: the next `from` will probably begin with these very arrays. It must run none of
   * the job's code, and may throw.
   */
  preload?(from: readonly Uint8Array[]): void;
  /**
   * Captures the running item's state between two instructions. With `stay`, the item does not
   * continue. Resolves to undefined if the item has ended meanwhile. Absent if the code saves its
   * own state (`task.checkpoint`).
   */
  save?(stay: boolean, options?: SaveOptions): Promise<EngineSnapshot | undefined>;
  /**
   * For stoppable programs: whether running from one saved state reaches the other. An empty `from`
   * is the item's start.
   */
  reaches?(
    item: unknown,
    task: object,
    from: readonly Uint8Array[],
    to: readonly Uint8Array[],
  ): Promise<boolean>;
  /** For compiled programs: replaces the system call layers. */
  setLayers?(layers: readonly Layer[]): void;
  /**
   * Replaces the default decoding of items and args. An engine is a bundle of its own, so it shares
   * no module state with the runtime.
   */
  readonly decode?: (bytes: Uint8Array) => unknown;
  /** The code declares that random numbers drawn while it loads only become constants. */
  readonly allowRandomAtLoad?: boolean;
  /**
   * The language's own clock calls `task.now()`, so many readings do not mean that the code polls
   * it.
   */
  readonly clockReadsNow?: boolean;
  /** If absent, only `task.read` and `task.text` are metered. */
  readonly meter?: Meter;
  /** The size of a memory that all items share. It is metered after each item. */
  memoryBytes?(): number;
  /** While the promise from `run` is pending, the code can be expected to yield. */
  readonly canPause?: boolean;
  /**
   * Between items: undoes all that the job has done, so that the engine's next `open`, for a job
   * with the same packages, is quick. False if it cannot. The caller must cancel the job's timers.
   */
  rewind?(): boolean;
}

/** See protocol/sandbox/code-cache.ts, whose size limit the engine must respect. */
export interface CodeCache {
  /** What earlier sandboxes have appended, concatenated. */
  readonly entries: ArrayBuffer;
  append(entry: Uint8Array): void;
  /**
   * What other sandboxes have appended since. While the job loads, it waits for one that is
   * compiling. Empty if this one should compile for itself. One call at a time; it may reject.
   */
  newer(): Promise<ArrayBuffer>;
}

/**
 * Everything available to an engine. It has no network, no storage, and none of the globals that
 * `scrub-globals.ts` removes.
 */
export interface EngineContext extends Semantics {
  /** The URL from which a JavaScript job's module is imported. */
  readonly url: string;
  /** The source code. */
  readonly code: string;
  readonly shared: readonly ListedFile[];
  /** The files in the packs among `shared`, if there are any. */
  readonly packed?: PackedFiles | undefined;
  readonly codeCache?: CodeCache | undefined;
  /** A task for running the current item again, with its clock and random numbers rewound. */
  restartItem?(): object;
  /** Where the job's layer modules can be imported from, by path. */
  readonly moduleUrls?: ReadonlyMap<string, string>;
  /**
   * Bytes [from, end) of a shared file, by its index in `shared`. The page fetches them from peers.
   */
  read(file: number, from: number, end: number): Promise<Uint8Array<ArrayBuffer>>;
  /** Loads one of the engine's assets by name (engines-plugin.ts). */
  asset(name: string): Promise<ArrayBuffer>;
  /** Appends a line to the running item's log. */
  log(line: string): void;
  /** How large a memory may grow. */
  readonly memoryMiB: number;
  /** An app, whose items are calls (`SandboxJob.app`). */
  readonly app: boolean;
  /** `Program.rewind` may be called. */
  readonly isRewindable?: boolean;
  /** Cancels the timers that the job has started. */
  cancelTimers?(): void;
  /** Awaits a step in which nothing of the job takes part, so that its failure is the browser's. */
  startEngine?<T>(starting: Promise<T>): Promise<T>;
  /** A monotonic clock, in milliseconds. It stands still during a pause. */
  elapsed(): number;
  /** Yields to the event loop, so that the page can save or pause the item. */
  nextTurn(): Promise<void>;
}

export interface Engine {
  /**
   * Loads the code.
   * @throws LoadError if it is not a valid program for this runtime, or whatever the code throws
   */
  open(context: EngineContext): Promise<Program>;
}
