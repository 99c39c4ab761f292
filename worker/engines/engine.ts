// How a job's code runs. Each runtime is an engine in a file beside this one; the task runtime gives it one item after the other, whatever it
// is. JavaScript's is part of the sandbox's page. The others are scripts of their own, which a page fetches when it has a job for them.
import type { Layer } from '../../web/kernel/lib/layer.ts';
import type { ListedFile, Semantics } from '../../web/kernel/protocol/sandbox.ts';
import type { Meter } from '../meter.ts';

export interface Program {
  /** The item's result, or a promise of it. Throws what the code throws. `from`: what `save` gave, and what it gave after that, in order. */
  run(item: unknown, task: object, from?: readonly Uint8Array[]): unknown;
  /**
   * The state of the item that runs, between two of its instructions. With `stay` it goes no further. Undefined if the item has ended meanwhile. Absent: the code saves by
   * itself (`task.checkpoint`).
   */
  save?(stay: boolean): Promise<SavedPiece | undefined>;
  /** Of programs that can be stopped: whether the item gets from one saved state to the other. An empty `from` is its beginning. */
  reaches?(item: unknown, task: object, from: readonly Uint8Array[], to: readonly Uint8Array[]): Promise<boolean>;
  /** Of compiled programs: what stands between them and their machine from now on. */
  setLayers?(layers: readonly Layer[]): void;
  /** Replaces the default decoding of items and args. An engine is a bundle of its own, so it shares no module state with the runtime. */
  readonly decode?: (bytes: Uint8Array) => unknown;
  /** The code declares that random numbers drawn while it loads only become constants. */
  readonly allowRandomAtLoad?: boolean;
  /** The language's own clock calls `task.now()`, so many readings do not mean that the code polls it. */
  readonly clockReadsNow?: boolean;
  /** Absent: only what `task.read` and `task.text` give is counted. */
  readonly meter?: Meter;
  /** The size of a memory that all items share. It is metered after each item. */
  memoryBytes?(): number;
}

export interface SavedPiece {
  readonly parts: readonly Uint8Array<ArrayBuffer>[];
  /** It is only what has changed since the piece before it. */
  readonly follows: boolean;
}

/** What an engine has around it. There is nothing else: no network, no storage, none of the globals that `scrub.ts` takes away. */
export interface Surroundings extends Semantics {
  /** Where a module can be imported from: the code of a JavaScript job. */
  readonly url: string;
  /** The text of the code. */
  readonly code: string;
  readonly shared: readonly ListedFile[];
  /** Where the job's layer modules can be imported from, by path. */
  readonly moduleUrls?: ReadonlyMap<string, string>;
  /** Bytes [from, end) of a shared file, by its place in the list. The page fetches them from whoever has them. */
  read(file: number, from: number, end: number): Promise<Uint8Array<ArrayBuffer>>;
  /** Files of the site that the engine is made of, by name (engines-plugin.ts). */
  asset(name: string): Promise<ArrayBuffer>;
  /** A line for the log of the item that runs. */
  log(line: string): void;
  /** Like `log`, for lines from Lull that must not crowd out the program's own. */
  notice?(line: string): void;
  /** How large a memory may grow. */
  readonly memoryMiB: number;
  /** An app, whose items are calls (`SandboxJob.app`). */
  readonly app: boolean;
  /** Milliseconds that pass. */
  elapsed(): number;
  /** Lets the page's messages in, which wait as long as code runs. */
  pause(): Promise<void>;
}

export interface Engine {
  /** Does the part of `open` that depends on no job. The job must not be able to tell. */
  prestart?(around: Pick<Surroundings, 'asset' | 'log'>): Promise<void>;
  /** Loads the code. @throws LoadError where it is no program of this runtime, or whatever the code throws */
  open(around: Surroundings): Promise<Program>;
}
