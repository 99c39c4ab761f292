// The further fields of an item's error, such as `code` and `cause`. One rule selects them on both
// sides: in the sandbox, where the thrown value can be anything, and in the reader, which cannot
// trust the donor to have applied it.
import { isFile, isPicture } from '../../lib/encoding/file-values.ts';
import { unsendableKindOf } from '../../lib/encoding/unsendable-values.ts';
import { decodePlain, encodePlain } from '../../lib/encoding/value-codec.ts';
import { errorFieldsBytesMax } from '../../protocol/limits.ts';

export interface ErrorTexts {
  readonly name: string;
  readonly message: string;
  readonly stack: string;
}
type Fields = Record<string, unknown>;

/**
 * Encodes an error's further fields, or returns undefined if it has none. `textsOf` describes the
 * errors among them.
 */
export function encodeErrorFields(
  thrown: unknown,
  textsOf: (error: unknown) => ErrorTexts,
): Uint8Array | undefined {
  try {
    const fields = new FieldSelector(errorFieldsBytesMax, textsOf).select(thrown);
    if (Object.keys(fields).length === 0) return undefined;
    const bytes = encodePlain(fields);
    return bytes.length <= errorFieldsBytesMax ? bytes : undefined;
  } catch {
    // The code has broken a built-in. Its error still has a name, a message and a stack.
    return undefined;
  }
}

/**
 * Decodes an error's further fields. Bytes that a donor has forged give no fields, or harmless
 * ones.
 */
export function decodeErrorFields(bytes: Uint8Array | undefined): Fields {
  if (bytes === undefined || bytes.length > errorFieldsBytesMax) return {};
  try {
    return new FieldSelector(Infinity).select(decodePlain(bytes));
  } catch {
    return {};
  }
}

/** The keys that a failure has itself, and that no further field may replace. */
const failureKeys = new Set(['name', 'message', 'stack', 'input']);
/**
 * Whether a key is plain data. Other keys would change how an object behaves, or mark it as one of
 * Lull's own.
 */
const isDataKey = (key: string) =>
  !(key in Object.prototype) && key !== 'then' && key !== 'toJSON' && !key.startsWith('lull:');

const levelsMax = 40;
/**
 * The most values that are visited. Dropped ones count too, so that a huge graph of objects is not
 * walked to its end.
 */
const visitsMax = 100_000;
/** A field may take this share of the remaining room, which leaves some for those after it. */
const fieldShare = 7 / 8;
/** No encoded number, date or header is longer than this. */
const valueBytes = 15;

const dropped = Symbol('dropped');
const utf8BytesMaxOf = (text: string) => text.length + 2 * text.replaceAll(/[\0-\x7f]/g, '').length;
const isError = (value: object) =>
  value instanceof Error || Object.prototype.toString.call(value) === '[object Error]';

/** Copies those fields of an error that are plain data and fit within `bytesMax`. */
class FieldSelector {
  readonly #ancestors = new Set<unknown>();
  #visits = 0;
  #bytes = 0;

  constructor(
    private readonly bytesMax: number,
    private readonly textsOf?: (error: unknown) => ErrorTexts,
  ) {}

  select(thrown: unknown): Fields {
    if (typeof thrown !== 'object' || thrown === null) return {};
    this.#ancestors.add(thrown);
    const keys = keysOfError(thrown).filter((key) => !failureKeys.has(key));
    return this.#fields(thrown, keys, this.bytesMax - valueBytes);
  }

  /** Copies the fields that fit. `end` is the size up to which the copies may grow in all. */
  #fields(owner: object, keys: readonly string[], end: number): Fields {
    const fields: Fields = {};
    for (const key of keys.filter(isDataKey)) {
      if (this.#visits > visitsMax) break;
      const copy = this.#attempt(() => {
        const fieldEnd = this.#bytes + fieldShare * (end - this.#bytes);
        const value = (owner as Fields)[key];
        this.#copy(key, fieldEnd);
        // A list of errors is of use without its last ones, unlike a list of data.
        return key === 'errors' && Array.isArray(value)
          ? this.#firstErrors(value, fieldEnd)
          : this.#copy(value, fieldEnd);
      });
      if (copy !== dropped && copy !== undefined) fields[key] = copy;
    }
    return fields;
  }

  #firstErrors(errors: readonly unknown[], end: number): unknown[] {
    this.#take(valueBytes, end);
    const copies = [];
    for (const error of errors) {
      const copy = this.#attempt(() => this.#copy(error, end));
      if (copy === dropped) break;
      copies.push(copy);
    }
    return copies;
  }

  #attempt(copy: () => unknown): unknown {
    const before = this.#bytes;
    try {
      return copy();
    } catch {
      this.#bytes = before;
      return dropped;
    }
  }

  #take(bytes: number, end: number): void {
    if (++this.#visits > visitsMax || (this.#bytes += bytes) > end) throw new RangeError('no room');
  }

  /** @throws if the value cannot be sent, or does not fit */
  #copy(value: unknown, end: number): unknown {
    this.#take(valueBytes, end);
    if (typeof value === 'string' || typeof value === 'bigint') {
      const text = String(value);
      this.#take(text.length > end ? text.length : utf8BytesMaxOf(text), end);
    }
    if (typeof value === 'function' || typeof value === 'symbol') throw new TypeError('not data');
    if (typeof value !== 'object' || value === null) return value;
    if (this.#ancestors.has(value) || this.#ancestors.size > levelsMax)
      throw new RangeError('too deep');
    this.#ancestors.add(value);
    try {
      return this.#copyObject(value, end);
    } finally {
      this.#ancestors.delete(value);
    }
  }

  #copyObject(value: object, end: number): unknown {
    const copy = (inner: unknown) => this.#copy(inner, end);
    if (this.textsOf !== undefined && isError(value)) {
      const texts = this.textsOf(value);
      for (const text of Object.entries(texts).flat()) copy(text);
      const keys = keysOfError(value).filter((key) => !(key in texts));
      return { ...texts, ...this.#fields(value, keys, end) };
    }
    if (unsendableKindOf(value, true) !== undefined || isFile(value) || isPicture(value))
      throw new TypeError('not plain data');
    if (Array.isArray(value)) return Array.from(value, copy);
    if (value instanceof Set) return new Set(Array.from(value, copy));
    if (value instanceof Map)
      return new Map(Array.from(value, ([key, inner]) => [copy(key), copy(inner)]));
    if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer)
      this.#take(value.byteLength, end);
    else if (!(value instanceof Date)) return this.#fields(value, Object.keys(value), end);
    return value;
  }
}

/**
 * Lists an error's keys. `cause` and `errors` are not enumerable, and a class may have a getter for
 * `code`.
 */
function keysOfError(error: object): string[] {
  // The `code` of a DOMException is an obsolete number for its name.
  const hasCode =
    'code' in error && Object.prototype.toString.call(error) !== '[object DOMException]';
  const hidden = ['cause', 'errors'].filter((key) => Object.hasOwn(error, key));
  return [...new Set([...(hasCode ? ['code'] : []), ...Object.keys(error), ...hidden])];
}
