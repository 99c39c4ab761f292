// The globals that the sandbox has and lacks, for the editor's completion and diagnostics.

/** Globals that the sandbox lacks, with advice. */
const missingGlobals: Readonly<Record<string, string>> = {
  fetch:
    'There is no network in the sandbox: put what the code needs into the input or the arguments.',
  XMLHttpRequest:
    'There is no network in the sandbox: put what the code needs into the input or the arguments.',
  WebSocket:
    'There is no network in the sandbox: put what the code needs into the input or the arguments.',
  importScripts: 'The sandbox has no network to import from: paste what the code needs.',
  require: 'The sandbox has no modules to require: paste what the code needs.',
  document: 'There is no page in the sandbox: code runs in a Worker.',
  window: 'There is no page in the sandbox: code runs in a Worker.',
  localStorage: 'Nothing persists between items: return the data as the result.',
  indexedDB: 'Nothing persists between items: return the data as the result.',
  process: 'This is a browser, not Node: there is no `process`.',
  Worker: 'Code in the sandbox cannot start Workers: items already run in parallel.',
};

export interface CodeDiagnostic {
  readonly from: number;
  readonly to: number;
  readonly severity: 'error' | 'warning' | 'info';
  readonly message: string;
}

/** These differ between runs, so two donors would never agree on a result. */
const nondeterministicCalls: Readonly<Record<string, string>> = {
  'Math.random':
    'Use task.random(): it returns the same values when the item is run again, so that results can be checked.',
  'Date.now':
    'Use task.now(): it returns the same values when the item is run again, so that results can be checked.',
};

/** A name in the code, and the object it is accessed on. */
export interface NameUse {
  readonly name: string;
  readonly from: number;
  readonly to: number;
  /** 'task' in `task.log`; null for a plain variable. */
  readonly of: string | null;
}

/** Diagnostics for the names that the code uses. `declared` are the names it defines itself. */
export function globalDiagnostics(
  names: readonly NameUse[],
  declared: ReadonlySet<string>,
): CodeDiagnostic[] {
  const remarks: CodeDiagnostic[] = [];
  for (const { name, from, to, of } of names) {
    const advice = of === null ? undefined : nondeterministicCalls[`${of}.${name}`];
    if (advice !== undefined) remarks.push({ from, to, severity: 'info', message: advice });
    else if (of === null && !declared.has(name) && Object.hasOwn(missingGlobals, name))
      remarks.push({ from, to, severity: 'warning', message: missingGlobals[name]! });
  }
  return remarks;
}

/** The Worker globals that the sandbox provides. */
const sandboxGlobals = (
  'Array ArrayBuffer BigInt BigInt64Array Boolean DataView Date Error Float32Array Float64Array Infinity Int16Array Int32Array Int8Array ' +
  'Intl JSON Map Math NaN Number Object Promise RangeError RegExp Set String Symbol TextDecoder TextEncoder TypeError URL URLSearchParams ' +
  'Uint16Array Uint32Array Uint8Array Uint8ClampedArray WeakMap WeakSet WebAssembly console decodeURIComponent encodeURIComponent ' +
  'isFinite isNaN parseFloat parseInt structuredClone undefined'
).split(' ');

/** Only inspected for completion, never called. */
export const sandboxScope = (): Record<string, unknown> =>
  Object.fromEntries(
    sandboxGlobals.map((name) => [name, (globalThis as Record<string, unknown>)[name]]),
  );
