// Reads and writes the primitives of the WebAssembly binary format: bytes, LEB128 integers and
// strings. The sandbox uses this beside untrusted code, which can replace any built-in. So only
// `text`, `copy` and the two functions at the end may call one.

const Bytes = Uint8Array;

/** The bytes are malformed, or use a feature that the decoder does not know. */
export class Undecodable extends Error {
  override readonly name = 'Undecodable';
}

export class WasmReader {
  constructor(
    readonly bytes: Uint8Array,
    public at = 0,
  ) {}
  byte(): number {
    return this.bytes[this.at++] ?? 0;
  }
  /** Unsigned LEB128. */
  leb(): number {
    let value = 0;
    for (let factor = 1; factor < 2 ** 70; factor *= 128) {
      const byte = this.byte();
      value += (byte % 128) * factor;
      if (byte < 128) break;
    }
    return value;
  }
  /** The length of a vector, each of whose entries takes at least one byte. */
  count(): number {
    const count = this.leb();
    if (this.bytes[this.at + count - 1] === undefined) throw new Undecodable('a truncated vector');
    return count;
  }
  skipLeb(): void {
    while (this.byte() > 127);
  }
  text(): string {
    const length = this.leb();
    this.at += length;
    return new TextDecoder().decode(this.bytes.subarray(this.at - length, this.at));
  }
}

export class WasmWriter {
  #capacity = 65_536;
  #bytes = new Bytes(this.#capacity);
  #length = 0;

  finish(): Uint8Array<ArrayBuffer> {
    return this.#resized(this.#length);
  }
  put(...bytes: readonly number[]): void {
    this.copyRange(bytes, 0, bytes.length);
  }
  /** An unsigned 32-bit LEB128. */
  leb(value: number): void {
    this.#reserve(5);
    for (; value > 127; value >>>= 7) this.#bytes[this.#length++] = value | 128;
    this.#bytes[this.#length++] = value;
  }
  copy(bytes: Uint8Array): void {
    this.copyRange(bytes, 0, bytes.length);
  }
  copyRange(source: ArrayLike<number>, from: number, to: number): void {
    this.#reserve(to - from);
    const bytes = this.#bytes;
    let length = this.#length;
    for (let at = from; at < to; at++) bytes[length++] = source[at]!;
    this.#length = length;
  }
  text(text: string): void {
    const bytes = new TextEncoder().encode(text);
    this.leb(bytes.length);
    this.copy(bytes);
  }
  /** Prefixes the output of `write` with its size. */
  sized(write: () => void): void {
    this.put(128, 128, 128, 128, 0);
    const from = this.#length;
    write();
    let size = this.#length - from;
    for (let at = from - 5; at < from; at++, size >>>= 7)
      this.#bytes[at] = (size & 127) + (at < from - 1 ? 128 : 0);
  }
  #reserve(more: number): void {
    if (this.#length + more <= this.#capacity) return;
    this.#capacity = 2 * (this.#length + more);
    this.#bytes = this.#resized(this.#capacity);
  }
  #resized(size: number): Uint8Array<ArrayBuffer> {
    const resized = new Bytes(size);
    const bytes = this.#bytes;
    for (let at = this.#length - 1; at >= 0; at--) resized[at] = bytes[at]!;
    return resized;
  }
}

export function unsignedLeb(value: number): number[] {
  const bytes: number[] = [];
  for (; value > 127; value = Math.floor(value / 128)) bytes.push((value % 128) + 128);
  return [...bytes, value];
}

/** Signed LEB128, as in `i32.const`. */
export function signedLeb(value: number): number[] {
  const bytes: number[] = [];
  for (; ; value >>= 7) {
    const last = value >= -64 && value < 64;
    bytes.push((value & 127) + (last ? 0 : 128));
    if (last) return bytes;
  }
}
