// Rounds all numbers in encoded values (value-codec.ts), to compare results from browsers that
// differ in the last digits.
//
// Two close numbers still round differently if a boundary lies between them. That is rarer the
// smaller their difference is relative to `close`, and costs only one more computation.
import { slicePacked, type Packed } from '../../lib/bytes/packed-list.ts';
import { visitNumbers } from './visit-numbers.ts';

export const closeMin = 1e-15;
export const closeMax = 0.1;
/** The tolerance for jobs without `close`: it ignores only the last digits. */
export const closeDefault = 1e-9;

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
    const isValid = visitNumbers(value, {
      number: (x) => this.#number(x),
      floats: (bytesEach, from, end) => {
        this.#copy(value.subarray(from, end));
        this.#roundArray(bytesEach, this.size - (end - from));
      },
      other: (from, end) => this.#copy(value.subarray(from, end)),
    });
    if (isValid) return;
    this.size = before;
    this.#copy(value);
  }

  /** Integers are written as floats too, because 3 may be 3.0000000000000004 on another donor. */
  #number(x: number): void {
    this.#reserve(9);
    this.#view.setUint8(this.size, float64Tag);
    this.#view.setFloat64(this.size + 1, this.#round(x));
    this.size += 9;
  }

  /** Rounds the elements of the typed array that was copied to `from`. */
  #roundArray(bytesEach: number, from: number): void {
    const view = this.#view;
    if (bytesEach === 4)
      for (let at = from; at + 4 <= this.size; at += 4)
        view.setFloat32(at, this.#round(view.getFloat32(at, true)), true);
    else
      for (let at = from; at + 8 <= this.size; at += 8)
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
