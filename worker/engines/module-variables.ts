// Notices when an app's calls change the top-level variables of its module, which no snapshot contains. Variables in closures and private fields
// cannot be seen.

export const variablesExport = 'lull$variables';
export type VariableGetters = Readonly<Record<string, () => unknown>>;

const namesMax = 10_000;
const tracedValuesMax = 200_000;

/** Finds more than the declarations, which does no harm: a name that is not bound throws when it is read. */
const declared = /(?:\b(?:let|var|const|class|function)\s|[,{[])\s*([A-Za-z_$][\w$]*)/g;
const reserved = new Set(
  `await break case catch class const continue debugger default delete do else enum export extends false finally for function if implements import
  in instanceof interface let new null package private protected public return static super switch this throw true try typeof var void while with
  yield`.split(/\s+/),
);

/** To put before the code: it exports a getter for each variable, and changes neither line numbers nor syntax errors. */
export function variablesPrologue(code: string): string {
  const names = new Set<string>();
  for (const [, name] of code.matchAll(declared)) if (names.size < namesMax && !reserved.has(name!)) names.add(name!);
  const getters = [...names].map((name) => `['${name}']:()=>${name}`);
  return `export const ${variablesExport}={${getters.join()}};${code.startsWith('#!') ? '//' : ''}`;
}

/** The values that can be reached from `roots`, breadth first. Runs no getter of the app's. */
function traceOf(roots: readonly unknown[]): unknown[] {
  const trace = [...roots];
  const seen = new Set<unknown>([globalThis]);
  const add = (values: Iterable<unknown>) => {
    for (const value of values) if (trace.push(value) > tracedValuesMax) return;
  };
  // The list grows while it is iterated.
  for (const value of trace) {
    if (trace.length > tracedValuesMax) break;
    if (Object(value) !== value || seen.has(value)) continue;
    seen.add(value);
    if (value instanceof Map) add([value.size, ...value.values()]);
    else if (value instanceof Set) add([value.size, ...value]);
    else if (value instanceof Date) add([value.getTime()]);
    else if (ArrayBuffer.isView(value)) add(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
    else if (Array.isArray(value)) add([value.length, ...value.slice(0, tracedValuesMax)]);
    else {
      const keys = Object.keys(value as object);
      add([keys.length, ...keys.slice(0, tracedValuesMax).map((key): unknown => Object.getOwnPropertyDescriptor(value, key)?.value)]);
    }
  }
  return trace;
}

/** Returns a function that tells whether anything has changed since now. `builtIns`: the keys of `globalThis` before the module was loaded. */
export function watchVariables(getters: VariableGetters, builtIns: ReadonlySet<string>): () => boolean {
  const globals = globalThis as Record<string, unknown>;
  const own = Object.entries(getters).flatMap(([name, get]) => {
    try {
      return name in globals && get() === globals[name] ? [] : (get(), [get]);
    } catch {
      return [];
    }
  });
  const trace = () => {
    const added = Object.keys(globals).filter((key) => !builtIns.has(key));
    try {
      return traceOf([...own.map((get) => get()), ...added.map((key) => globals[key])]);
    } catch {
      // A proxy or a detached buffer.
      return [];
    }
  };
  const before = trace();
  return () => {
    const now = trace();
    return now.length !== before.length || now.some((value, i) => !Object.is(value, before[i]));
  };
}
