// Implements `task.read` and `task.text`. A file that was read completely is cached for later
// items.
import type { ListedFile } from '../../web/protocol/sandbox/sandbox-types.ts';
import { FileUses } from '../../web/protocol/usage/sandbox-metering.ts';
import type { PackedFiles } from '../item/packed-files.ts';

const decoder = new TextDecoder();

export class SharedFiles {
  readonly #bytes = new Map<number, Promise<Uint8Array<ArrayBuffer>>>();
  readonly #texts = new Map<number, Promise<string>>();

  constructor(
    private readonly files: readonly ListedFile[],
    private readonly fetchRange: (
      file: number,
      from: number,
      end: number,
    ) => Promise<Uint8Array<ArrayBuffer>>,
    private readonly uses = new FileUses(),
    private readonly packed?: PackedFiles,
  ) {}

  /** A copy of the bytes, or of [from, end) of them. */
  async read(path: unknown, from = 0, end = Infinity): Promise<Uint8Array<ArrayBuffer>> {
    const packedFile = this.packed?.find(path);
    const listed = packedFile ?? this.files[this.#indexOf(path)]!;
    const { bytes } = listed;
    const [first, last] = [Math.min(Math.max(0, from), bytes), Math.min(Math.max(0, end), bytes)];
    this.#count(listed.path, last > first ? last - first : 0);
    if (last <= first) return new Uint8Array(0);
    if (packedFile !== undefined) return this.packed!.read(packedFile, first, last);
    const file = this.#indexOf(path);
    if (last - first === bytes || this.#bytes.has(file))
      return (await this.#readAll(file)).slice(first, last);
    return this.fetchRange(file, first, last);
  }

  text(path: unknown): Promise<string> {
    if (this.packed?.find(path)) return this.read(path).then((bytes) => decoder.decode(bytes));
    const file = this.#indexOf(path);
    this.#count(this.files[file]!.path, this.files[file]!.bytes);
    const cached =
      this.#texts.get(file) ?? this.#readAll(file).then((bytes) => decoder.decode(bytes));
    this.#texts.set(file, cached);
    cached.catch(() => this.#texts.delete(file));
    return cached;
  }

  #count(path: string, bytes: number): void {
    const use = this.uses.at(path);
    use.opened++;
    use.readBytes += bytes;
  }

  #readAll(file: number): Promise<Uint8Array<ArrayBuffer>> {
    const cached = this.#bytes.get(file) ?? this.fetchRange(file, 0, this.files[file]!.bytes);
    this.#bytes.set(file, cached);
    cached.catch(() => this.#bytes.delete(file));
    return cached;
  }

  /** @throws Error that lists the available files */
  #indexOf(path: unknown): number {
    const index = this.files.findIndex((file) => file.role === 'data' && file.path === path);
    if (index >= 0) return index;
    const paths = [
      ...this.files.filter(({ role }) => role === 'data'),
      ...(this.packed?.files.slice(0, 11) ?? []),
    ].map((file) => `"${file.path}"`);
    const there =
      paths.length === 0
        ? 'it has none'
        : `it has ${paths.slice(0, 10).join(', ')}${paths.length > 10 ? ' and more' : ''}`;
    throw new Error(`The job has no shared file "${String(path).slice(0, 200)}": ${there}.`);
  }
}
