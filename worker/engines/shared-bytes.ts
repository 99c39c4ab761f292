// Caches the chunks of the job's shared files that programs have read.
import { concatBytes } from '../../web/kernel/lib/bytes.ts';
import type { ListedFile } from '../../web/kernel/protocol/sandbox.ts';
import type { Surroundings } from './engine.ts';

/** Large, as read-ahead for sequential reads. */
const pieceBytes = 1024 * 1024;

export class SharedBytes {
  /** By file index, then by chunk index. */
  readonly #pieces = new Map<number, Map<number, Uint8Array>>();
  #wanted: { readonly file: number; readonly piece: number } | undefined;

  constructor(
    private readonly read: Surroundings['read'],
    private readonly files: readonly ListedFile[],
  ) {}

  /** Undefined if a chunk is missing; `fetchMissing` then fetches it. */
  get(file: number, from: number, end: number): Uint8Array | undefined {
    const parts: Uint8Array[] = [];
    for (let piece = Math.floor(from / pieceBytes); piece * pieceBytes < end; piece++) {
      const bytes = this.#pieces.get(file)?.get(piece);
      if (bytes === undefined) {
        this.#wanted = { file, piece };
        return undefined;
      }
      parts.push(bytes.subarray(Math.max(0, from - piece * pieceBytes), end - piece * pieceBytes));
    }
    return parts.length === 1 ? parts[0] : concatBytes(parts);
  }

  /** Fetches the chunk that `get` missed last. @throws Error with the page's message if it is unavailable */
  async bring(): Promise<void> {
    if (this.#wanted !== undefined) await this.#fetch(this.#wanted.file, this.#wanted.piece);
  }

  async all(files: readonly number[]): Promise<void> {
    for (const file of files)
      await Promise.all(Array.from({ length: Math.ceil(this.files[file]!.bytes / pieceBytes) }, (_, piece) => this.#fetch(file, piece)));
  }

  async #fetch(file: number, piece: number): Promise<void> {
    const pieces = this.#pieces.get(file) ?? new Map<number, Uint8Array>();
    this.#pieces.set(file, pieces);
    if (pieces.has(piece)) return;
    const from = piece * pieceBytes;
    pieces.set(piece, await this.read(file, from, Math.min(this.files[file]!.bytes, from + pieceBytes)));
  }
}
