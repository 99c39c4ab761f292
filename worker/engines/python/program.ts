// Loads a job's module into a Python interpreter and runs its items. program.py is the Python side.
import type { PyodideAPI } from 'pyodide';
import type { PyProxy } from 'pyodide/ffi';
import { encodedPythonValue } from '../../../web/lib/encoding/encoded-python-value.ts';
import { decodeItemForPython } from '../../../web/data/values/python/decode-item.ts';
import { encodePlain } from '../../../web/lib/encoding/value-codec.ts';
import {
  pythonCrash,
  spentInterpreter,
  stackOverflow,
} from '../../../web/protocol/jobs/interpreter-crash.ts';
import type { ClockState } from '../../item/clock.ts';
import type { Program, EngineContext } from '../engine.ts';
import { BytecodeCache } from './bytecode-cache.ts';
import { FileJournal } from './file-journal.ts';
import { Environment } from './redirect-time-and-entropy.ts';
import type { Interpreter } from './interpreter.ts';
import { LocalTime, zoneOf } from './local-time.ts';
import { PackedMount } from './packed-mount.ts';
import { preloadsOf } from './preloads.ts';
import { encodedInputOf, forPython } from './values.ts';
import { WindowsPaths } from './windows-paths.ts';
import { Meter } from '../../item/usage-meter.ts';

/** The part of an item's task that this engine uses. */
interface Task {
  readonly index: number;
  readonly args: unknown;
  progress(fraction: number): void;
  now(): number;
  random(): number;
  checkpoint(state: unknown): Promise<void>;
  readonly restored: unknown;
}

interface Checkpoint {
  readonly state: unknown;
  readonly clock?: ClockState | undefined;
}

/** The functions of program.py. */
interface ProgramModule extends PyProxy {
  open_job(
    source: string,
    functions: object,
    version: number,
    checked: boolean,
    votes: number,
    seeded: boolean,
    secretSeed: string,
    epochMs: number,
    keepFiles: boolean,
  ): unknown;
  set_args(args: unknown): void;
  restore(saved: unknown): void;
  run(index: number, item: unknown, isEncoded: boolean): unknown;
}

/** A job's module in one interpreter. */
interface LoadedModule extends Pick<Program, 'run'> {
  /** It has run as many items as its `_calls_max` allows, or one has spoiled it. */
  isRetired(): boolean;
}

/** Stands in for an interpreter whose memory only the end of its Worker can free. */
const spent: LoadedModule = { run: () => Promise.reject(spentInterpreter), isRetired: () => false };

/** About how long an interpreter takes to start. */
const startMs = 2_000;
/** A memory grows in steps, the last of which may end this far below its limit. */
const fullShare = 0.9;

/** The task of the running item. */
let task: Task | undefined;
/** What the previous job has left for the next. */
let rewound: Interpreter | undefined;
let bytecode: BytecodeCache | undefined;

/** Runs the job's module. @throws the load error, with a name, a message and a traceback */
export async function openProgram(
  context: EngineContext,
  start: () => Promise<Interpreter>,
): Promise<Program> {
  let interpreter!: Interpreter;
  let running: LoadedModule | undefined;
  let mount: PackedMount | undefined;
  let wastedMs = 0;
  bytecode ??= context.codeCache && new BytecodeCache(context.codeCache);
  // Waiting for a file must not use up the time for which a seeded item's clock is repeatable.
  const elapsed = () => context.elapsed() - (mount?.waitedMs ?? 0);
  const environmentAfter = (draws: number) => Environment.activate({ ...context, elapsed }, draws);
  const dataBytes = context.shared
    .filter(({ role }) => role !== 'package')
    .reduce((sum, { bytes }) => sum + bytes, 0);
  // The state to rewind to is taken before the module runs, so only its text can ask for one.
  const mayRewind = context.isRewindable === true || /^_calls_max = /m.test(context.code);

  async function opened(): Promise<LoadedModule> {
    let environment = environmentAfter(0);
    const isNew = rewound === undefined;
    [interpreter, rewound] = [rewound ?? (await start()), undefined];
    bytecode?.beginLoad(interpreter.switcher);
    if (isNew) {
      await interpreter.install(context, bytecode);
      interpreter.startDraws = environment.loadDraws;
      if (mayRewind) await interpreter.prepareForReuse();
    }
    await interpreter.preload(preloadsOf(context));
    // The job must load with the same random numbers in all its interpreters, new or rewound.
    if (mayRewind) environment = environmentAfter(interpreter.startDraws);
    const { python, switcher } = interpreter;
    const zone = zoneOf(context);
    environment.localTime = zone && new LocalTime(zone, interpreter.library);
    // Also discards an unfinished line of the previous job.
    python.setStdout({ batched: context.log });
    python.setStderr({ batched: context.log });
    mount = context.packed && new PackedMount(python, context.packed, context.elapsed, switcher);
    await putFiles(python, context);
    running = await programIn(
      interpreter,
      context,
      environment,
      mount,
      (successor) => (running = successor),
    );
    return running;
  }

  /**
   * Repeats `attempt` until it misses no packed file. It needs a new interpreter each time, because
   * the code may have swallowed the error and left something wrong in a global.
   */
  async function untilNothingIsMissed(attempt: () => unknown): Promise<unknown> {
    for (;;) {
      const began = context.elapsed();
      const outcome = Promise.resolve().then(attempt);
      await outcome.catch(() => undefined);
      const missed = [...(mount?.missed ?? [])];
      if (missed.length === 0) return outcome;
      running = mount = undefined;
      wastedMs += context.elapsed() - began;
      await context.packed!.fetchForRestart(missed, wastedMs + startMs);
    }
  }

  function rewind(leftoverBytes: number): boolean {
    // A rewind drops the response that the next load would wait for.
    if (bytecode?.isFetching() || running === undefined || running === spent) return false;
    if (!interpreter.rewind(leftoverBytes)) return false;
    [rewound, running, task] = [interpreter, undefined, undefined];
    return true;
  }

  /** A new sandbox takes over if that fails, and reports what is wrong with the module. */
  async function renewed(): Promise<LoadedModule> {
    // The memory that it has grown by is no leftover, since the next items use it again.
    if (!rewind(dataBytes)) return (running = spent);
    context.cancelTimers?.();
    return opened().catch(() => (running = spent));
  }

  const run: Program['run'] = (item, itemTask) => {
    if (running?.isRetired()) return renewed().then((program) => program.run(item, itemTask));
    if (running !== undefined) return running.run(item, itemTask);
    // The interpreter has crashed, or was discarded.
    return opened().then((program) => program.run(item, itemTask));
  };

  await untilNothingIsMissed(opened);
  return {
    meter: new Meter({ memory: true }),
    decode: decodeItemForPython,
    clockReadsNow: true,
    memoryBytes: () => interpreter.memoryBytes,
    canPause: interpreter.switcher !== undefined,
    rewind: () => rewind(interpreter.grownBytes + dataBytes),
    run:
      context.packed === undefined
        ? run
        : (item) => untilNothingIsMissed(() => run(item, context.restartItem!())),
  };
}

/** Writes shared files where `open(path)` finds them. */
async function putFiles({ FS }: PyodideAPI, { shared, read }: EngineContext): Promise<void> {
  for (const [fileIndex, { role, path, bytes, modified }] of shared.entries()) {
    if (role === 'pack' || role === 'listing' || role === 'package') continue;
    const content = bytes === 0 ? new Uint8Array(0) : await read(fileIndex, 0, bytes);
    if (path.includes('/')) FS.mkdirTree(path.slice(0, path.lastIndexOf('/')));
    FS.writeFile(path, content, { canOwn: true });
    if (modified !== undefined) FS.utime(path, modified, modified);
  }
}

async function programIn(
  interpreter: Interpreter,
  context: EngineContext,
  environment: Environment,
  mount: PackedMount | undefined,
  onUnusable: (successor?: LoadedModule) => void,
): Promise<LoadedModule> {
  const { python, switcher } = interpreter;
  /** After a miss, nothing that the code does may leave the interpreter. */
  const isValid = () => mount === undefined || mount.missed.size === 0;
  let failure: object | undefined;
  let items = 0;
  /** A refused item may have left something wrong in the interpreter. */
  let isSpoiled = false;
  /** The item has run out of memory, which is its own fault only if it is the first. */
  const outOfMemory = () => {
    if (items <= 1) return;
    failure = spentInterpreter;
    onUnusable(spent);
  };
  const check = () => {
    if (failure === undefined) return;
    const thrown = failure;
    failure = undefined;
    throw thrown;
  };
  const program = python.pyimport('lull_program') as ProgramModule;
  const functions = {
    fail: (name: string, message: string, stack: string) =>
      void (failure ??= { name, message, stack }),
    outOfMemory,
    retire: () => void (isSpoiled = true),
    progress: (fraction: number) => task?.progress(fraction),
    log: (line: string) => void (isValid() && context.log(line)),
    checkpoint: (state: unknown) => {
      if (!isValid()) return;
      void task?.checkpoint({ state, clock: environment.clockState() } satisfies Checkpoint);
    },
    suspend: (ms: number) =>
      switcher?.blockOn(ms > 0 ? new Promise((wake) => setTimeout(wake, ms)) : undefined),
    slept: (seconds: number) => environment.slept(seconds),
    announceReading: (reader: string, isFirst: boolean) =>
      environment.announceReading(reader, isFirst),
    fileJournal: () => new FileJournal(python),
    windowsPaths: (drive: string) => new WindowsPaths(python, drive),
    encode: encodePlain,
    now: () => task?.now() ?? 0,
    random: () => task?.random() ?? 0,
  };
  const itemsMax = await interpreter.suspendable(program.open_job)(
    context.code,
    functions,
    context.version ?? 3,
    context.checked === true,
    context.votes ?? 0,
    context.seeded === true,
    context.secretSeed ?? context.seed,
    context.epochMs,
    context.keepFiles === true,
  );
  check();

  const run = interpreter.suspendable(program.run);
  const resultOf = (value: unknown) =>
    value instanceof Uint8Array ? encodedPythonValue(value) : value;
  // Python exceptions arrive through `fail`, so whatever is thrown is a crash.
  const crash = (thrown: unknown): never => {
    onUnusable();
    // A full interpreter may be unable to report its error.
    const isFull = interpreter.memoryBytes >= fullShare * context.memoryMiB * 2 ** 20;
    if (isFull || failure === spentInterpreter) outOfMemory();
    if (failure === spentInterpreter) check();
    if (/call stack|too much recursion/i.test((thrown as Error).message)) throw stackOverflow;
    throw pythonCrash((thrown as Error).message);
  };
  const compute = (item: unknown): unknown => {
    let value: unknown;
    try {
      const encoded = encodedInputOf(item);
      value = run(task!.index, encoded ?? item, encoded !== undefined);
    } catch (thrown) {
      crash(thrown);
    }
    return value instanceof Promise ? value.then(returned, crash) : returned(value);
  };
  const returned = (value: unknown): unknown => {
    if (interpreter.fatalError !== undefined) crash(interpreter.fatalError);
    if (failure !== undefined) check();
    return isProxy(value) ? awaited(value) : resultOf(value);
  };
  const awaited = async (boxed: PyProxy) => {
    const promise = boxed['value'] as PyProxy & PromiseLike<unknown>;
    const value = await promise;
    boxed.destroy();
    check();
    return resultOf(value);
  };

  let argsAreSet = false;
  let wasRestored = false;
  return {
    isRetired: () => isSpoiled || (typeof itemsMax === 'number' && items >= Math.max(1, itemsMax)),
    run(item, itemTask) {
      items++;
      task = itemTask as Task;
      const input = forPython(item);
      if (!argsAreSet || input instanceof Promise || task.restored !== undefined || wasRestored)
        return withFiles(input, task);
      environment.beginItem(task);
      return compute(input);
    },
  };

  /** The slow path: for items with files, the first item, a resumed item and the one after it. */
  async function withFiles(item: unknown, itemTask: Task) {
    const { args, restored } = itemTask;
    const checkpoint = restored as Checkpoint | undefined;
    if (!argsAreSet) await interpreter.suspendable(program.set_args)(await forPython(args));
    check();
    argsAreSet = true;
    if (wasRestored || restored !== undefined) program.restore(await forPython(checkpoint?.state));
    wasRestored = restored !== undefined;
    environment.beginItem(itemTask, checkpoint?.clock);
    return compute(await item);
  }

  function isProxy(value: unknown): value is PyProxy {
    return value instanceof python.ffi.PyProxy;
  }
}
