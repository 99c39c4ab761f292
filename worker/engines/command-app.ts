// Runs a command line as an app, as on a terminal: a call is written to the first program's
// standard input, and the reply is everything printed until it waits for input again. The machine
// is paused between calls, so its state depends only on the calls.
//
// Threads are scheduled by counting their steps, and each call supplies the clock and random
// numbers, so replicas are identical byte for byte.
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import type { CommandLine } from '../../web/data/values/wasi/command-line-parser.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import type { AppItem, ClockAndSeed } from '../../web/protocol/app-schemas.ts';
import { itemRandom } from '../item/random.ts';
import {
  contentOf,
  entryAt,
  writeAt,
  writePipe,
  type Folder,
  type Pipe,
} from '../machine/file-system.ts';
import {
  addEntry,
  addFolder,
  resumeThread,
  newFile,
  newPipe,
  openEntry,
  pipeKey,
  wake,
  type Machine,
  type MachineHost,
  type Process,
} from '../machine/machine-state.ts';
import type { Interceptors } from '../machine/interceptor-types.ts';
import { changeLayers } from '../machine/syscall-layers.ts';
import { Scheduler, type MachineProgram } from '../machine/thread-scheduler.ts';
import { restoreSnapshot, Snapshots } from '../machine/snapshot-codec.ts';
import { Meter } from '../item/usage-meter.ts';
import { commandInputOf } from './command-input.ts';
import { machineFor, type SharedData } from './build-command-machine.ts';
import { errorOf, outputMax, ProgramError } from './command-result.ts';
import type { Program, EngineContext } from './engine.ts';
import { StderrBuffer } from './stderr-buffer.ts';
import { SharedFileCache } from './shared-file-cache.ts';

/** By path; null is a folder. */
type Files = readonly (readonly [path: string, content: Uint8Array | null])[];

/** The input pipe is a named pipe, so that it is part of every snapshot. */
const inputPath = '/dev/calls';
const millisecond = 1_000_000n;
/** If nothing has been printed, sleeping threads get this much machine time to reply. */
const quietNs = 1_000n * millisecond;
/**
 * How long a program may compute after the end of its input, to write its files before an upgrade.
 */
const retirePollsMax = 50_000_000;
const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

export class CommandApp implements Program {
  readonly meter = new Meter({ files: true, memory: true, system: true });
  readonly #bytes: SharedFileCache;
  readonly #host: MachineHost;
  #scheduler: Scheduler | undefined;
  #layers: readonly Layer[] = [];
  /** Milliseconds, excluding the time that the machine has slept. */
  #clock = 0;
  #random: () => number = () => 0;

  constructor(
    private readonly context: Pick<EngineContext, 'read' | 'shared' | 'memoryMiB' | 'timeZone'>,
    private readonly line: CommandLine,
    private readonly programs: ReadonlyMap<string, MachineProgram>,
    private readonly shared: readonly SharedData[],
    interceptors?: Interceptors,
  ) {
    this.#bytes = new SharedFileCache(context.read, context.shared);
    this.#host = {
      terminal: true,
      meter: this.meter,
      interceptors,
      now: () => this.#clock++,
      random: () => this.#random(),
      told: (_, bytes) =>
        writeAt(this.#machine.room, this.#machine.output, bytes, this.#machine.output.size),
      shared: (file, from, end) => this.#bytes.get(file, from, end),
    };
  }

  async run(raw: unknown): Promise<unknown> {
    const item = raw as AppItem;
    if ('at' in item) this.#enter(item, 'place' in item ? item.place : 0);
    switch (item.kind) {
      case 'call':
        return this.#call(decodeValue(item.call));
      case 'save':
        return (
          this.#scheduler &&
          concatBytes(
            new Snapshots().take(this.#machine, this.#scheduler.memories(), this.#clock).parts,
          )
        );
      case 'variables':
        return 'custom';
      case 'restore':
        return this.#restore(decodeValue(item.state) as Uint8Array | undefined);
      case 'retire':
        return this.#retire();
      case 'inherit':
        return this.#boot(item.state === null ? [] : (decodeValue(item.state) as Files));
    }
  }

  /** Takes effect when the programs start, or their state is restored. */
  setLayers(layers: readonly Layer[]): void {
    this.#layers = layers;
  }

  memoryBytes(): number {
    const scheduler = this.#scheduler;
    return (
      scheduler?.machine.processes.reduce(
        (sum, process) => sum + scheduler.memoryBytes(process),
        scheduler.machine.room.held,
      ) ?? 0
    );
  }

  get #machine(): Machine {
    return this.#scheduler!.machine;
  }

  /** Undefined unless the programs are running and accept input. */
  get #input(): Pipe | undefined {
    if (this.#scheduler === undefined || this.#machine.processes.some(hasFailed)) return undefined;
    const input = entryAt(this.#machine.root, inputPath);
    return typeof input === 'object' && input.kind === 'pipe' && input.readers > 0
      ? input
      : undefined;
  }

  #enter({ at, chance }: ClockAndSeed, place: number): void {
    this.#random = itemRandom(chance, place);
    this.#clock = Math.max(this.#clock, Math.floor(at) - this.#sleptMs());
  }

  #sleptMs(): number {
    return Number((this.#scheduler?.machine.slept ?? 0n) / millisecond);
  }

  async #call(text: unknown): Promise<string> {
    if (typeof text !== 'string')
      throw new ProgramError('TypeError', 'A call to a compiled app must be a line of text.');
    // A program that has exited restarts, with its files.
    if (this.#input === undefined) await this.#boot(this.#files());
    const [machine, input] = [this.#machine, this.#input];
    if (input !== undefined) {
      const now = BigInt(this.#clock) * millisecond + machine.slept;
      for (const thread of machine.threads.values())
        if (thread.until !== undefined && thread.until <= now)
          resumeThread(machine, thread, 'late');
      // A start-up banner is not part of the reply.
      machine.output.size = 0;
      writePipe(machine.room, input, encoder.encode(text.endsWith('\n') ? text : `${text}\n`));
      wake(machine, pipeKey(input));
      await this.#untilIdle(input);
    }
    return decoder.decode(contentOf(machine.output)).replace(/\r?\n$/, '');
  }

  async #boot(files: Files): Promise<void> {
    const options = {
      outputMax,
      filesMax: this.context.memoryMiB * 2 ** 20,
      sideBySide: true,
      layers: this.#layers,
      timeZone: this.context.timeZone,
    };
    const machine = machineFor(
      this.line,
      await commandInputOf(this.line, ''),
      this.shared,
      options,
    );
    for (const [path, content] of files) {
      // The new version's own files take precedence.
      if (typeof entryAt(machine.root, path) === 'object') continue;
      if (content === null) addFolder(machine, path);
      else addEntry(machine, path, newFile(machine, content.slice()));
    }
    const input = { ...newPipe(machine, Infinity), writers: 1 };
    addEntry(machine, inputPath, input);
    machine.processes[0]!.open[0] = openEntry(input, '/dev/stdin');
    this.meter.processes += machine.processes.length;
    this.#clock += this.#sleptMs();
    this.#scheduler = new Scheduler(machine, this.programs, this.#host);
    await this.#untilIdle(input);
  }

  #restore(snapshot: Uint8Array | undefined): void {
    if (!snapshot) return;
    const { machine, memories, beside } = restoreSnapshot([snapshot]);
    const room = { ...machine.room, max: this.context.memoryMiB * 2 ** 20 };
    changeLayers(machine, this.#layers);
    this.#clock = beside as number;
    this.#scheduler = new Scheduler({ ...machine, room }, this.programs, this.#host, memories);
  }

  /**
   * Closes the input, as Ctrl-D does, and returns the files that remain, however the programs
   * react.
   */
  async #retire(): Promise<Files> {
    const input = this.#input;
    if (input !== undefined) {
      input.writers = 0;
      wake(this.#machine, pipeKey(input));
      const polls = this.#machine.polls + retirePollsMax;
      while (this.#scheduler!.run({ polls }) === 'outside') await this.#bytes.fetchMissing();
    }
    return this.#files();
  }

  #files(): Files {
    return this.#scheduler === undefined ? [] : filesIn(this.#machine.root, '');
  }

  /** @throws ProgramError if a program fails */
  async #untilIdle(input: Pipe): Promise<void> {
    const machine = this.#machine;
    const quietAt = machine.slept + quietNs;
    const waitsForInput = () =>
      machine.waiting.some((id) => machine.threads.get(id)!.waitsFor === pipeKey(input));
    const mayPassTime = (aheadNs: bigint) =>
      !waitsForInput() || (machine.output.size === 0 && machine.slept + aheadNs <= quietAt);
    while (this.#scheduler!.run({ mayPassTime }) === 'outside') await this.#bytes.fetchMissing();
    const failed = machine.processes.find(hasFailed);
    if (failed !== undefined)
      throw errorOf(machine, failed, new StderrBuffer(() => undefined), this.context.memoryMiB);
    if (machine.threads.size === 0 || waitsForInput()) return;
    // Makes the next call restart the programs.
    input.readers = 0;
    throw new ProgramError('Stopped', 'Deadlock: the programs wait for each other.');
  }
}

const hasFailed = ({ ended }: Process) => ended !== undefined && ended.exitCode !== 0;

const filesIn = (folder: Folder, before: string): Files =>
  [...folder.entries].flatMap(([name, entry]): Files => {
    const path = `${before}/${name}`;
    if (entry.kind === 'folder') return [[path, null], ...filesIn(entry, path)];
    return entry.kind === 'file' ? [[path, contentOf(entry)]] : [];
  });
