// A Worker shim, bundled into jobs that start a package's own Worker, as DuckDB does. A job has one
// thread, so the script runs on it, with a global scope that differs from the job's only in
// messaging. Only scripts bundled with the job can be started.

type Listener = (event: object) => void;
type Scope = Record<PropertyKey, unknown>;

/**
 * A classic script as a function of the globals that differ (asset-collector.ts). Returns what it
 * has assigned to a bare `onmessage`.
 */
type Script = (scope: Scope) => Listener | undefined;

const scripts = new Map<string, Script>();

export const registerScript = (name: string, script: Script): void =>
  void scripts.set(name, script);

class Endpoint {
  onmessage: Listener | null | undefined = null;
  onerror: Listener | null = null;
  readonly #listeners = new Map<string, Set<Listener>>();

  addEventListener = (type: string, listener: Listener): void => {
    this.#listeners.set(type, (this.#listeners.get(type) ?? new Set<Listener>()).add(listener));
  };

  removeEventListener = (type: string, listener: Listener): void =>
    void this.#listeners.get(type)?.delete(listener);

  emit(type: 'message' | 'error', fields: object): void {
    for (const listener of [this[`on${type}`], ...(this.#listeners.get(type) ?? [])])
      listener?.call(this, { type, ...fields });
  }
}

class Worker extends Endpoint {
  readonly #inside = new Endpoint();
  #isTerminated = false;

  constructor(address: unknown) {
    super();
    const script = scripts.get(
      new URL(String(address), import.meta.url).pathname.split('/').at(-1)!,
    );
    if (script === undefined)
      throw new TypeError(
        `A job can start only Workers whose scripts were bundled with it, not ${String(address)}.`,
      );
    const own = Object.assign(this.#inside, {
      postMessage: this.#senderTo(this),
      close: () => this.terminate(),
    });
    const ownerOf = (key: PropertyKey): object => (Object.hasOwn(own, key) ? own : globalThis);
    const scope: Scope = new Proxy(
      {},
      {
        get: (_, key): unknown =>
          key === 'self' || key === 'globalThis' ? scope : Reflect.get(ownerOf(key), key),
        set: (_, key, value) => Reflect.set(ownerOf(key), key, value),
        has: (_, key) => key in ownerOf(key),
      },
    );
    this.#later(() => {
      const onmessage = script(scope);
      own.onmessage ??= onmessage;
    });
  }

  readonly postMessage = this.#senderTo(this.#inside);

  terminate(): void {
    this.#isTerminated = true;
  }

  #senderTo(receiver: Endpoint) {
    return (message: unknown, options?: Transferable[] | StructuredSerializeOptions): void => {
      const data = structuredClone(
        message,
        Array.isArray(options) ? { transfer: options } : options,
      );
      this.#later(() => receiver.emit('message', { data }));
    };
  }

  #later(step: () => void): void {
    queueMicrotask(() => {
      try {
        if (!this.#isTerminated) step();
      } catch (error) {
        console.error(error);
        this.emit('error', { error, message: String(error) });
      }
    });
  }
}

Object.assign(globalThis, { Worker });
