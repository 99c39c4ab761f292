// The WASI engine. Runs a command line of WASI preview 1 programs once per item, with fresh
// processes and files. If all programs are stoppable (worker/rewriter), they run concurrently and
// an item can migrate at any instant. Otherwise they run in sequence, which they cannot observe.
import { equalBytes } from '../../web/lib/bytes/bytes.ts';
import { commandError } from '../../web/data/values/wasi/command-line-check.ts';
import {
  parseCommandLine,
  type CommandLine,
} from '../../web/data/values/wasi/command-line-parser.ts';
import {
  readStoppableMetadata,
  stoppableSection,
  stoppableVersion,
} from '../../web/data/values/wasi/stoppable-format.ts';
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import type { SaveOptions } from '../../web/protocol/sandbox/sandbox-types.ts';
import { decodeItem } from '../../web/data/values/table-row-codec.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import {
  isThreaded,
  threadsNeedStoppableMessage,
} from '../../web/data/values/wasi/program-check.ts';
import { LoadError } from '../item/describe-error.ts';
import { absolutePath } from '../machine/file-system.ts';
import { changeLayers, formatFileUsage } from '../machine/syscall-layers.ts';
import { filesBelow, type Process } from '../machine/machine-state.ts';
import type { Interceptors } from '../machine/interceptor-types.ts';
import type { MachineProgram } from '../machine/thread-scheduler.ts';
import { withExportedStart } from '../rewriter/exported-start.ts';
import { withGrowthHook } from '../rewriter/growth-hook.ts';
import { CommandApp } from './command-app.ts';
import { commandInputOf, watchesFiles } from './command-input.ts';
import { machineFor, type SharedData } from './build-command-machine.ts';
import {
  errorOf,
  outputMax,
  ProgramError,
  resultOf,
  type CommandResult,
} from './command-result.ts';
import type { EngineSnapshot } from '../machine/snapshot-codec.ts';
import type { Engine, Program, EngineContext } from './engine.ts';
import { ItemRun, type ItemTask } from './item-run.ts';
import { loadInterceptors } from './load-layer-modules.ts';
import { PreloadedState } from './preloaded-state.ts';
import { ReplayedLog } from './replayed-log.ts';
import { SharedFileCache } from './shared-file-cache.ts';
import { Meter } from '../item/usage-meter.ts';

export type { CommandResult };

const unreadItemMessage =
  'The program did not read the item from standard input. To pass it as an argument, add {} to the command.';

const engine: Engine = {
  async open(context) {
    const programs = await Promise.all(
      context.shared.flatMap(({ role, path, bytes }, file) =>
        role === 'program' || role === 'stoppable'
          ? [
              context
                .read(file, 0, bytes)
                .then((content) => [path, content, role === 'program'] as const),
            ]
          : [],
      ),
    );
    const unchecked = programs.map(([path, content, isPlain]) => [path, isPlain ? content : null]);
    const error = commandError(
      context.code,
      Object.fromEntries(unchecked) as Record<string, Uint8Array | null>,
    );
    if (error !== undefined) throw new LoadError(error);
    const threaded = programs.find(([, content, isPlain]) => isPlain && isThreaded(content));
    if (threaded !== undefined)
      throw new LoadError(`${threaded[0]} ${threadsNeedStoppableMessage}`);
    const line = parseCommandLine(context.code);
    const used = programs.filter(([path]) => line.commands.some(({ program }) => program === path));
    const compiled = await Promise.all(
      used.map(async ([path, bytes]) => [path, await programOf(bytes)] as const),
    );
    const shared = context.shared.flatMap(({ role, ...rest }, file) =>
      role === 'data' ? [{ ...rest, file }] : [],
    );
    const interceptors = await loadInterceptors(context.moduleUrls);
    return context.app
      ? new CommandApp(context, line, new Map(compiled), shared, interceptors)
      : new CommandProgram(context, line, new Map(compiled), shared, interceptors);
  },
};
export default engine;

async function programOf(bytes: Uint8Array<ArrayBuffer>): Promise<MachineProgram> {
  const inert = WebAssembly.validate(bytes) ? withExportedStart(bytes) : undefined;
  const module = await WebAssembly.compile(inert === undefined ? bytes : withGrowthHook(inert));
  const facts = readStoppableMetadata(WebAssembly.Module.customSections(module, stoppableSection));
  if (facts !== undefined && facts.version !== stoppableVersion)
    throw new LoadError(
      'The program was made stoppable by another version of Lull. Reload the page and submit the job again, or repeat "lull prepare".',
    );
  return { module, facts, isInert: inert !== undefined };
}

class CommandProgram implements Program {
  readonly meter = new Meter({ files: true, memory: true, system: true });
  /** From manifest version 3 on, a table row keeps its cells as written. */
  readonly decode = (bytes: Uint8Array) =>
    this.context.version === undefined ? decodeValue(bytes) : decodeItem(bytes);
  readonly #bytes: SharedFileCache;
  readonly #concurrent: boolean;
  #currentRun: ItemRun | undefined;
  #preloaded: PreloadedState | undefined;
  #layers: readonly Layer[] = [];

  constructor(
    private readonly context: EngineContext,
    private readonly line: CommandLine,
    private readonly programs: ReadonlyMap<string, MachineProgram>,
    private readonly shared: readonly SharedData[],
    private readonly interceptors: Interceptors,
  ) {
    this.#bytes = new SharedFileCache(context.read, context.shared, context.packed);
    this.#concurrent = [...programs.values()].every(({ facts }) => facts !== undefined);
  }

  async run(item: unknown, task: object, from?: readonly Uint8Array[]): Promise<CommandResult> {
    const { context } = this;
    const log = new ReplayedLog(context.log);
    let wastedMs = 0;
    try {
      // A program that is not stoppable starts again when it needs a file that is not fetched yet.
      for (;;) {
        const run = await this.#begin(item, task, from, log.nextAttempt());
        this.#currentRun = run;
        // The layers may have changed since the state was saved.
        changeLayers(run.machine, this.#layers);
        const began = context.elapsed();
        const failed = await run.runToEnd();
        if (run.missed === undefined) {
          if (this.#hasIgnored(item, run, from !== undefined)) {
            // A list such as `::: 1 2 3` may only count repetitions.
            const mayCount = typeof item === 'string' && /^\d+$/.test(item);
            if (run.machine.watch && failed === undefined && !mayCount)
              throw new ProgramError('Error', unreadItemMessage);
            context.log(`Lull: ${unreadItemMessage}`);
          }
          return this.#resultOf(run, failed);
        }
        wastedMs += context.elapsed() - began;
        await context.packed!.fetchForRestart([run.missed], wastedMs);
      }
    } finally {
      this.#currentRun = undefined;
    }
  }

  preload(from: readonly Uint8Array[]): void {
    (this.#preloaded ??= new PreloadedState()).load(from, this.programs);
  }

  async reaches(
    item: unknown,
    task: object,
    from: readonly Uint8Array[],
    to: readonly Uint8Array[],
  ): Promise<boolean> {
    const claimed = await this.#begin(item, task, to);
    const repeated = await this.#begin(item, task, from.length > 0 ? from : undefined);
    if (repeated.machine.polls > claimed.machine.polls) return false;
    await repeated.catchUp(claimed.machine.polls);
    // The claimed state may have been saved within a turn, while it waited for a file.
    await claimed.catchUp(repeated.machine.polls);
    // A state may have been saved in a system call, between two polls. The next poll is an instant
    // that both machines can stop at.
    const polls = claimed.machine.polls + 1;
    return equalBytes(await repeated.stateAt(polls), await claimed.stateAt(polls));
  }

  async save(stay: boolean, options?: SaveOptions): Promise<EngineSnapshot | undefined> {
    return this.#concurrent ? this.#currentRun?.save(stay, options) : undefined;
  }

  get canPause(): boolean {
    return this.#concurrent;
  }

  setLayers(layers: readonly Layer[]): void {
    this.#layers = layers;
    if (this.#currentRun !== undefined) changeLayers(this.#currentRun.machine, layers);
  }

  /** Numbers and empty items are exempt, because they often only count repetitions. */
  #hasIgnored(item: unknown, run: ItemRun, isResumed: boolean): boolean {
    const { takesItem, from } = this.line;
    const hasReadStdin = run.machine.watch?.hasReadStdin ?? (run.hasReadStdin || isResumed);
    const isExempt = typeof item === 'number' || (item ?? '') === '';
    return !takesItem && from === undefined && !hasReadStdin && !isExempt;
  }

  #resultOf(run: ItemRun, failed: Process | undefined): CommandResult {
    const { context } = this;
    const { machine } = run;
    if (failed !== undefined)
      throw errorOf(machine, failed, run.stderrOf(failed), context.memoryMiB);
    run.flushStderr();
    if (machine.watch === undefined) this.#logUnreturnedFiles(machine);
    if (machine.memory.used.size > 0) context.log(formatFileUsage(machine.memory.used));
    return resultOf(machine);
  }

  async #begin(
    item: unknown,
    task: object,
    from: readonly Uint8Array[] | undefined,
    log = this.context.log,
  ): Promise<ItemRun> {
    const { context, line } = this;
    // A program that is not stoppable cannot wait for a fetch.
    if (!this.#concurrent) await this.#bytes.prefetch(this.shared.map(({ file }) => file));
    const fresh = async () => {
      const layers = this.#layers;
      const recording = await this.#recording(layers);
      const input = await commandInputOf(line, item, context.version, (task as ItemTask).index);
      return machineFor(line, input, this.shared, {
        ...{
          outputMax,
          filesMax: context.memoryMiB * 2 ** 20,
          sideBySide: this.#concurrent,
          layers,
        },
        interceptors: this.interceptors,
        lower: this.#bytes.lowerLayer,
        posix: context.version !== undefined,
        timeZone: context.timeZone,
        watched: watchesFiles(context.version),
        ...(recording && { recording }),
      });
    };
    const preloaded = this.#preloaded;
    this.#preloaded = undefined;
    const deps = {
      context: { ...context, log },
      programs: this.programs,
      bytes: this.#bytes,
      meter: this.meter,
      interceptors: this.interceptors,
      task: task as ItemTask,
      fresh,
      from,
    };
    return ItemRun.begin(deps, preloaded);
  }

  /** The input of the `replay` layer. */
  async #recording(layers: readonly Layer[]): Promise<Uint8Array | undefined> {
    const replay = layers.find((layer) => layer.kind === 'replay');
    if (replay === undefined) return undefined;
    const { packed } = this.context;
    const packedFile = packed?.find(absolutePath(replay.recording).slice(1));
    if (packedFile !== undefined) return packed!.read(packedFile);
    const file = this.shared.find(
      ({ path }) => absolutePath(path) === absolutePath(replay.recording),
    );
    if (file === undefined)
      throw new Error(
        `Cannot replay "${replay.recording}": the job has no shared file of that name.`,
      );
    return this.context.read(file.file, 0, file.bytes);
  }

  /** Before manifest version 5, a result has only the files in `out`. */
  #logUnreturnedFiles({ root, processes }: ItemRun['machine']): void {
    const isInherited = (id: number) => id < processes[0]!.id;
    const left = filesBelow(root).filter(
      ([path, { id }]) => !isInherited(id) && !/^(?:out|tmp|dev)\//.test(path),
    );
    const names = left.slice(0, 5).map(([path]) => path);
    if (left.length > 0)
      this.context.log(
        `Not in the result, because they are not in the folder out: ${names.join(', ')}`,
      );
  }
}
