// A file that is being loaded, from a stream and from segments that arrive in any order.

export class PartialFile {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** For each segment, the number of its first bytes that have arrived. */
  readonly #filled: number[];
  readonly #waiters = new Set<(isAbandoned?: boolean) => void>();

  constructor(
    size: number,
    private readonly segmentBytes: number,
  ) {
    this.bytes = new Uint8Array(size);
    this.#filled = Array<number>(Math.ceil(size / segmentBytes)).fill(0);
  }

  get doneBytes(): number {
    return this.#filled.reduce((sum, bytes) => sum + bytes, 0);
  }

  /**
   * The offset at which a stream has to continue. It is the file's size once nothing is missing.
   */
  get firstGap(): number {
    const [index] = this.missingSegments();
    return index === undefined
      ? this.bytes.length
      : index * this.segmentBytes + this.#filled[index]!;
  }

  missingSegments(): number[] {
    return [...this.#filled.keys()].filter((index) => !this.#has(index));
  }

  /**
   * Stores a chunk. `offset` must begin a segment, or leave no gap in one. Bytes beyond the end are
   * dropped.
   */
  write(offset: number, chunk: Uint8Array): void {
    const end = Math.min(offset + chunk.length, this.bytes.length);
    if (end <= offset) return;
    this.bytes.set(chunk.subarray(0, end - offset), offset);
    const { segmentBytes } = this;
    for (let index = Math.floor(offset / segmentBytes); index * segmentBytes < end; index++) {
      const filled = Math.min(segmentBytes, end - index * segmentBytes);
      this.#filled[index] = Math.max(this.#filled[index]!, filled);
    }
    for (const wake of this.#waiters) wake();
  }

  /** Waits for the segment and returns it, or undefined if `abandonReads` comes first. */
  async read(index: number): Promise<Uint8Array | undefined> {
    if (!this.#has(index))
      await new Promise<void>((resolve) => {
        const wake = (isAbandoned = false) => {
          if (isAbandoned || this.#has(index)) resolve(void this.#waiters.delete(wake));
        };
        this.#waiters.add(wake);
      });
    return this.#has(index) ? this.#segment(index) : undefined;
  }

  abandonReads(): void {
    for (const wake of this.#waiters) wake(true);
  }

  #has(index: number): boolean {
    return this.#filled[index] === this.#segment(index).length;
  }

  #segment(index: number): Uint8Array {
    return this.bytes.subarray(index * this.segmentBytes, (index + 1) * this.segmentBytes);
  }
}
