// Routes every way in which the globals of scrub-globals.ts can call code later through the gate.
import type { ActivityGate } from './activity-gate.ts';
import type { StartTimer, Timers } from './pausable-timers.ts';

type Callback = (...args: unknown[]) => unknown;
type Scope = typeof globalThis;
type WaitAsync = (...args: unknown[]) => { async: boolean; value: unknown };

const { apply, construct, defineProperty } = Reflect;
const { stopImmediatePropagation } = Event.prototype;
const { then } = Promise.prototype;

/** The events that the browser itself sends to a Worker. */
const scopeEvents = [
  'error',
  'languagechange',
  'messageerror',
  'offline',
  'online',
  'rejectionhandled',
  'securitypolicyviolation',
  'unhandledrejection',
];

let compilations = 0;

/** The browser compiles on other threads, which no gate can hold. */
export const isCompiling = (): boolean => compilations > 0;

/** Cancels each pending timer, by its id. */
const cancels = new Map<number, () => void>();

export function cancelTimers(): void {
  for (const cancel of cancels.values()) cancel();
  cancels.clear();
}

/** Call it once, before an engine or untrusted code can retain the originals. */
export function gateGlobals(scope: Scope, gate: ActivityGate, gatedTimers: Timers): void {
  replaceTimers(scope, gatedTimers);
  gateFinalizers(scope, gate);
  gateAtomics(scope, gate);
  if (scope.WebAssembly !== undefined) gateWebAssembly(scope.WebAssembly, gate);
  // A promise looks up `then` on its value, which would run a getter on these prototypes.
  for (const type of [ArrayBuffer, scope.WebAssembly?.Module])
    if (type !== undefined) defineProperty(type.prototype, 'then', { value: undefined });
  for (const type of scopeEvents)
    scope.addEventListener(type, (event) => gate.isOpen || hideEvent(event), true);
}

/** Keeps an event from the listeners that were added later. */
export const hideEvent = (event: Event): void => apply(stopImmediatePropagation, event, []);

function replaceTimers(scope: Scope, { after, every }: Timers): void {
  let lastId = 0;
  const numbered =
    (start: StartTimer) =>
    (callback: Callback, ms = 0, ...args: unknown[]) => {
      const id = ++lastId;
      const fire = () => {
        if (start === after) cancels.delete(id);
        callback(...args);
      };
      cancels.set(id, start(ms | 0, fire));
      return id;
    };
  const setTimeout = numbered(after);
  const setInterval = numbered(every);
  const clear = (id: number) => {
    cancels.get(id | 0)?.();
    cancels.delete(id | 0);
  };
  Object.assign(scope, { setTimeout, setInterval, clearTimeout: clear, clearInterval: clear });
  scope.AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(new DOMException('signal timed out', 'TimeoutError')), ms);
    return controller.signal;
  };
}

function gateFinalizers(scope: Scope, gate: ActivityGate): void {
  const Native = scope.FinalizationRegistry;
  function FinalizationRegistry(cleanUp: Callback): object {
    const gated = (held: unknown) => gate.run(() => cleanUp(held));
    return construct(Native, [gated], new.target) as object;
  }
  FinalizationRegistry.prototype = Object.assign(Native.prototype, {
    constructor: FinalizationRegistry,
  });
  Object.assign(scope, { FinalizationRegistry });
}

function gateAtomics({ Atomics }: Scope, gate: ActivityGate): void {
  const atomics = Atomics as { waitAsync?: WaitAsync };
  const { waitAsync } = atomics;
  if (waitAsync === undefined) return;
  atomics.waitAsync = (...args) => {
    const { async, value } = apply(waitAsync, atomics, args);
    return { async, value: async ? gate.follow(value as Promise<string>) : value };
  };
}

function gateWebAssembly(wasm: typeof WebAssembly, gate: ActivityGate): void {
  const { Instance, Module, compile: nativeCompile } = wasm;
  const compile = (bytes: BufferSource) => {
    const compiling = nativeCompile(bytes);
    compilations++;
    const compiled = gate.follow(compiling);
    const done = () => void compilations--;
    void apply(then, compiling, [done, done]);
    return compiled;
  };
  // The browser's own would read the imports and run the start function in a later task.
  const instantiate = async (
    source: BufferSource | WebAssembly.Module,
    imports?: WebAssembly.Imports,
  ) => {
    if (source instanceof Module) return new Instance(source, imports);
    const module = await compile(source as BufferSource);
    return { module, instance: new Instance(module, imports) };
  };
  Object.assign(wasm, { compile, instantiate });
}
