// Records the properties of all objects that can be reached from some roots, and puts them back.

interface Properties {
  readonly keys: readonly string[];
  readonly values: readonly unknown[];
}
type AnyObject = Record<string, unknown>;

export class ObjectSnapshot {
  readonly #objects = new Map<AnyObject, Properties>();
  readonly #arrays = new Map<unknown[], readonly unknown[]>();
  readonly #bytes = new Set<ArrayBufferView>();

  /** It does not look into functions, collections such as Map, or typed arrays. */
  constructor(roots: readonly unknown[]) {
    const found = new Set(roots);
    for (const one of found) {
      if (typeof one !== 'object' || one === null) continue;
      if (ArrayBuffer.isView(one)) {
        this.#bytes.add(one);
        continue;
      }
      const values = Object.values(one);
      if (Array.isArray(one)) this.#arrays.set(one, one.slice());
      else this.#objects.set(one as AnyObject, { keys: Object.keys(one), values });
      for (const value of values) found.add(value);
    }
  }

  /** Whether it refers to these bytes, which must then not be changed. */
  holds(bytes: ArrayBufferView): boolean {
    return this.#bytes.has(bytes);
  }

  restore(): void {
    for (const [array, values] of this.#arrays) {
      array.length = 0;
      Object.assign(array, values).length = values.length;
    }
    for (const [object, { keys, values }] of this.#objects) {
      const now = Object.keys(object);
      // The order counts too: it is that of a folder's entries.
      if (now.length !== keys.length || now.some((key, at) => key !== keys[at]))
        for (const key of now) delete object[key];
      for (const [at, key] of keys.entries()) object[key] = values[at];
    }
  }
}
