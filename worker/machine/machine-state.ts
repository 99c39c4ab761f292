// The complete state of a machine as plain data: files, processes and threads. Only the processes'
// memories are held separately. Between time slices it can be saved, and resumed on another donor.
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import { emptyLayerState, type LayerState } from './layer-state.ts';
import type { Interceptors } from './interceptor-types.ts';
import {
  nameCost,
  release,
  type Device,
  type Entry,
  type Folder,
  type MemoryFile,
  type Pipe,
  type FileQuota,
} from './file-system.ts';
import type { ItemClock } from '../item/clock.ts';
import type { Meter } from '../item/usage-meter.ts';

export interface OpenFile {
  readonly entry: Entry;
  /** The path that was opened, below all layers. */
  path: string;
  /** Its path as each layer knows it, outermost first. Absent if no layer has redirected it. */
  aliases?: string[];
  /** For a pipe: whether this is the write end. */
  readonly writes: boolean;
  position: number;
  append: boolean;
  /**
   * A folder's names when the listing began, because a program may remove files while it iterates.
   */
  listed: readonly string[];
  /**
   * WASI's view of the descriptor (wasi-rights.ts). Absent until it changes, and always before
   * manifest version 3.
   */
  rights?: { readonly base: number; readonly inheriting: number };
  flags?: number;
}

/** An open file's path as the layer at this depth knows it; by default, as the program does. */
export const pathAt = ({ aliases, path }: OpenFile, depth = 0): string => aliases?.[depth] ?? path;

export interface Process {
  readonly id: number;
  readonly program: string;
  readonly args: readonly string[];
  /** As `NAME=value`. */
  readonly environment: readonly string[];
  /** By descriptor. 0 to 2 are standard input, output and error, 3 is the root. */
  readonly open: (OpenFile | undefined)[];
  ended: ExitStatus | undefined;
}

export interface ExitStatus {
  /** Null if the process was aborted. */
  readonly exitCode: number | null;
  /** Why the process was aborted, or ''. */
  readonly reason: string;
  readonly memoryBytes: number;
}

export interface Thread {
  readonly id: number;
  readonly process: number;
  /** The exported function that the thread started in. */
  readonly entry: string;
  readonly args: readonly number[];
  began: boolean;
  /** While suspended: the unwound stack, and the values of the mutable globals. */
  stack: Uint8Array;
  globals: readonly (number | bigint)[];
  /** The polls left in its time slice. */
  left: number;
  /**
   * The blocked call, which is repeated on resuming: its arguments, the bytes written so far, and
   * what ended the wait.
   */
  call: readonly (number | bigint)[] | undefined;
  written: number;
  waitsFor: string | undefined;
  until: bigint | undefined;
  woken: 'in time' | 'late' | undefined;
}

/** What programs have done with files (file-watch.ts), by relative path. */
interface FileWatch {
  readonly missing: Set<string>;
  readonly listed: Set<string>;
  /** The folders that Python has listed once. */
  readonly imported: Set<string>;
  readonly removed: Set<string>;
  hasReadStdin: boolean;
}

export interface Machine {
  /**
   * Links, timestamps, rights and devices, from manifest version 3 on. Older jobs and apps must
   * keep their results and snapshots byte for byte.
   */
  readonly posix?: true;
  /** From manifest version 5 on. */
  readonly watch?: FileWatch;
  readonly root: Folder;
  readonly room: FileQuota;
  /** What the last program prints. */
  readonly output: MemoryFile;
  readonly processes: Process[];
  readonly threads: Map<number, Thread>;
  /** The run queue. */
  readonly ready: number[];
  /** Blocked threads, oldest first. */
  readonly waiting: number[];
  /** Whether the programs run concurrently. Otherwise each runs to completion, in sequence. */
  readonly sideBySide: boolean;
  /** The number of polls so far: a deterministic measure of execution time. */
  polls: number;
  /** Nanoseconds skipped while sleeping. */
  slept: bigint;
  /** The system call layers, outermost first. */
  layers: readonly Layer[];
  readonly memory: LayerState;
  nextId: number;
}

/** What a layer knows of its place between a process and the machine. */
export interface LayerPlace {
  readonly machine: Machine;
  readonly process: Process;
  readonly interceptors: Interceptors;
  /** How many layers of the same kind and path are above it. */
  readonly occurrence: number;
  readonly pathOf: (fd: number) => string | undefined;
}

/** What the host provides to a machine. All of it is synchronous. */
export interface MachineHost {
  /**
   * Standard output looks like a terminal, so that programs print line by line instead of filling a
   * buffer first.
   */
  readonly terminal?: boolean;
  /** From manifest version 3 on. */
  readonly clock?: ItemClock | undefined;
  /** Milliseconds since 1970, used if there is no `clock`. */
  now(): number;
  /** Uniform in [0, 1). */
  random(): number;
  /** Receives what a program writes to standard error. */
  told(process: Process, bytes: Uint8Array): void;
  /**
   * Bytes of a shared file from `from` up to at most `end`; undefined if they are not fetched yet.
   */
  shared(file: number, from: number, end: number): Uint8Array | undefined;
  /** Called when a program reads a file in memory. */
  onRead?(file: MemoryFile): void;
  readonly meter?: Meter | undefined;
  readonly interceptors?: Interceptors | undefined;
}

const nothing = new Uint8Array(0);
const errorSinkId = 2;
const standard = ['stdin', 'stdout', 'stderr'] as const;
const sources = { zero: 'zero', full: 'full', random: 'random', urandom: 'random' } as const;

export interface MachineOptions {
  readonly posix?: boolean;
  readonly watched?: boolean;
  readonly outputMax: number;
  readonly filesMax: number;
  readonly sideBySide: boolean;
  readonly layers?: readonly Layer[];
  /** The input of the `replay` layer. */
  readonly recording?: Uint8Array;
}

export function makeMachine({
  posix = false,
  watched = false,
  outputMax,
  filesMax,
  sideBySide,
  layers = [],
  recording,
}: MachineOptions): Machine {
  const root: Folder = { kind: 'folder', id: 1, entries: new Map() };
  const output: MemoryFile = {
    kind: 'file',
    id: 7,
    bytes: nothing,
    size: 0,
    uses: 1,
    readOnly: false,
    outputMax,
  };
  const machine: Machine = {
    ...{
      root,
      room: { held: 0, max: filesMax },
      output,
      processes: [],
      threads: new Map(),
      ready: [],
      waiting: [],
      sideBySide,
    },
    ...{ polls: 0, slept: 0n, nextId: 10, layers, memory: emptyLayerState(recording) },
    ...(posix && { posix }),
    ...(watched && {
      watch: {
        missing: new Set(),
        listed: new Set(),
        imported: new Set(),
        removed: new Set(),
        hasReadStdin: false,
      },
    }),
  };
  addFolder(machine, '/tmp');
  addEntry(machine, '/dev/null', { kind: 'sink', id: 3, told: false });
  for (const [fd, name] of standard.entries())
    addEntry(machine, `/dev/${name}`, { kind: 'device', id: 4 + fd, fd } satisfies Device);
  if (posix) {
    for (const fd of standard.keys())
      addEntry(machine, `/dev/fd/${fd}`, { kind: 'device', id: 4 + fd, fd });
    for (const [name, device] of Object.entries(sources))
      addEntry(machine, `/dev/${name}`, { kind: 'source', id: machine.nextId++, device });
  }
  return machine;
}

/** The time that deadlines refer to, in nanoseconds. Reading it advances a virtual clock. */
export const machineTime = ({ slept }: Machine, outside: MachineHost): bigint =>
  outside.clock?.elapsed() ?? BigInt(Math.floor(outside.now())) * 1_000_000n + slept;

export function skipTime(machine: Machine, { clock }: MachineHost, duration: bigint): void {
  machine.slept += duration;
  clock?.sleep(duration);
}

export const standardError = (): OpenFile =>
  openEntry({ kind: 'sink', id: errorSinkId, told: true }, '/dev/stderr');

/** Starts a program, at the end of the run queue. */
export function addProcess(
  machine: Machine,
  {
    stdin,
    stdout,
    ...rest
  }: Pick<Process, 'program' | 'args' | 'environment'> & {
    readonly stdin: OpenFile;
    readonly stdout: OpenFile;
  },
): Process {
  const stderr = standardError();
  const process: Process = {
    id: machine.nextId++,
    ...rest,
    open: [stdin, stdout, stderr, openEntry(machine.root, '/')],
    ended: undefined,
  };
  machine.processes.push(process);
  addThread(machine, process, '_start', []);
  return process;
}

export function addThread(
  machine: Machine,
  process: Process,
  entry: string,
  args: readonly number[],
): Thread {
  const id = machine.nextId++;
  const thread: Thread = {
    ...{
      id,
      process: process.id,
      entry,
      args: entry === '_start' ? args : [id, ...args],
      began: false,
      stack: nothing,
      globals: [],
      left: 0,
    },
    ...{ call: undefined, written: 0, waitsFor: undefined, until: undefined, woken: undefined },
  };
  machine.threads.set(id, thread);
  machine.ready.push(id);
  return thread;
}

/** Wakes at most `limit` threads that wait for this key, oldest first, and returns their number. */
export function wake(machine: Machine, waitsFor: string, limit = Infinity): number {
  let woken = 0;
  for (const id of [...machine.waiting]) {
    const thread = machine.threads.get(id)!;
    if (thread.waitsFor !== waitsFor || woken >= limit) continue;
    resumeThread(machine, thread, 'in time');
    woken++;
  }
  return woken;
}

/** Queues a blocked thread, which repeats its call when it runs. */
export function resumeThread(machine: Machine, thread: Thread, woken: Thread['woken']): void {
  machine.waiting.splice(machine.waiting.indexOf(thread.id), 1);
  Object.assign(thread, { waitsFor: undefined, until: undefined, woken });
  machine.ready.push(thread.id);
}

export function openEntry(
  entry: Entry,
  path: string,
  { append = false, writes = false } = {},
): OpenFile {
  if (entry.kind === 'file') entry.uses++;
  if (entry.kind === 'pipe') entry[writes ? 'writers' : 'readers']++;
  return { entry, path, writes, position: 0, append, listed: [] };
}

export function close(machine: Machine, { entry, writes }: OpenFile): void {
  if (entry.kind !== 'pipe') return release(machine.room, entry);
  entry[writes ? 'writers' : 'readers']--;
  // Wake the other end, so that it notices.
  wake(machine, pipeKey(entry));
  if (entry.readers > 0 || entry.writers > 0) return undefined;
  machine.room.held -= entry.bytes.length;
  entry.bytes = nothing;
  return undefined;
}
export const pipeKey = ({ id }: Pipe) => `pipe ${id}`;

export function newPipe(machine: Machine, max: number): Pipe {
  return {
    kind: 'pipe',
    id: machine.nextId++,
    bytes: nothing,
    from: 0,
    to: 0,
    max,
    readers: 0,
    writers: 0,
  };
}

/** The machine takes ownership of `bytes`, unless they are read-only. */
export function newFile(machine: Machine, bytes: Uint8Array, readOnly = false): MemoryFile {
  if (!readOnly) machine.room.held += bytes.length;
  return { kind: 'file', id: machine.nextId++, bytes, size: bytes.length, uses: 0, readOnly };
}

/** Creates the folder and its parents. */
export function addFolder(machine: Machine, path: string): Folder {
  let folder = machine.root;
  for (const name of path.split('/')) {
    if (name === '') continue;
    let next = folder.entries.get(name);
    if (next?.kind !== 'folder')
      setEntry(
        machine,
        folder,
        name,
        (next = { kind: 'folder', id: machine.nextId++, entries: new Map() }),
      );
    folder = next;
  }
  return folder;
}

/** Adds an entry, and creates its parent folders. */
export function addEntry(machine: Machine, path: string, entry: Entry): void {
  const cut = path.lastIndexOf('/');
  setEntry(
    machine,
    addFolder(machine, path.slice(0, Math.max(cut, 0))),
    path.slice(cut + 1),
    entry,
  );
}

/** Counts against the quota without enforcing it. */
export function setEntry(
  { posix, room }: Machine,
  folder: Folder,
  name: string,
  entry: Entry,
): void {
  if (entry.kind === 'file') entry.uses++;
  if (posix) room.held += nameCost(name, entry);
  folder.entries.set(name, entry);
}

/** All files under the folder, by relative path. */
export function filesBelow(folder: Folder, before = ''): [path: string, file: MemoryFile][] {
  return [...folder.entries].flatMap(([name, entry]): [string, MemoryFile][] => {
    if (entry.kind === 'folder') return filesBelow(entry, `${before}${name}/`);
    return entry.kind === 'file' ? [[before + name, entry]] : [];
  });
}
