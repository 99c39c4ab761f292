// `Worker`. A job has one thread, so the script runs on it, with a global scope of its own.
import { base } from './files.ts';
import { loadersFor, scriptAt, type Scope } from './scripts.ts';

type Listener = (event: object) => void;

class Endpoint {
  onmessage: Listener | null | undefined = null;
  onerror: Listener | null = null;
  /** Set by a script, and gives what it has assigned to a bare `onmessage`. */
  lull$onmessage: (() => Listener | undefined)[] = [];
  readonly #listeners = new Map<string, Map<Listener, { readonly once?: boolean }>>();

  addEventListener = (type: string, listener: Listener, options = {}): void => {
    this.#listeners.set(type, (this.#listeners.get(type) ?? new Map()).set(listener, options));
  };

  removeEventListener = (type: string, listener: Listener): void =>
    void this.#listeners.get(type)?.delete(listener);

  lull$emit(type: 'message' | 'error', fields: object): void {
    const event = { type, target: this, ...fields };
    const bare = type === 'message' ? this.lull$onmessage.map((get) => get()) : [];
    (this[`on${type}`] ?? bare.findLast(Boolean))?.call(this, event);
    for (const [listener, { once }] of new Map(this.#listeners.get(type))) {
      if (once) this.removeEventListener(type, listener);
      listener.call(this, event);
    }
  }
}

/** The globals that Workers have added. Each Worker sees only its own as members of `self`. */
const added = new Set<PropertyKey>();

function scopeOver(own: object): Scope {
  const ownerOf = (key: PropertyKey) =>
    Object.hasOwn(own, key) || added.has(key) ? own : globalThis;
  const scope: Scope = new Proxy(
    {},
    {
      get: (_, key): unknown =>
        key === 'self' || key === 'globalThis' ? scope : Reflect.get(ownerOf(key), key),
      has: (_, key) => key in ownerOf(key),
      set(_, key, value) {
        if (!Object.hasOwn(own, key) && !(key in globalThis)) added.add(key);
        // A bare name is looked up in the real global scope.
        if (added.has(key)) Reflect.set(globalThis, key, value);
        return Reflect.set(own, key, value);
      },
    },
  );
  return scope;
}

class Worker extends Endpoint {
  readonly #inside = new Endpoint();
  /** Messages wait for the script, which may be a module with a top-level `await`. */
  #started: Promise<unknown> = Promise.resolve();
  #isTerminated = false;

  constructor(address: unknown, { name = '' } = {}) {
    super();
    const { run } = scriptAt(address);
    const scope = scopeOver(this.#inside);
    Object.assign(this.#inside, loadersFor(scope), {
      name,
      location: new URL(String(address).replace(/^blob:/, ''), base),
      postMessage: this.#senderTo(this, () => Promise.resolve()),
      close: () => queueMicrotask(() => this.terminate()),
    });
    this.#started = this.#after(this.#started, () => run(scope));
  }

  readonly postMessage = this.#senderTo(this.#inside, () => this.#started);

  terminate(): void {
    this.#isTerminated = true;
  }

  #senderTo(receiver: Endpoint, ready: () => Promise<unknown>) {
    return (message: unknown, options?: Transferable[] | StructuredSerializeOptions): void => {
      const data = structuredClone(
        message,
        Array.isArray(options) ? { transfer: options } : options,
      );
      void this.#after(ready(), () => receiver.lull$emit('message', { data }));
    };
  }

  async #after(ready: Promise<unknown>, step: () => unknown): Promise<void> {
    await ready;
    try {
      if (!this.#isTerminated) await step();
    } catch (error) {
      console.error(error);
      this.lull$emit('error', { error, message: String(error) });
    }
  }
}

Object.assign(globalThis, { Worker });
