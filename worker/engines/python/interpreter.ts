// A Python interpreter with a job's packages. It can serve the submitter's next job too.
import type { PyodideAPI } from 'pyodide';
import type { PyCallable } from 'pyodide/ffi';
import type { EngineContext } from '../engine.ts';
import { allowAnyFileName } from './allow-any-file-name.ts';
import type { BytecodeCache } from './bytecode-cache.ts';
import { FileJournal } from './file-journal.ts';
import { installPackages } from './install-packages.ts';
import { linkSystemZones } from './link-system-zones.ts';
import type { CLibrary } from './local-time.ts';
import matplotlibBackend from './matplotlib_backend.py?raw';
import { RestorePoint } from './restore-point.ts';
import { speedUpLinking } from './speed-up-linking.ts';
import type { StackSwitcher } from './stack-switching.ts';

interface Internals {
  readonly _module: CLibrary & { readonly HEAP8: Int8Array };
  readonly _api: {
    readonly sitePackages: string;
    on_fatal(error: unknown): void;
  };
}

/** A later state than the one to rewind to, in which these modules have been imported. */
interface Preloaded {
  readonly modules: string;
  readonly point: RestorePoint;
  /** That state's `Worker` keeps it. */
  readonly journal: FileJournal;
}

/** The most memory that a rewind may leave allocated and unneeded. */
const leftoverBytesMax = 64 * 2 ** 20;

export class Interpreter {
  /** Python can catch a crash in a nested call, after which Pyodide turns crashes into `undefined`. */
  fatalError: unknown;
  /** How many random numbers it took to start it and install the packages. */
  startDraws = 0;
  readonly #internals: Internals;
  #restorePoint: RestorePoint | undefined;
  #preloaded: Preloaded | undefined;

  /** `switcher` is undefined if the browser cannot suspend Python. */
  constructor(
    readonly python: PyodideAPI,
    readonly switcher: StackSwitcher | undefined,
  ) {
    this.#internals = python as unknown as Internals;
    this.#internals._api.on_fatal = (error) => (this.fatalError = error);
    allowAnyFileName(python);
    speedUpLinking(this.#internals._module);
  }

  get library(): CLibrary {
    return this.#internals._module;
  }

  get memoryBytes(): number {
    return this.#internals._module.HEAP8.length;
  }

  /** Makes a call of a Python function suspendable, if the browser can. */
  suspendable<Args extends unknown[]>(call: (...args: Args) => unknown): typeof call {
    const { switcher } = this;
    return switcher ? (...args) => switcher.call(call as PyCallable, args) : call;
  }

  async install(context: EngineContext, cache: BytecodeCache | undefined): Promise<void> {
    const { sitePackages } = this.#internals._api;
    this.python.FS.writeFile(`${sitePackages}/lull_matplotlib.py`, matplotlibBackend);
    await installPackages(this.python, context, sitePackages);
    linkSystemZones(this.python, sitePackages);
    if (cache !== undefined)
      this.#function('lull_cached_imports.cache_imports')(sitePackages, cache);
  }

  /** Does what all jobs with these packages begin with, and makes that the state to rewind to. */
  async prepareForReuse(): Promise<void> {
    // No change to the Worker's realm can be undone.
    const onJavaScriptImport = () => (this.#restorePoint = undefined);
    await this.suspendable(this.#function('lull_program.prepare_for_reuse'))(onJavaScriptImport);
    this.#restorePoint = new RestorePoint(this.python);
  }

  /**
   * Call it in the state to rewind to. Imports the modules, which takes milliseconds if the previous
   * job had the same ones.
   */
  async preload(modules: readonly string[]): Promise<void> {
    if (this.#preloaded?.modules === modules.join() && this.#preloaded.point.rewind()) return;
    this.#preloaded = undefined;
    if (modules.length === 0) return;
    const journal = new FileJournal(this.python);
    // The state outlives this job, so it must not refer to its log.
    const functions = { fileJournal: () => journal, windowsPaths: null, log: () => undefined };
    const preload = this.suspendable(this.#function('lull_program.preload'));
    if ((await preload(functions, ...modules)) !== true) return;
    const point = new RestorePoint(this.python, this.#restorePoint);
    this.#preloaded = { modules: modules.join(), point, journal };
  }

  /** How much its memory has grown since the state to rewind to, other than for preloading. */
  get grownBytes(): number {
    const first = this.#restorePoint;
    if (first === undefined) return 0;
    return first.grownBytes - ((this.#preloaded?.point ?? first).heapEnd - first.heapEnd);
  }

  /** Returns whether it is as before the job's code ran. */
  rewind(leftoverBytes: number): boolean {
    const point = this.#restorePoint;
    if (point === undefined || this.fatalError !== undefined || this.switcher?.isBusy) return false;
    this.#preloaded?.journal.take();
    return leftoverBytes <= leftoverBytesMax && point.rewind();
  }

  #function(name: string): PyCallable {
    return this.python.pyimport(name) as PyCallable;
  }
}
