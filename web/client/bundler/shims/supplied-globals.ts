// Passes an assignment to one of Node's globals on to the bindings that stand for it.
const assigned = new Map<string | symbol, unknown>();
const setters: [name: string, set: (value: unknown) => void][] = [];

/** Calls `set` with each value that is assigned to the global, including its current one. */
export function follow(name: string, set: (value: unknown) => void): void {
  if (assigned.has(name)) set(assigned.get(name));
  setters.push([name, set]);
}

/** The global object, as the target of an assignment. */
export const suppliedGlobals = new Proxy(globalThis, {
  set(scope, name, value) {
    assigned.set(name, value);
    for (const [followed, set] of setters) if (followed === name) set(value);
    return Reflect.set(scope, name, value);
  },
});
