// Copies what a caller passes, so that changing it after the call does not change what is sent.
// structuredClone cannot do this: Node's refuses files on disk, it copies the whole buffer behind a
// view, and a thousand calls with one large argument would hold a thousand copies of it.
import { equalBytes } from '../../../lib/bytes/bytes.ts';
import {
  childrenOf,
  emptyContainer,
  fillContainer,
  isObject,
  kindOf,
  tagOf,
} from '../../../lib/encoding/containers.ts';
import { pythonBytesOf } from '../../../lib/encoding/encoded-python-value.ts';
import { isFile, isPicture } from '../../../lib/encoding/file-values.ts';
import { inspectValue, tooDeep } from '../../../lib/encoding/inspect-value.ts';
import {
  bytesOf,
  copyOfBytes,
  isBytes,
  overlapping,
  typeOfBytes,
  type Bytes,
} from '../../../lib/encoding/overlapping-views.ts';
import { unsendableKindOf } from '../../../lib/encoding/unsendable-values.ts';
import { flatten, unflatten } from '../../../lib/encoding/value-graph.ts';

/** A value with more levels than this contains itself, or cannot be sent. */
const levelsMax = 110;
/**
 * Only copies of at least this size are remembered, because smaller ones are cheaper to make again.
 */
const sharedBytesMin = 1024;

/** The latest copy of each large value, for as long as a call still needs it. */
const latestCopies = new WeakMap<object, WeakRef<object>>();

/**
 * Returns a deep copy, which must not be changed: snapshots share the parts in which they are
 * equal. What cannot be sent is returned as it is, for the codec to refuse with its path.
 */
export function snapshot<T>(value: T): T {
  if (!isObject(value)) return value;
  try {
    const copier = new Copier();
    const copy = copier.copy(value, undefined, 0);
    return (copier.isExact ? copy : copyOfGraph(value)) as T;
  } catch (error) {
    // A failed allocation is the one error that the codec would not meet again.
    if (error instanceof RangeError) throw error;
    return value;
  }
}

/** Like `snapshot`, for a list whose items are sent separately, and so need not share objects. */
export const snapshotEach = <T>(items: readonly T[]): readonly T[] =>
  Array.from(items, (item) => snapshot(item));

/** Copies a value with cycles or shared memory, of which only the leaves can be reused. */
function copyOfGraph(value: object): unknown {
  const inspection = inspectValue(value);
  // Getters can make a value endless.
  if (inspection.refusal === tooDeep) return value;
  const copier = new Copier();
  return unflatten(flatten(value, inspection), {}, (leaf) => copier.copy(leaf, undefined, 0));
}

class Copier {
  readonly #copies = new Map<object, object>();
  /** The parts of earlier snapshots that this one uses. Each can stand for only one object. */
  #reused: Set<object> | undefined;
  readonly #binary: Bytes[] = [];
  #isTooDeep = false;
  /** An estimate of how much has been visited so far. */
  #bytes = 0;

  /** False if the value had cycles or shared memory, which the copy lacks. */
  get isExact(): boolean {
    return !this.#isTooDeep && overlapping(this.#binary).length === 0;
  }

  /** Returns a copy of `value`, which is `earlier` if that is still equal to it. */
  copy(value: unknown, earlier: unknown, level: number): unknown {
    this.#bytes += 8;
    if (!isObject(value)) return value;
    const known = this.#copies.get(value);
    if (known !== undefined) return known;
    this.#isTooDeep ||= level > levelsMax;
    if (this.#isTooDeep || unsendableKindOf(value) !== undefined) return value;
    const before = this.#bytes;
    const candidate = latestCopies.get(value)?.deref() ?? earlier;
    const isAlike =
      isObject(candidate) &&
      !this.#reused?.has(candidate) &&
      tagOf(candidate) === tagOf(value) &&
      unsendableKindOf(candidate) === undefined;
    const copy = this.#copyContents(value, isAlike ? candidate : undefined, level);
    if (copy === candidate) (this.#reused ??= new Set()).add(copy);
    this.#copies.set(value, copy);
    if (this.#bytes - before >= sharedBytesMin && !this.#isTooDeep)
      latestCopies.set(value, new WeakRef(copy));
    return copy;
  }

  /** `earlier` must have the same built-in class as `value`. */
  #copyContents(value: object, earlier: object | undefined, level: number): object {
    const found = kindOf(value);
    if (found === 'leaf' && !pythonBytesOf(value)) return this.#copyLeaf(value, earlier);
    const kind = found === 'leaf' ? 'object' : found;
    const earlierParts =
      earlier && kindOf(earlier) === found ? childrenOf(earlier, kind) : undefined;
    const parts = childrenOf(value, kind);
    const copies = [];
    let isEqual = earlierParts?.length === parts.length;
    for (let at = 0; at < parts.length; at++) {
      copies.push(this.copy(parts[at], earlierParts?.[at], level + 1));
      isEqual &&= Object.is(copies[at], earlierParts![at]);
    }
    if (isEqual) return earlier!;
    return kind === 'array' ? copies : fillContainer(emptyContainer(kind), kind, copies);
  }

  #copyLeaf(value: object, earlier: object | undefined): object {
    if (isBytes(value)) {
      this.#binary.push(value);
      this.#bytes += value.byteLength;
      const isEqual =
        earlier !== undefined &&
        typeOfBytes(earlier as Bytes) === typeOfBytes(value) &&
        equalBytes(bytesOf(value), bytesOf(earlier as Bytes));
      return isEqual ? earlier : copyOfBytes(value);
    }
    if (isFile(value)) return value;
    if (isPicture(value)) {
      const pixels = new Copier().copy(value.data, undefined, 0) as ImageDataArray;
      return new ImageData(pixels, value.width, value.height, value as ImageDataSettings);
    }
    const time = Number(value);
    return earlier !== undefined && Number(earlier) === time ? earlier : new Date(time);
  }
}
