// The relay's part of the code cache (protocol/sandbox/code-cache.ts): bounds and batches entries.
import {
  codeCacheBytesMax,
  entryCostOf,
  type CodeCacheUpdate,
} from '../../web/protocol/sandbox/code-cache.ts';

export class CodeCacheWriter {
  readonly #added: Uint8Array<ArrayBuffer>[] = [];
  #freeBytes: number;

  constructor(
    cache: Blob,
    private readonly send: (update: CodeCacheUpdate) => void,
  ) {
    this.#freeBytes = codeCacheBytesMax - cache.size;
  }

  /** False if it does not fit. */
  add(entry: Uint8Array): boolean {
    if ((this.#freeBytes -= entryCostOf(entry.buffer.byteLength)) < 0) return false;
    // A Blob cannot be made of a resizable buffer.
    this.#added.push(entry.slice());
    return true;
  }

  flush(): void {
    if (this.#added.length === 0) return;
    this.send({ t: 'code-cache', entries: new Blob(this.#added.splice(0)) });
  }
}
