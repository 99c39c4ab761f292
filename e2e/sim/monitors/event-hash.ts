// Hashes every event of a run. Two runs of the same seed must produce the same hash.
import { createHash } from 'node:crypto';

const bufferBytes = 64 * 1024;

export class SimEventHash {
  readonly #hash = createHash('sha1');
  /** Input is buffered, because hashing a large chunk costs about as much as a small one. */
  readonly #buffer = Buffer.allocUnsafe(bufferBytes);
  readonly #head = new Float64Array(3);
  readonly #headBytes = new Uint8Array(this.#head.buffer);
  #length = 0;
  #count = 0;

  /** `trace` receives each line as it is logged, for replaying a seed. */
  constructor(readonly trace?: (line: string) => void) {}

  get count(): number {
    return this.#count;
  }

  /** The hash of all events so far. */
  get hash(): string {
    this.#flush();
    return this.#hash.copy().digest('hex');
  }

  note(line: string): void {
    this.#count++;
    this.#append(Buffer.from(line));
    this.trace?.(line);
  }

  message(at: number, from: number, to: number, bytes: Uint8Array): void {
    this.#count++;
    this.#head.set([at, from, to]);
    this.#append(this.#headBytes);
    this.#append(bytes);
  }

  #append(bytes: Uint8Array): void {
    if (this.#length + bytes.length > bufferBytes) this.#flush();
    if (bytes.length > bufferBytes) {
      this.#hash.update(bytes);
      return;
    }
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  #flush(): void {
    this.#hash.update(this.#buffer.subarray(0, this.#length));
    this.#length = 0;
  }
}
