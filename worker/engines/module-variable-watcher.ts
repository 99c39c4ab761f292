// Notices when an app's calls change data that no snapshot contains: variables of its module,
// closures, private fields and new globals. Whatever a call creates outlives it only if it is
// attached to one of these, so it is enough to record those that exist after loading.
import { GraphHasher } from './graph-hasher.ts';
import { scopeHook } from './instrument-scopes.ts';

type Variable = readonly [name: string, read: () => unknown];

/** Loading may run a function millions of times. Variables of the module itself come first. */
const variablesMax = 200_000;

export class ModuleVariables {
  readonly #builtIns = new Set(Object.keys(globalThis));
  readonly #variables: Variable[] = [];
  readonly #hasher = new GraphHasher();
  #baseline: readonly (readonly [name: string, hash: number])[] = [];

  /** Records the variables that instrumented code creates during `work`. */
  async record<T>(work: () => T | Promise<T>): Promise<T> {
    const add = (variable: Variable) =>
      this.#variables.length < variablesMax && this.#variables.push(variable);
    const { set } = WeakMap.prototype;
    // Compilers turn private fields into entries of a WeakMap, which cannot be listed.
    WeakMap.prototype.set = function (key, value) {
      add(['a WeakMap', () => this.get(key) as unknown]);
      return set.call(this, key, value);
    };
    const { bind } = Function.prototype;
    Function.prototype.bind = function (...bound) {
      add(['the target of a bound function', () => bound]);
      return bind.apply(this, bound) as unknown;
    };
    const hook = (getters: Record<string, () => unknown>) =>
      Object.entries(getters).forEach(([name, read]) => add([`\`${name}\``, read]));
    Object.defineProperty(globalThis, scopeHook, { value: hook, configurable: true });
    try {
      return await work();
    } finally {
      Reflect.deleteProperty(globalThis, scopeHook);
      WeakMap.prototype.set = set;
      Function.prototype.bind = bind;
    }
  }

  /** Takes the current values as the baseline. */
  async reset(): Promise<void> {
    do this.#baseline = this.#hashes();
    while (await this.#hasher.readPromises());
  }

  /** The first variable that has changed since `reset`, as a phrase for a message. */
  changed(): string | undefined {
    return this.#hashes().find(([, hash], i) => hash !== this.#baseline[i]?.[1])?.[0];
  }

  #hashes(): (readonly [name: string, hash: number])[] {
    const added = Object.keys(globalThis).filter((key) => !this.#builtIns.has(key));
    const globals = added.map((key): Variable => [
      `\`${key}\``,
      () => Reflect.get(globalThis, key) as unknown,
    ]);
    const seen = new Set<unknown>([globalThis]);
    return [...this.#variables, ...globals].map(([name, read]) => [
      name,
      this.#hasher.hash(read, seen),
    ]);
  }
}
