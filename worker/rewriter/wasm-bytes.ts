// Reads and writes the primitives of the WebAssembly binary format: bytes, LEB128 integers and
// strings.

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
  private bytes = new Uint8Array(65_536);
  private length = 0;

  finish(): Uint8Array<ArrayBuffer> {
    return this.bytes.slice(0, this.length);
  }
  put(...bytes: readonly number[]): void {
    this.reserve(bytes.length);
    for (const byte of bytes) this.bytes[this.length++] = byte;
  }
  leb(value: number): void {
    this.put(...unsignedLeb(value));
  }
  copy(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    this.bytes.set(bytes, this.length);
    this.length += bytes.length;
  }
  text(text: string): void {
    const bytes = new TextEncoder().encode(text);
    this.leb(bytes.length);
    this.copy(bytes);
  }
  /** Prefixes the output of `write` with its size. */
  sized(write: () => void): void {
    this.put(128, 128, 128, 128, 0);
    const from = this.length;
    write();
    let size = this.length - from;
    for (let at = from - 5; at < from; at++, size = Math.floor(size / 128))
      this.bytes[at] = (size % 128) + (at < from - 1 ? 128 : 0);
  }
  private reserve(more: number): void {
    if (this.length + more <= this.bytes.length) return;
    const larger = new Uint8Array(Math.max(this.length + more, this.bytes.length * 2));
    larger.set(this.bytes.subarray(0, this.length));
    this.bytes = larger;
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
