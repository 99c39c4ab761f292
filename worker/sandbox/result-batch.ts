// Batches results, because a message per item would cost more than most items do.
import type { SandboxError, SandboxResults } from '../../web/protocol/sandbox/sandbox-types.ts';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';

/** A larger value that is alone in its batch gives up its own buffer. */
const copiedBytesMax = 1024 * 1024;

export class ResultBatch {
  readonly #values: Uint8Array[] = [];
  readonly #tookMs: number[] = [];
  #errors: SandboxError[] = [];
  #first = 0;
  /** The total size of the values and errors. */
  bytes = 0;

  get count(): number {
    return this.#tookMs.length;
  }

  add(index: number, value: Uint8Array, tookMs: number, error: SandboxError | undefined): void {
    if (this.count === 0) this.#first = index;
    this.#values.push(value);
    this.#tookMs.push(tookMs);
    this.bytes += value.length;
    if (error === undefined) return;
    this.#errors.push(error);
    this.bytes += error.message.length + error.stack.length + (error.fields?.length ?? 0);
  }

  /** Packs and removes all results. */
  take(): SandboxResults {
    const ends = new Uint32Array(this.count);
    let size = 0;
    for (let i = 0; i < this.count; i++) ends[i] = size += this.#values[i]!.length;
    const only = this.#values[0];
    const bytes = size > copiedBytesMax && only?.length === size ? only : concatBytes(this.#values);
    const results = {
      first: this.#first,
      bytes,
      ends,
      tookMs: Float32Array.from(this.#tookMs),
      errors: this.#errors,
    };
    this.#values.length = this.#tookMs.length = this.bytes = 0;
    this.#errors = [];
    return results;
  }
}
