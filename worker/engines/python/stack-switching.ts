// Suspends a running interpreter where CPython polls for signals: after each time slice, so that the
// Worker can be paused, and while Python waits. No signal is raised and no Python code runs for it.
// Pyodide's own stack switching would be visible: it runs other tasks meanwhile, and forgets context
// variables, such as the precision of `decimal`, after each call.
import type { PyCallable } from 'pyodide/ffi';
import { sliceMs } from '../../../web/protocol/sandbox/frame-messages.ts';
import { jspi, suspensionPoint } from './suspension-point.ts';

type Instantiate = (imports: WebAssembly.Imports, done: unknown) => unknown;
type Apply<T> = (callable: number, args: unknown[], count: number, names: [], named: 0) => T;

interface EmscriptenModule {
  readonly API: { fatal_error(error: unknown): never };
  readonly HEAP32: Int32Array;
  readonly __PyRuntime: number;
  readonly __PyEM_EMSCRIPTEN_TRAMPOLINE_OFFSET: number;
  readonly _Py_EMSCRIPTEN_SIGNAL_HANDLING: number;
  /** The address of the number of calls, loop iterations and checks by C code until the next poll. */
  readonly __Py_emscripten_signal_clock: number;
  readonly __pyproxy_apply: Apply<unknown>;
  /** What that returns if Python has raised an exception. */
  readonly error: unknown;
  _pythonexc2js(): never;
  _Py_IncRef(object: number): void;
  _Py_DecRef(object: number): void;
  PyProxy_getPtr(proxy: unknown): number;
  callPyObject(callable: number, args: unknown[]): unknown;
  callPyObjectMaybePromising(callable: number, args: unknown[]): Promise<unknown>;
}

/** Cheaper than `performance.now`. Captured before it is redirected to the job's clock. */
const wallMs = Date.now;
/** What CPython resets its countdown to, before a periodic poll. */
const defaultSteps = 50;

export class StackSwitcher {
  #module!: EmscriptenModule;
  #apply!: Apply<Promise<unknown>>;
  #nextTurn!: () => Promise<void>;
  #trampoline = 0;
  #heap: Int32Array = new Int32Array(0);
  #countdown = 0;
  #steps = 0;
  #polledAt = 0;
  /** Set by the first poll of a slice: on a busy machine, yielding can take longer than a slice. */
  #sliceBegan = 0;
  #awaited: Promise<void> | undefined;
  /** What the poll in progress waits for, if not for the next turn. */
  #next: Promise<void> | undefined;
  #lastCall: Promise<unknown> = Promise.resolve();
  #calls = 0;

  /** Whether a call is suspended or queued. */
  get isBusy(): boolean {
    return this.#calls > 0;
  }

  /** Emscripten's settings, with a suspension point as the import that asks for a signal. */
  linkedInto<Settings extends object>(settings: Settings): Settings {
    const { instantiateWasm } = settings as { instantiateWasm: Instantiate };
    const poll = suspensionPoint(
      () => this.#isDue(),
      () => this.#next ?? this.#nextTurn(),
    );
    const instantiate: Instantiate = (imports, done) => {
      imports['env']!['_Py_CheckEmscriptenSignals_Helper'] = poll;
      return instantiateWasm(imports, done);
    };
    return Object.assign(settings, { instantiateWasm: instantiate });
  }

  /**
   * Call it before the snapshot is restored. CPython calls C functions through a trampoline, and a
   * snapshot made in Node 20 selects the one in JavaScript, whose frames cannot be suspended.
   */
  attach(module: object): void {
    this.#module = module as EmscriptenModule;
    this.#trampoline = this.#module.HEAP32[this.#trampolineSlot()]!;
  }

  /** Call it once Python has started. Returns false if this browser cannot suspend it after all. */
  enable(nextTurn: () => Promise<void>): boolean {
    if (this.#trampoline === 0) return false;
    const module = this.#module;
    this.#nextTurn = nextTurn;
    this.#apply = jspi!.promising(module.__pyproxy_apply);
    this.#countdown = module.__Py_emscripten_signal_clock / 4;
    module.HEAP32[this.#trampolineSlot()] = this.#trampoline;
    module.HEAP32[module._Py_EMSCRIPTEN_SIGNAL_HANDLING / 4] = 1;
    // asyncio's callbacks have no arguments. The others handle rejections, and may return a future.
    module.callPyObjectMaybePromising = async (callable, args) =>
      args.length === 0 ? this.#enqueue(callable, args) : module.callPyObject(callable, args);
    return true;
  }

  /** Calls never interleave, so `callable` must not return an awaitable: it would wait for itself. */
  call(callable: PyCallable, args: unknown[]): Promise<unknown> {
    // The runtime yields between items.
    this.#sliceBegan = 0;
    return this.#enqueue(this.#module.PyProxy_getPtr(callable), args);
  }

  /**
   * For a function that Python has called: Python polls as soon as it returns, and then waits for
   * `promise`, unless its stack cannot be suspended.
   */
  blockOn(promise: Promise<void> | undefined): void {
    this.#awaited = promise;
    this.#module.HEAP32[this.#countdown] = 0;
  }

  #enqueue(callable: number, args: unknown[]): Promise<unknown> {
    const module = this.#module;
    module._Py_IncRef(callable);
    this.#calls++;
    const run = async () => {
      const result = await this.#apply(callable, args, args.length, [], 0).catch(
        module.API.fatal_error,
      );
      this.#calls--;
      module._Py_DecRef(callable);
      return result === module.error ? module._pythonexc2js() : result;
    };
    return (this.#lastCall = this.#lastCall.then(run, run));
  }

  #isDue(): boolean {
    // Growing the memory detaches its views.
    if (this.#heap.length === 0) this.#heap = this.#module.HEAP32;
    const now = wallMs();
    // Slow steps, such as calls to NumPy, are each followed by a poll.
    this.#steps = now - this.#polledAt > 1 ? 0 : Math.min(this.#steps + 1, defaultSteps - 1);
    this.#heap[this.#countdown] = this.#steps;
    this.#polledAt = now;
    this.#sliceBegan ||= now;
    if (this.#awaited === undefined && Math.abs(now - this.#sliceBegan) < sliceMs) return false;
    this.#sliceBegan = 0;
    this.#next = this.#awaited;
    this.#awaited = undefined;
    return true;
  }

  #trampolineSlot(): number {
    const { HEAP32, __PyRuntime, __PyEM_EMSCRIPTEN_TRAMPOLINE_OFFSET } = this.#module;
    return (__PyRuntime + HEAP32[__PyEM_EMSCRIPTEN_TRAMPOLINE_OFFSET / 4]!) / 4;
  }
}
