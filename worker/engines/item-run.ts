// One item on its way through its machine. The machine never waits; this lets the page's messages in between its turns, and fetches what its programs read.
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

/** So long the page waits for an answer at most, and so long a machine goes on after it was told to stop. */
const turnMs = 40;

export interface ItemTask {
  readonly index: number;
}

export interface RunNeeds {
  readonly around: Surroundings;
  readonly programs: ReadonlyMap<string, Program>;
  readonly bytes: SharedBytes;
  readonly task: ItemTask;
  readonly meter: Meter;
  readonly interceptors: Interceptors;
  /** The machine of an item that begins. */
  fresh(): Promise<Machine>;
  /** What the item goes on from. */
  readonly from: readonly Uint8Array[] | undefined;
}

/** What is saved beside the machine. */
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
    const { around, programs, bytes, task } = needs;
    this.#ticks = beside?.ticks ?? 0;
    this.#chance = itemRandom(around.seed, task.index, beside?.chance);
    this.#clock = around.version && new ItemClock(around, task.index, beside?.clock);
    const outside = {
      clock: this.#clock,
      now: () => around.epochMs + this.#ticks++,
      random: this.#chance,
      told: ({ id }: Process, said: Uint8Array) => this.#textOf(id).add(said),
      shared: (file: number, from: number, end: number) => bytes.get(file, from, end),
      meter: needs.meter,
      interceptors: needs.interceptors,
    };
    needs.meter.processes += machine.processes.length;
    this.#scheduler = new Scheduler(machine, programs, outside, memories);
    // Its log goes with its result, so it is written again here.
    for (const [id, text] of beside?.said ?? []) this.#textOf(id).add(encoder.encode(text));
  }

  /** The program that has not ended well; undefined if all have, or the machine has reached `polls`. */
  async toItsEnd(polls = Infinity): Promise<Process | undefined> {
    const { around, bytes } = this.needs;
    for (;;) {
      const end = this.#turn(polls);
      if (end === 'done' || (end === 'paused' && this.machine.polls >= polls)) return undefined;
      if (end === 'failed') return this.machine.processes.find(({ ended }) => ended !== undefined && ended.exitCode !== 0);
      if (end === 'stuck') throw new ProgramError('Stopped', 'The programs wait for each other, and none of them can go on.');
      await (end === 'outside' ? bytes.bring() : around.pause());
      // Whoever has taken its state ends this Worker.
      if (this.#stays) await new Promise(() => undefined);
    }
  }

  /** Runs until `polls`, and answers with everything that decides what the machine does next: equal states have equal bytes. */
  async stateAt(polls: number): Promise<Uint8Array> {
    await this.toItsEnd(polls);
    return canonicalBytes(this.machine, this.#scheduler.memories(), [this.#clock?.state() ?? this.#ticks, this.#chance.state()]);
  }

  /** Called while the machine rests, as everything is that comes from the page. */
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
    const { around, meter } = this.needs;
    const { processes, room, sideBySide } = this.machine;
    const live = processes.filter(({ ended }) => ended === undefined);
    const began = around.elapsed();
    const end = this.#scheduler.run({ polls, mayGoOn: () => around.elapsed() < began + turnMs });
    const sizes = live.map((process) => this.#scheduler.memoryBytes(process));
    meter.held(room.held + sizes.reduce((all, size) => (sideBySide ? all + size : Math.max(all, size)), 0), around.elapsed() - began);
    return end;
  }

  #textOf(process: number): ErrorText {
    const text = this.#said.get(process) ?? new ErrorText(this.needs.around.log);
    this.#said.set(process, text);
    return text;
  }
}
