// One Python and the job's module in it. program.py is the other half.
import type { PyodideAPI } from 'pyodide';
import type { PyProxy } from 'pyodide/ffi';
import { itemRandom } from '../../item-random.ts';
import type { Program, Surroundings } from '../engine.ts';
import { forPython } from './values.ts';
import { Meter } from '../../meter.ts';

/** What it uses of an item's task. */
interface Task {
  readonly index: number;
  readonly args: unknown;
  progress(fraction: number): void;
  now(): number;
  random(): number;
  checkpoint(state: unknown): Promise<void>;
  readonly restored: unknown;
}

/** The functions of program.py. */
interface ProgramModule extends PyProxy {
  open_job(source: string, functions: object): void;
  set_args(args: unknown): void;
  restore(saved: unknown): void;
  run(index: number, item: unknown): unknown;
}

/** What Pyodide's `loadPackage` does with a file that it has fetched. */
interface Installer {
  readonly sitePackages: string;
  install(content: Uint8Array, fileName: string, directory: string, metadata: ReadonlyMap<string, string>): Promise<void>;
}

/** The item that is computed now. */
let task: Task | undefined;

/**
 * Python's clock, and all that it takes for chance (`random`, numpy's generators, `os.urandom`), follow the item's task. So an item gives the
 * same result everywhere. Clocks that only measure go on as they do.
 */
export function followTask(): void {
  const { now } = Date;
  const beforeItems = itemRandom('0'.repeat(64), 0);
  Date.now = () => task?.now() ?? now();
  const getRandomValues = (view: Uint8Array) => {
    const random = task?.random ?? beforeItems;
    // Whole words: a generator takes 2 496 bytes to start, and Python's own starts anew with each item.
    const words = new Uint32Array(Math.ceil(view.length / 4));
    for (let i = 0; i < words.length; i++) words[i] = random() * 2 ** 32;
    view.set(new Uint8Array(words.buffer, 0, view.length));
    return view;
  };
  Object.defineProperty(crypto, 'getRandomValues', { value: getRandomValues });
}

/** Runs the job's module. @throws what is wrong with it, with a name, a message and a traceback */
export async function openProgram(around: Surroundings, start: () => Promise<PyodideAPI>): Promise<Program> {
  let heap: { readonly HEAP8: Int8Array };
  let running: Program | undefined = await opened();

  async function opened(): Promise<Program> {
    const python = await start();
    heap = (python as unknown as { readonly _module: typeof heap })._module;
    await putFiles(python, around);
    return programIn(python, around, () => (running = undefined));
  }

  return {
    meter: new Meter({ memory: true }),
    memoryBytes: () => heap.HEAP8.length,
    run: (item, itsTask) => {
      if (running !== undefined) return running.run(item, itsTask);
      // The item before this one took Python down with it.
      return opened().then((program) => (running = program).run(item, itsTask));
    },
  };
}

/** The submitter's files stand where `open(path)` finds them; wheels where `import` does. */
async function putFiles(python: PyodideAPI, { shared, read }: Surroundings): Promise<void> {
  const { FS } = python;
  const { install, sitePackages } = (python as unknown as { readonly _api: Installer })._api;
  for (const [place, { role, path, bytes }] of shared.entries()) {
    const content = bytes === 0 ? new Uint8Array(0) : await read(place, 0, bytes);
    if (role === 'package') {
      // A few packages need a library that is no wheel.
      await install(content, path, path.endsWith('.zip') ? '/usr/lib' : sitePackages, new Map());
      continue;
    }
    if (path.includes('/')) FS.mkdirTree(path.slice(0, path.lastIndexOf('/')));
    FS.writeFile(path, content, { canOwn: true });
  }
}

function programIn(python: PyodideAPI, around: Surroundings, onCrash: () => void): Program {
  let failure: object | undefined;
  const check = () => {
    if (failure === undefined) return;
    const thrown = failure;
    failure = undefined;
    throw thrown;
  };
  const program = python.pyimport('lull_program') as ProgramModule;
  program.open_job(around.code, {
    fail: (name: string, message: string, stack: string) => void (failure = { name, message, stack }),
    progress: (fraction: number) => task?.progress(fraction),
    log: around.log,
    checkpoint: (state: unknown) => void task?.checkpoint(state),
    now: () => task?.now() ?? 0,
    random: () => task?.random() ?? 0,
    date: (ms: number) => new Date(ms),
    map: (entries: [unknown, unknown][]) => new Map(entries),
    set: (values: unknown[]) => new Set(values),
    file: (bytes: Uint8Array<ArrayBuffer>, name: string, type: string) => new File([bytes], name, { type }),
  });
  check();

  const { run } = program;
  const compute = (item: unknown): unknown => {
    let value: unknown;
    try {
      value = run(task!.index, item);
    } catch (thrown) {
      // What the code raises comes by `fail`.
      onCrash();
      throw { name: 'PythonCrash', message: `Python itself crashed: ${(thrown as Error).message}`, stack: '' };
    }
    if (failure !== undefined) check();
    return isProxy(value) ? awaited(value) : value;
  };
  const awaited = async (promise: PyProxy & PromiseLike<unknown>) => {
    const value = await promise;
    promise.destroy();
    check();
    return value;
  };

  let argsAreSet = false;
  let wasRestored = false;
  return {
    run(item, itsTask) {
      task = itsTask as Task;
      const given = forPython(item);
      if (!argsAreSet || given instanceof Promise || task.restored !== undefined || wasRestored) return withFiles(given, task);
      return compute(given);
    },
  };

  /** Also with what only the first item needs, or one that goes on from a checkpoint and the one after it. */
  async function withFiles(item: unknown, { args, restored }: Task) {
    if (!argsAreSet) program.set_args(await forPython(args));
    argsAreSet = true;
    if (wasRestored || restored !== undefined) program.restore(await forPython(restored));
    wasRestored = restored !== undefined;
    return compute(await item);
  }

  function isProxy(value: unknown): value is PyProxy & PromiseLike<unknown> {
    return value instanceof python.ffi.PyProxy;
  }
}
