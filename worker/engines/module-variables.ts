// Notices when an app's calls change data that no snapshot contains: variables of its module, closures, private fields and new globals.
// Whatever a call creates outlives it only if it is attached to one of these, so it is enough to record those that exist after loading.
import { scopeHook } from './instrument-scopes.ts';

type Variable = readonly [name: string, read: () => unknown];

/** Loading may run a function millions of times. Variables of the module itself come first. */
const variablesMax = 200_000;

export class ModuleVariables {
  readonly #builtIns = new Set(Object.keys(globalThis));
  readonly #variables: Variable[] = [];
  readonly #fingerprints = new Fingerprints();
  #baseline: readonly (readonly [name: string, hash: number])[] = [];

  /** Records the variables that instrumented code creates during `work`. */
  async record<T>(work: () => T | Promise<T>): Promise<T> {
    const add = (variable: Variable) => this.#variables.length < variablesMax && this.#variables.push(variable);
    const { set } = WeakMap.prototype;
    // Compilers turn private fields into entries of a WeakMap, which cannot be listed.
    WeakMap.prototype.set = function (key, value) {
      add(['a WeakMap', () => this.get(key) as unknown]);
      return set.call(this, key, value);
    };
    const hook = (getters: Record<string, () => unknown>) => Object.entries(getters).forEach(([name, read]) => add([`\`${name}\``, read]));
    Object.defineProperty(globalThis, scopeHook, { value: hook, configurable: true });
    try {
      return await work();
    } finally {
      Reflect.deleteProperty(globalThis, scopeHook);
      WeakMap.prototype.set = set;
    }
  }

  /** Takes the current values as the baseline. */
  reset(): void {
    this.#baseline = this.#hashes();
  }

  /** The first variable that has changed since `reset`, as a phrase for a message. */
  changed(): string | undefined {
    return this.#hashes().find(([, hash], i) => hash !== this.#baseline[i]?.[1])?.[0];
  }

  #hashes(): (readonly [name: string, hash: number])[] {
    const added = Object.keys(globalThis).filter((key) => !this.#builtIns.has(key));
    const globals = added.map((key): Variable => [`\`${key}\``, () => Reflect.get(globalThis, key) as unknown]);
    const seen = new Set<unknown>([globalThis]);
    return [...this.#variables, ...globals].map(([name, read]) => [name, this.#fingerprints.of(read, seen)]);
  }
}

/** Hashes of object graphs. Objects count with their identity, so a replaced function or an equal copy is a change. */
class Fingerprints {
  readonly #ids = new WeakMap<object, number>();
  #nextId = 1;

  /** Skips the contents of objects in `seen`, and adds those it visits. */
  of(read: () => unknown, seen: Set<unknown>): number {
    let hash = 0x811c9dc5;
    const mix = (word: number) => {
      hash = Math.imul(hash ^ word, 0x01000193);
      hash ^= hash >>> 15;
    };
    const pending: object[] = [];
    const visit = (value: unknown) => {
      if (Object(value) !== value) {
        const text = typeof value + String(value);
        for (let i = 0; i < text.length; i++) mix(text.charCodeAt(i));
        return;
      }
      if (!this.#ids.has(value as object)) this.#ids.set(value as object, this.#nextId++);
      mix(this.#ids.get(value as object)!);
      if (!seen.has(value)) pending.push(value as object);
      seen.add(value);
    };
    try {
      visit(read());
    } catch {
      // Declared in a scope that the getter cannot see, or not initialised.
    }
    for (let object = pending.pop(); object !== undefined; object = pending.pop()) {
      try {
        const bytes = bytesOf(object);
        if (bytes === undefined) for (const child of childrenOf(object)) visit(child);
        else for (let i = 0; i < bytes.length; i++) mix(bytes[i]!);
      } catch {
        // A revoked proxy or a detached buffer.
      }
    }
    return hash;
  }
}

function bytesOf(value: object): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  return value instanceof ArrayBuffer ? new Uint8Array(value) : undefined;
}

/** Does not invoke the app's getters. */
function childrenOf(value: object): Iterable<unknown> {
  if (value instanceof Map) return [...(value as Map<unknown, unknown>).keys(), ...value.values()];
  if (value instanceof Set || Array.isArray(value)) return value as Iterable<unknown>;
  if (value instanceof Date) return [value.getTime()];
  // `lastIndex` is not data.
  if (value instanceof RegExp) return [];
  if (value instanceof WebAssembly.Instance) return [value.exports];
  if (value instanceof WebAssembly.Memory) return [value.buffer];
  return Reflect.ownKeys(value).flatMap((key): unknown[] => [key, Object.getOwnPropertyDescriptor(value, key)?.value]);
}
