// Caches the chunks of the job's shared files that programs have read.
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import type { ListedFile } from '../../web/protocol/sandbox/sandbox-types.ts';
import type { LowerLayer } from '../machine/overlay-entries.ts';
import type { PackedFile, PackedFiles } from '../item/packed-files.ts';
import type { EngineContext } from './engine.ts';

/** Large, as read-ahead for sequential reads. */
const chunkBytes = 1024 * 1024;

export class SharedFileCache {
  /** By file index, then by chunk index. */
  readonly #chunks = new Map<number, Map<number, Uint8Array>>();
  #fetchMissing: (() => Promise<void>) | undefined;

  constructor(
    private readonly read: EngineContext['read'],
    private readonly files: readonly ListedFile[],
    private readonly packed?: PackedFiles,
  ) {}

  /** The packed files, which are numbered after the others. */
  get lowerLayer(): LowerLayer | undefined {
    const { packed, files } = this;
    return packed && { folders: packed.folders, files: packed.files, firstFile: files.length };
  }

  packedFile(file: number): PackedFile | undefined {
    return this.packed?.files[file - this.files.length];
  }

  /** Undefined if a chunk is missing; `fetchMissing` then fetches it. */
  get(file: number, from: number, end: number): Uint8Array | undefined {
    const packedFile = this.packedFile(file);
    if (packedFile !== undefined) {
      this.#fetchMissing = () => this.packed!.fetch(packedFile, from, end + chunkBytes);
      return this.packed!.cached(packedFile, from, end);
    }
    const parts: Uint8Array[] = [];
    for (
      let chunkIndex = Math.floor(from / chunkBytes);
      chunkIndex * chunkBytes < end;
      chunkIndex++
    ) {
      const bytes = this.#chunks.get(file)?.get(chunkIndex);
      if (bytes === undefined) {
        this.#fetchMissing = () => this.#fetch(file, chunkIndex);
        return undefined;
      }
      parts.push(
        bytes.subarray(Math.max(0, from - chunkIndex * chunkBytes), end - chunkIndex * chunkBytes),
      );
    }
    return parts.length === 1 ? parts[0] : concatBytes(parts);
  }

  /**
   * Fetches the chunk that `get` missed last.
   * @throws Error with the page's message if it is unavailable
   */
  async fetchMissing(): Promise<void> {
    await this.#fetchMissing?.();
  }

  async prefetch(files: readonly number[]): Promise<void> {
    for (const file of files)
      await Promise.all(
        Array.from({ length: Math.ceil(this.files[file]!.bytes / chunkBytes) }, (_, chunkIndex) =>
          this.#fetch(file, chunkIndex),
        ),
      );
  }

  async #fetch(file: number, chunkIndex: number): Promise<void> {
    const chunks = this.#chunks.get(file) ?? new Map<number, Uint8Array>();
    this.#chunks.set(file, chunks);
    if (chunks.has(chunkIndex)) return;
    const from = chunkIndex * chunkBytes;
    chunks.set(
      chunkIndex,
      await this.read(file, from, Math.min(this.files[file]!.bytes, from + chunkBytes)),
    );
  }
}
