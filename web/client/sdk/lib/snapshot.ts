// Copies what a caller passes, so that changing it after the call does not change what is sent.
// structuredClone cannot do this: Node's refuses files on disk, it copies the whole buffer behind a
// view, and a thousand calls with one large argument would hold a thousand copies of it.
import { bytesIn } from '../../../kernel/lib/bytes/buffer-views.ts';
import { equalBytes } from '../../../kernel/lib/bytes/bytes.ts';
import { isFile, isPicture } from '../../../kernel/lib/encoding/file-values.ts';
import { unsendableKindOf } from '../../../kernel/lib/encoding/unsendable-values.ts';

/** The codec refuses values with more levels than this, such as a value that contains itself. */
const levelsMax = 110;
/** The codec refuses lists that are longer than this. */
const listLengthMax = 2 ** 24;
/**
 * Only copies of at least this size are remembered, because smaller ones are cheaper to make again.
 */
const sharedBytesMin = 1024;

/** The latest copy of each large value, for as long as a call still needs it. */
const latestCopies = new WeakMap<object, WeakRef<object>>();

/**
 * Returns a deep copy, which must not be changed: snapshots share the parts in which they are
 * equal. Copies keep their prototypes and repeated objects, so that Lull can still warn of losing
 * them. What cannot be sent is returned as it is, for the codec to refuse with its path.
 */
export const snapshot = <T>(value: T): T => copyOf(value, 0);

/** Like `snapshot`, for a list whose items are sent separately, and so need not share objects. */
export const snapshotEach = <T>(items: readonly T[]): readonly T[] => copyOf(items, 1);

function copyOf<T>(value: T, itemLevel: number): T {
  try {
    return new Copier(itemLevel).copy(value, undefined, 0) as T;
  } catch (error) {
    // A failed allocation is the one error that the codec would not meet again.
    if (error instanceof RangeError) throw error;
    return value;
  }
}

class Copier {
  /** The large values that this snapshot has met, which it may well meet again. */
  readonly #copies = new Map<object, object>();
  /** The small values of the current item. */
  readonly #itemCopies = new Map<object, object>();
  /** An estimate of how much has been visited so far. */
  #bytes = 0;

  constructor(private readonly itemLevel: number) {}

  /** Returns a copy of `value`, which is `earlier` if that is still equal to it. */
  copy(value: unknown, earlier: unknown, level: number): unknown {
    this.#bytes += 8;
    if (!isObject(value)) return value;
    if (level === this.itemLevel && this.#itemCopies.size > 0) this.#itemCopies.clear();
    const known = this.#copies.get(value) ?? this.#itemCopies.get(value);
    if (known !== undefined) return known;
    if (level > levelsMax || (Array.isArray(value) && value.length > listLengthMax))
      throw new TypeError('The value cannot be sent.');
    if (isFile(value) || unsendableKindOf(value) !== undefined) return value;
    const before = this.#bytes;
    const prototype = Object.getPrototypeOf(value) as object | null;
    const candidate = latestCopies.get(value)?.deref() ?? earlier;
    const isAlike = isObject(candidate) && Object.getPrototypeOf(candidate) === prototype;
    const copy = this.#copyContents(value, isAlike ? candidate : undefined, level);
    if (Object.getPrototypeOf(copy) !== prototype) Object.setPrototypeOf(copy, prototype);
    if (this.#bytes - before >= sharedBytesMin) {
      this.#copies.set(value, copy);
      latestCopies.set(value, new WeakRef(copy));
    } else if (level > this.itemLevel) this.#itemCopies.set(value, copy);
    return copy;
  }

  /** Copies an object's contents. `earlier` must have the same prototype as `value`. */
  #copyContents(value: object, earlier: object | undefined, level: number): object {
    const kind = Object.prototype.toString.call(value).slice(8, -1);
    if (kind === 'Date') {
      const time = Number(value);
      return earlier !== undefined && Number(earlier) === time ? earlier : new Date(time);
    }
    if (kind === 'ArrayBuffer' || ArrayBuffer.isView(value)) {
      const bytes = bytesOf(value);
      this.#bytes += bytes.length;
      if (earlier !== undefined && equalBytes(bytes, bytesOf(earlier))) return earlier;
      const { buffer } = bytes.slice();
      return kind === 'ArrayBuffer' ? buffer : new (typedArrayClassOf(value))(buffer);
    }
    if (isPicture(value)) {
      const { data, width, height } = value;
      const pixels = this.copy(data, undefined, level + 1) as ImageDataArray;
      return new ImageData(pixels, width, height, value as ImageDataSettings);
    }
    const container = containers[kind] ?? record;
    const parts = container.partsOf(value);
    const earlierParts = earlier && container.partsOf(earlier);
    let isEqual = earlierParts?.length === parts.length;
    for (let at = 0; at < parts.length; at++) {
      parts[at] = this.copy(parts[at], earlierParts?.[at], level + 1);
      isEqual &&= Object.is(parts[at], earlierParts![at]);
    }
    return isEqual ? earlier! : container.assemble(parts);
  }
}

/** Takes one kind of container apart into a new list, and builds one from such a list. */
interface Container {
  partsOf(value: object): unknown[];
  assemble(parts: unknown[]): object;
}

const containers: Readonly<Record<string, Container>> = {
  Array: { partsOf: (list) => [...(list as unknown[])], assemble: (parts) => parts },
  Set: { partsOf: (set) => [...(set as Set<unknown>)], assemble: (parts) => new Set(parts) },
  Map: {
    partsOf: (map) => [...(map as Map<unknown, unknown>)].flat(),
    assemble(parts) {
      const map = new Map<unknown, unknown>();
      for (let at = 0; at < parts.length; at += 2) map.set(parts[at], parts[at + 1]);
      return map;
    },
  },
};

const record: Container = {
  partsOf(value) {
    const parts: unknown[] = [];
    for (const key of Object.keys(value)) parts.push(key, Reflect.get(value, key));
    return parts;
  },
  assemble(parts) {
    const copy: Record<string, unknown> = {};
    for (let at = 0; at < parts.length; at += 2) copy[parts[at] as string] = parts[at + 1];
    return copy;
  },
};

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/**
 * Returns the bytes of a view or buffer, even a buffer of another realm, which `bytesIn` misses.
 */
const bytesOf = (value: object) => bytesIn(value) ?? new Uint8Array(value as ArrayBuffer);

/** Finds the built-in class, because a subclass may have a constructor of its own. */
const typedArrayClassOf = (view: object) =>
  Reflect.get(globalThis, Reflect.get(Uint8Array.prototype, Symbol.toStringTag, view)) as new (
    buffer: ArrayBuffer,
  ) => object;
