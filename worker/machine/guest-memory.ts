// Bounds-checked access to a program's memory.

export type Pointer = number;

const decoder = new TextDecoder();

/** The program's memory. Pointers above 2 GiB arrive as negative numbers. */
export class GuestMemory {
  #bytes = new Uint8Array(0);
  #view = new DataView(this.#bytes.buffer);
  constructor(private readonly memory: () => WebAssembly.Memory) {}

  /** Growing the memory detaches the old views. */
  #refreshViews(): boolean {
    if (this.#bytes.length > 0) return false;
    const { buffer } = this.memory();
    this.#bytes = new Uint8Array(buffer);
    this.#view = new DataView(buffer);
    return true;
  }
  get view(): DataView {
    return (this.#refreshViews(), this.#view);
  }
  /** @throws RangeError if the range is out of bounds, as the other methods do */
  bytes(at: Pointer, length: number): Uint8Array {
    this.#refreshViews();
    const end = (at >>> 0) + (length >>> 0);
    if (end > this.#bytes.length) throw new RangeError('out of bounds');
    return this.#bytes.subarray(at >>> 0, end);
  }
  put(at: Pointer, bytes: Uint8Array): void {
    this.#refreshViews();
    this.#bytes.set(bytes, at >>> 0);
  }
  text(at: Pointer, length: number): string {
    return decoder.decode(this.bytes(at, length));
  }
  u32(at: Pointer): number {
    return this.view.getUint32(at >>> 0, true);
  }
  putU32(at: Pointer, value: number): void {
    this.view.setUint32(at >>> 0, value, true);
  }
  putU64(at: Pointer, value: bigint): void {
    this.view.setBigUint64(at >>> 0, value, true);
  }
}
