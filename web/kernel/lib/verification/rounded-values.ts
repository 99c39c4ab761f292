// Rounds all numbers in encoded values (value-codec.ts), to compare results from browsers that
// differ in the last digits. It walks the bytes without decoding them, because they come from
// untrusted code.
//
// Two close numbers still round differently if a boundary lies between them. That is rarer the
// smaller their difference is relative to `close`, and costs only one more computation.
import { slicePacked, type Packed } from '../bytes/packed-list.ts';
import { pythonExtension } from '../encoding/encoded-python-value.ts';

export const closeMin = 1e-15;
export const closeMax = 0.1;
/** The tolerance for jobs without `close`: it ignores only the last digits. */
export const closeDefault = 1e-9;

const depthMax = 100;
/** Extensions whose content is an encoded value: Map, Set, files or pictures, and Python values. */
const nested: ReadonlySet<number> = new Set([1, 2, 7, pythonExtension]);
const typedArray = 4;
const float32Kind = 6;
const float64Kind = 7;
const float64Tag = 0xcb;

/** Bytes that are not a valid value are copied unchanged. */
export function roundValues(values: Packed, close: number): Packed {
  const rounder = new Rounder(close);
  const ends = new Uint32Array(values.ends.length);
  for (let i = 0; i < ends.length; i++) {
    rounder.add(slicePacked(values, i, i + 1).bytes);
    ends[i] = rounder.size;
  }
  return { ends, bytes: rounder.bytes };
}

class Rounder {
  size = 0;
  readonly #factor: number;
  #out = new Uint8Array(1_024);
  #view = new DataView(this.#out.buffer);

  constructor(close: number) {
    this.#factor = 2 ** Math.max(1, 53 - Math.ceil(-Math.log2(close))) + 1;
  }

  get bytes(): Uint8Array {
    return this.#out.subarray(0, this.size);
  }

  add(value: Uint8Array): void {
    const before = this.size;
    try {
      if (
        this.#value(value, new DataView(value.buffer, value.byteOffset, value.byteLength), 0, 0) ===
        value.length
      )
        return;
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
    }
    this.size = before;
    this.#copy(value);
  }

  /**
   * Copies the value that begins at `at`, with its numbers rounded, and returns where it ends.
   * @throws RangeError if there is none
   */
  #value(bytes: Uint8Array, view: DataView, at: number, depth: number): number {
    if (depth > depthMax) throw new RangeError('nested too deeply');
    const tag = view.getUint8(at);
    const copy = (end: number): number => {
      if (end > bytes.length) throw new RangeError('truncated value');
      this.#copy(bytes.subarray(at, end));
      return end;
    };
    const several = (count: number, from: number): number => {
      let next = copy(from);
      for (let i = 0; i < count; i++) next = this.#value(bytes, view, next, depth + 1);
      return next;
    };
    const extension = (length: number, from: number): number => {
      const end = copy(from + length);
      const content = this.size - length;
      const type = view.getInt8(from - 1);
      if (nested.has(type)) {
        this.size = content;
        this.#value(bytes, view, from, depth + 1);
      } else if (type === typedArray) this.#roundArray(content);
      return end;
    };
    if (tag <= 0x7f) return this.#number(tag, at + 1);
    if (tag <= 0x8f) return several(2 * (tag & 0x0f), at + 1);
    if (tag <= 0x9f) return several(tag & 0x0f, at + 1);
    if (tag <= 0xbf) return copy(at + 1 + (tag & 0x1f));
    if (tag >= 0xe0) return this.#number(tag - 0x100, at + 1);
    switch (tag) {
      case 0xc4:
      case 0xd9:
        return copy(at + 2 + view.getUint8(at + 1));
      case 0xc5:
      case 0xda:
        return copy(at + 3 + view.getUint16(at + 1));
      case 0xc6:
      case 0xdb:
        return copy(at + 5 + view.getUint32(at + 1));
      case 0xc7:
        return extension(view.getUint8(at + 1), at + 3);
      case 0xc8:
        return extension(view.getUint16(at + 1), at + 4);
      case 0xc9:
        return extension(view.getUint32(at + 1), at + 6);
      case 0xca:
        return this.#number(view.getFloat32(at + 1), at + 5);
      case float64Tag:
        return this.#number(view.getFloat64(at + 1), at + 9);
      case 0xcc:
        return this.#number(view.getUint8(at + 1), at + 2);
      case 0xcd:
        return this.#number(view.getUint16(at + 1), at + 3);
      case 0xce:
        return this.#number(view.getUint32(at + 1), at + 5);
      case 0xcf:
        return this.#number(Number(view.getBigUint64(at + 1)), at + 9);
      case 0xd0:
        return this.#number(view.getInt8(at + 1), at + 2);
      case 0xd1:
        return this.#number(view.getInt16(at + 1), at + 3);
      case 0xd2:
        return this.#number(view.getInt32(at + 1), at + 5);
      case 0xd3:
        return this.#number(Number(view.getBigInt64(at + 1)), at + 9);
      case 0xd4:
      case 0xd5:
      case 0xd6:
      case 0xd7:
      case 0xd8:
        return extension(2 ** (tag - 0xd4), at + 2);
      case 0xdc:
        return several(view.getUint16(at + 1), at + 3);
      case 0xdd:
        return several(view.getUint32(at + 1), at + 5);
      case 0xde:
        return several(2 * view.getUint16(at + 1), at + 3);
      case 0xdf:
        return several(2 * view.getUint32(at + 1), at + 5);
      default:
        return copy(at + 1);
    }
  }

  /** Integers are written as floats too, because 3 may be 3.0000000000000004 on another donor. */
  #number(x: number, end: number): number {
    this.#reserve(9);
    this.#view.setUint8(this.size, float64Tag);
    this.#view.setFloat64(this.size + 1, this.#round(x));
    this.size += 9;
    return end;
  }

  /** Rounds the elements of the typed array that was copied to `from`. */
  #roundArray(from: number): void {
    const kind = this.#out[from];
    const view = this.#view;
    if (kind === float32Kind)
      for (let at = from + 1; at + 4 <= this.size; at += 4)
        view.setFloat32(at, this.#round(view.getFloat32(at, true)), true);
    if (kind === float64Kind)
      for (let at = from + 1; at + 8 <= this.size; at += 8)
        view.setFloat64(at, this.#round(view.getFloat64(at, true)), true);
  }

  /**
   * Keeps as many leading bits as `close` needs (Veltkamp's splitting). Numbers that would overflow
   * are unchanged. -0 becomes 0.
   */
  #round(x: number): number {
    const scaled = this.#factor * x;
    const leading = scaled - (scaled - x);
    return (Number.isFinite(leading) ? leading : x) + 0;
  }

  #copy(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#out.set(bytes, this.size);
    this.size += bytes.length;
  }

  #reserve(bytes: number): void {
    if (this.size + bytes <= this.#out.length) return;
    const before = this.#out;
    this.#out = new Uint8Array(2 * (this.size + bytes));
    this.#out.set(before);
    this.#view = new DataView(this.#out.buffer);
  }
}
