// Drives one item's machine. The machine is synchronous, so between time slices this handles the page's messages and fetches shared files.
import { ItemClock, type ClockState } from '../item-clock.ts';
import { itemRandom, type ChanceState, type ItemRandom } from '../item-random.ts';
import { canonicalBytes } from '../machine/canonical.ts';
import type { Machine, Process } from '../machine/machine.ts';
import type { Interceptors } from '../machine/module-layer.ts';
import { Scheduler, type Program, type RunEnd } from '../machine/scheduler.ts';
import { restored, Snapshots } from '../machine/snapshot.ts';
import { ProgramError } from './command-result.ts';
import type { SavedPiece, Surroundings } from './engine.ts';
import { ErrorText } from './error-text.ts';
import type { SharedBytes } from './shared-bytes.ts';
import type { Meter } from '../meter.ts';

/** Bounds how long the page waits for a response, and how long a machine continues after a stop request. */
const turnMs = 40;

export interface ItemTask {
  readonly index: number;
}

export interface RunNeeds {
  readonly context: Surroundings;
  readonly programs: ReadonlyMap<string, Program>;
  readonly bytes: SharedBytes;
  readonly task: ItemTask;
  readonly meter: Meter;
  readonly interceptors: Interceptors;
  /** Builds the machine for an item that starts from scratch. */
  fresh(): Promise<Machine>;
  /** The saved state to resume from. */
  readonly from: readonly Uint8Array[] | undefined;
}

/** State that is saved along with the machine. */
interface Beside {
  readonly ticks: number;
  readonly clock?: ClockState;
  readonly chance: ChanceState;
  readonly said: readonly (readonly [process: number, text: string])[];
}

const encoder = new TextEncoder();

export class ItemRun {
  readonly #scheduler: Scheduler;
  readonly #snapshots: Snapshots;
  readonly #said = new Map<number, ErrorText>();
  readonly #chance: ItemRandom;
  /** Replaces `#ticks` from manifest version 3 on. */
  readonly #clock: ItemClock | undefined;
  #ticks: number;
  #stays = false;

  static async begin(needs: RunNeeds): Promise<ItemRun> {
    if (needs.from === undefined) return new ItemRun(needs, await needs.fresh(), new Map(), undefined);
    const { machine, memories, beside, base } = restored(needs.from);
    return new ItemRun(needs, machine, memories, beside as Beside, new Snapshots(base));
  }

  private constructor(
    private readonly needs: RunNeeds,
    readonly machine: Machine,
    memories: ReadonlyMap<number, Uint8Array>,
    beside: Beside | undefined,
    snapshots = new Snapshots(),
  ) {
    this.#snapshots = snapshots;
    const { context, programs, bytes, task } = needs;
    this.#ticks = beside?.ticks ?? 0;
    this.#chance = itemRandom(context.seed, task.index, beside?.chance);
    this.#clock = context.version && new ItemClock(context, task.index, beside?.clock);
    const outside = {
      clock: this.#clock,
      now: () => context.epochMs + this.#ticks++,
      random: this.#chance,
      told: ({ id }: Process, said: Uint8Array) => this.#textOf(id).add(said),
      shared: (file: number, from: number, end: number) => bytes.get(file, from, end),
      meter: needs.meter,
      interceptors: needs.interceptors,
    };
    needs.meter.processes += machine.processes.length;
    this.#scheduler = new Scheduler(machine, programs, outside, memories);
    // The log travels with the result, so replay it here.
    for (const [id, text] of beside?.said ?? []) this.#textOf(id).add(encoder.encode(text));
  }

  /** Returns the process that failed; undefined if all succeeded, or the machine has reached `polls`. */
  async toItsEnd(polls = Infinity): Promise<Process | undefined> {
    const { context, bytes } = this.needs;
    for (;;) {
      const end = this.#turn(polls);
      if (end === 'done' || (end === 'paused' && this.machine.polls >= polls)) return undefined;
      if (end === 'failed') return this.machine.processes.find(({ ended }) => ended !== undefined && ended.exitCode !== 0);
      if (end === 'stuck') throw new ProgramError('Stopped', 'The programs wait for each other, and none of them can go on.');
      await (end === 'outside' ? bytes.bring() : context.pause());
      // The page has taken the state, and will terminate this Worker.
      if (this.#stays) await new Promise(() => undefined);
    }
  }

  /** Runs until `polls`, and returns everything that determines what the machine does next. Equal states have equal bytes. */
  async stateAt(polls: number): Promise<Uint8Array> {
    await this.toItsEnd(polls);
    return canonicalBytes(this.machine, this.#scheduler.memories(), [this.#clock?.state() ?? this.#ticks, this.#chance.state()]);
  }

  /** The machine is paused here, because the page's messages are only handled between time slices. */
  save(stay: boolean): SavedPiece {
    this.#stays ||= stay;
    const beside: Beside = {
      ticks: this.#ticks,
      ...(this.#clock && { clock: this.#clock.state() }),
      chance: this.#chance.state(),
      said: [...this.#said].map(([id, text]) => [id, text.kept]),
    };
    return this.#snapshots.take(this.machine, this.#scheduler.memories(), beside, stay);
  }

  saidBy = ({ id }: Process): ErrorText => this.#textOf(id);

  endTexts(): void {
    for (const text of this.#said.values()) text.end(0);
  }

  #turn(polls: number): RunEnd {
    const { context, meter } = this.needs;
    const { processes, room, sideBySide } = this.machine;
    const live = processes.filter(({ ended }) => ended === undefined);
    const began = context.elapsed();
    const end = this.#scheduler.run({ polls, mayGoOn: () => context.elapsed() < began + turnMs });
    const sizes = live.map((process) => this.#scheduler.memoryBytes(process));
    meter.held(room.held + sizes.reduce((all, size) => (sideBySide ? all + size : Math.max(all, size)), 0), context.elapsed() - began);
    return end;
  }

  #textOf(process: number): ErrorText {
    const text = this.#said.get(process) ?? new ErrorText(this.needs.context.log);
    this.#said.set(process, text);
    return text;
  }
}
