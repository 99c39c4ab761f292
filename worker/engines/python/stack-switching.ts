// Enables Pyodide's stack switching (JSPI) in an interpreter that starts from a snapshot. CPython
// calls C functions through a trampoline. A snapshot made in Node 20 selects the one in JavaScript,
// whose frames cannot be suspended.
import type { PyodideAPI } from 'pyodide';

interface EmscriptenModule {
  readonly jspiSupported: boolean;
  readonly HEAP32: Int32Array;
  readonly __PyRuntime: number;
  readonly __PyEM_EMSCRIPTEN_TRAMPOLINE_OFFSET: number;
}

interface Internals {
  readonly _module: EmscriptenModule;
  readonly _api: { scheduleCallback(callback: () => void): void };
}

const trampolines = new WeakMap<object, number>();

const trampolineSlot = (module: EmscriptenModule): number =>
  (module.__PyRuntime + module.HEAP32[module.__PyEM_EMSCRIPTEN_TRAMPOLINE_OFFSET / 4]!) / 4;

/** Notes this browser's trampoline, before the snapshot overwrites the pointer to it. */
export function noteTrampoline<Module extends object>(created: Module): Module {
  const module = created as unknown as EmscriptenModule;
  trampolines.set(module, module.HEAP32[trampolineSlot(module)]!);
  return created;
}

/** Returns false if the browser does not support it. */
export function enableStackSwitching(python: PyodideAPI): boolean {
  const { _module: module, _api: api } = python as unknown as Internals;
  const trampoline = trampolines.get(module);
  if (!module.jspiSupported || !trampoline) return false;
  module.HEAP32[trampolineSlot(module)] = trampoline;
  // Pyodide yields through this before each suspendable call, and a timer would add 4 ms per item.
  api.scheduleCallback = (callback) => queueMicrotask(callback);
  return true;
}
