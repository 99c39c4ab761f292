// Drives one item's machine. The machine is synchronous, so between time slices this handles the
// page's messages and fetches shared files.
import { sliceMs } from '../../web/protocol/sandbox/frame-messages.ts';
import type { SaveOptions } from '../../web/protocol/sandbox/sandbox-types.ts';
import { ItemClock, type ClockState } from '../item/clock.ts';
import { itemRandom, type RandomState, type ItemRandom } from '../item/random.ts';
import { canonicalBytes } from '../machine/canonical-state-bytes.ts';
import type { Machine, Process } from '../machine/machine-state.ts';
import type { Interceptors } from '../machine/interceptor-types.ts';
import { Scheduler, type MachineProgram, type RunEnd } from '../machine/thread-scheduler.ts';
import { Snapshots, type EngineSnapshot } from '../machine/snapshot-codec.ts';
import { Stopped } from '../machine/syscall-types.ts';
import type { PackedFile } from '../item/packed-files.ts';
import { ProgramError } from './command-result.ts';
import type { EngineContext } from './engine.ts';
import { PreloadedState } from './preloaded-state.ts';
import { StderrBuffer } from './stderr-buffer.ts';
import type { SharedFileCache } from './shared-file-cache.ts';
import type { Meter } from '../item/usage-meter.ts';

export interface ItemTask {
  readonly index: number;
}

export interface ItemRunDeps {
  readonly context: EngineContext;
  readonly programs: ReadonlyMap<string, MachineProgram>;
  readonly bytes: SharedFileCache;
  readonly task: ItemTask;
  readonly meter: Meter;
  readonly interceptors: Interceptors;
  /** Builds the machine for an item that starts from scratch. */
  fresh(): Promise<Machine>;
  /** The saved state to resume from. */
  readonly from: readonly Uint8Array[] | undefined;
}

/** State that is saved along with the machine. */
interface ExtraState {
  readonly ticks: number;
  readonly clock?: ClockState;
  readonly chance: RandomState;
  readonly said: readonly (readonly [process: number, text: string])[];
}

const encoder = new TextEncoder();

export class ItemRun {
  /** The file that a program could not wait for. The outcome of the run is then void. */
  missed: PackedFile | undefined;
  /** Without `machine.watch`: whether standard input was read since this run began or resumed. */
  hasReadStdin = false;
  readonly #scheduler: Scheduler;
  readonly #snapshots: Snapshots;
  readonly #stderr = new Map<number, StderrBuffer>();
  readonly #random: ItemRandom;
  /** Replaces `#ticks` from manifest version 3 on. */
  readonly #clock: ItemClock | undefined;
  #ticks: number;
  #stopped = false;

  static async begin(
    deps: ItemRunDeps,
    { loader, spares } = new PreloadedState(),
  ): Promise<ItemRun> {
    if (deps.from === undefined) return new ItemRun(deps, await deps.fresh(), new Map(), undefined);
    const {
      machine,
      memories,
      beside: extra,
      base,
    } = loader.restore(deps.from, deps.bytes.lowerLayer);
    return new ItemRun(deps, machine, memories, extra as ExtraState, new Snapshots(base), spares);
  }

  private constructor(
    private readonly deps: ItemRunDeps,
    readonly machine: Machine,
    memories: ReadonlyMap<number, Uint8Array>,
    extra: ExtraState | undefined,
    snapshots = new Snapshots(),
    spares?: PreloadedState['spares'],
  ) {
    this.#snapshots = snapshots;
    const { context, programs, bytes, task } = deps;
    this.#ticks = extra?.ticks ?? 0;
    this.#random = itemRandom(context.seed, task.index, extra?.chance);
    this.#clock = context.version && new ItemClock(context, task.index, extra?.clock);
    const stdin = machine.processes[0]?.open[0]?.entry;
    const outside = {
      clock: this.#clock,
      now: () => context.epochMs + this.#ticks++,
      random: this.#random,
      told: ({ id }: Process, text: Uint8Array) => this.#textOf(id).add(text),
      shared: (file: number, from: number, end: number) =>
        bytes.get(file, from, end) ?? this.#onMiss(file),
      onRead: (file: object) => {
        if (file === stdin) (machine.watch ?? this).hasReadStdin = true;
      },
      meter: deps.meter,
      interceptors: deps.interceptors,
    };
    deps.meter.processes += machine.processes.length;
    this.#scheduler = new Scheduler(machine, programs, outside, memories, spares);
    // The log travels with the result, so replay it here.
    for (const [id, text] of extra?.said ?? []) this.#textOf(id).add(encoder.encode(text));
  }

  /**
   * Returns the process that failed; undefined if all succeeded, or the machine has reached
   * `polls`. Unless `isExact`, the running thread finishes its turn.
   */
  async runToEnd(polls = Infinity, isExact = true): Promise<Process | undefined> {
    const { context, bytes } = this.deps;
    for (;;) {
      const end = this.#runSlice(polls, isExact);
      if (end === 'done' || (end === 'paused' && this.machine.polls >= polls)) return undefined;
      if (end === 'failed')
        return this.machine.processes.find(
          ({ ended }) => ended !== undefined && ended.exitCode !== 0,
        );
      if (end === 'stuck')
        throw new ProgramError('Stopped', 'Deadlock: the programs wait for each other.');
      await (end === 'outside' ? bytes.fetchMissing() : context.nextTurn());
      // The page has taken the state, and will terminate this Worker.
      if (this.#stopped) await new Promise(() => undefined);
    }
  }

  /**
   * Runs in whole turns until at least `polls`. A shortened turn starts the program's counter at
   * another value, and copies of that stay on its stack.
   */
  async catchUp(polls: number): Promise<void> {
    if (this.machine.polls < polls) await this.runToEnd(polls, false);
  }

  /**
   * Runs until `polls`, and returns everything that determines what the machine does next. Equal
   * states have equal bytes.
   */
  async stateAt(polls: number): Promise<Uint8Array> {
    await this.runToEnd(polls);
    return canonicalBytes(this.machine, this.#scheduler.memories(), [
      this.#clock?.state() ?? this.#ticks,
      this.#random.state(),
    ]);
  }

  /**
   * The machine is paused here, because the page's messages are only handled between time slices.
   */
  save(stay: boolean, { standalone, incrementBytesMax }: SaveOptions = {}): EngineSnapshot {
    this.#stopped ||= stay;
    const extra: ExtraState = {
      ticks: this.#ticks,
      ...(this.#clock && { clock: this.#clock.state() }),
      chance: this.#random.state(),
      said: [...this.#stderr].map(([id, text]) => [id, text.tail]),
    };
    const snapshots = standalone ? new Snapshots() : this.#snapshots;
    return snapshots.take(this.machine, this.#scheduler.memories(), extra, incrementBytesMax);
  }

  stderrOf = ({ id }: Process): StderrBuffer => this.#textOf(id);

  flushStderr(): void {
    for (const text of this.#stderr.values()) text.end(0);
  }

  #onMiss(file: number): undefined {
    if (this.machine.sideBySide) return undefined;
    this.missed = this.deps.bytes.packedFile(file);
    throw new Stopped('A shared file is not fetched yet.');
  }

  #runSlice(polls: number, isExact: boolean): RunEnd {
    const { context, meter } = this.deps;
    const { processes, room, sideBySide } = this.machine;
    const live = processes.filter(({ ended }) => ended === undefined);
    const began = context.elapsed();
    const end = this.#scheduler.run({
      polls: isExact ? polls : Infinity,
      mayGoOn: () => this.machine.polls < polls && context.elapsed() < began + sliceMs,
    });
    const sizes = live.map((process) => this.#scheduler.memoryBytes(process));
    // Removing packed files frees names that were never counted.
    const heldBytes =
      Math.max(0, room.held) +
      sizes.reduce((all, size) => (sideBySide ? all + size : Math.max(all, size)), 0);
    meter.recordMemory(heldBytes, context.elapsed() - began);
    return end;
  }

  #textOf(process: number): StderrBuffer {
    const text = this.#stderr.get(process) ?? new StderrBuffer(this.deps.context.log);
    this.#stderr.set(process, text);
    return text;
  }
}
