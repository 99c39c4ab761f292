// Hashes everything that is reachable from a value, to detect changes. Objects count with their
// identity, so a replaced function or an equal copy is a change.
import { writesTo } from './weak-collection-writes.ts';

export class GraphHasher {
  readonly #ids = new WeakMap<object, number>();
  readonly #resolved = new WeakMap<object, unknown>();
  #nextId = 1;
  #hasNewPromises = false;

  /** Skips the contents of objects in `seen`, and adds those it visits. */
  hash(read: () => unknown, seen: Set<unknown>): number {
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
        const words = wordsOf(object);
        if (words === undefined) for (const child of this.#childrenOf(object)) visit(child);
        else for (let i = 0; i < words.length; i++) mix(words[i]!);
      } catch {
        // A revoked proxy or a detached buffer.
      }
    }
    return hash;
  }

  /**
   * Waits for the values of the settled promises met so far. False if there were no new ones, so
   * that the last hashes are complete.
   */
  async readPromises(): Promise<boolean> {
    const hadNew = this.#hasNewPromises;
    this.#hasNewPromises = false;
    await Promise.resolve();
    return hadNew;
  }

  /** Runs none of the app's getters. */
  #childrenOf(value: object): Iterable<unknown> {
    if (value instanceof Map)
      return [...(value as Map<unknown, unknown>).keys(), ...value.values()];
    if (value instanceof Set || Array.isArray(value)) return value as Iterable<unknown>;
    if (value instanceof Date) return [value.getTime()];
    if (value instanceof URL || value instanceof URLSearchParams) return [String(value)];
    if (value instanceof WeakMap || value instanceof WeakSet) return [writesTo(value)];
    if (value instanceof WeakRef) return [value.deref()];
    if (value instanceof Promise) return [this.#valueOf(value)];
    // `lastIndex` is not data.
    if (value instanceof RegExp) return [];
    if (value instanceof WebAssembly.Instance) return [value.exports];
    if (value instanceof WebAssembly.Memory) return [value.buffer];
    // Its state cannot be read, so it counts as changed: a new object has a new identity.
    if (isNativeIterator(value)) return [{}];
    // The prototype of a generator function would pass for a generator.
    const keys = Reflect.ownKeys(value).filter(
      (key) => key !== 'prototype' || !tagOf(value).endsWith('GeneratorFunction'),
    );
    return keys.flatMap((key): unknown[] => [
      key,
      Object.getOwnPropertyDescriptor(value, key)?.value,
    ]);
  }

  #valueOf(promise: Promise<unknown>): unknown {
    if (!this.#resolved.has(promise)) {
      this.#resolved.set(promise, undefined);
      this.#hasNewPromises = true;
      promise.then(
        (value) => this.#resolved.set(promise, value),
        () => undefined,
      );
    }
    return this.#resolved.get(promise);
  }
}

function wordsOf(value: object): Uint8Array | Uint32Array | undefined {
  const view = value instanceof ArrayBuffer ? new DataView(value) : value;
  if (!ArrayBuffer.isView(view)) return undefined;
  const { buffer, byteOffset, byteLength } = view;
  const isAligned = (byteOffset | byteLength) % 4 === 0;
  return isAligned
    ? new Uint32Array(buffer, byteOffset, byteLength / 4)
    : new Uint8Array(buffer, byteOffset, byteLength);
}

const tagOf = (value: object) => Object.prototype.toString.call(value).slice(8, -1);

/**
 * Generators included. Their prototypes, which libraries hold on to, have the same tag but own
 * properties.
 */
const isNativeIterator = (value: object) =>
  /(?:Generator|Iterator|Iterator Helper)$/.test(tagOf(value)) &&
  Reflect.ownKeys(value).length === 0;
