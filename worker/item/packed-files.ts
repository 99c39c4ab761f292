// A job's packed files: their names, and a cache of the blocks that were fetched. To the page a
// pack is one shared file, so the listing is parsed only here, inside the sandbox.
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import { singleFlight } from '../../web/lib/async/single-flight.ts';
import { packBlockBytes } from '../../web/protocol/limits.ts';
import { pendingRequestsMax } from '../../web/protocol/sandbox/frame-messages.ts';
import { forEachConcurrently } from '../../web/lib/async/for-each-concurrently.ts';
import type { ListedFile } from '../../web/protocol/sandbox/sandbox-types.ts';
import {
  foldersOf,
  listingBytesMax,
  parseListing,
  type ListedFolder,
} from '../../web/data/values/pack-listing.ts';

export interface PackedFile {
  readonly path: string;
  readonly bytes: number;
  /** In ms since 1970. */
  readonly modified?: number | undefined;
  /** Its position in the listing. */
  readonly index: number;
  /** The pack's index in the job's list of shared files. */
  readonly pack: number;
  readonly offset: number;
}

type ReadRange = (file: number, from: number, end: number) => Promise<Uint8Array>;

interface Block {
  readonly key: string;
  readonly pack: number;
  readonly from: number;
}

const cachedBlocksMax = (256 * 1024 * 1024) / packBlockBytes;
/** About 10 Mbit/s. */
const readAheadBytesPerMs = 1_250;
const readAheadBytesMax = 64 * 1024 * 1024;

export class PackedFiles {
  /** The root is first. */
  readonly folders: readonly ListedFolder[];
  readonly #blocks = new Map<string, Uint8Array>();
  readonly #fetching = new Map<string, Promise<Uint8Array>>();

  /** Undefined if the job has none. @throws Error if the listing is invalid */
  static async open(
    shared: readonly ListedFile[],
    readRange: ReadRange,
  ): Promise<PackedFiles | undefined> {
    const at = shared.findIndex(({ role }) => role === 'listing');
    if (at < 0) return undefined;
    if (shared[at]!.bytes > listingBytesMax)
      throw new Error('The listing of the shared files is too large.');
    const packs = shared.flatMap(({ role }, index) => (role === 'pack' ? [index] : []));
    const listing = parseListing(
      await readRange(at, 0, shared[at]!.bytes),
      packs.map((pack) => shared[pack]!.bytes),
    );
    const files: PackedFile[] = [];
    for (const [position, pack] of packs.entries()) {
      let offset = 0;
      for (const [path, bytes, modified] of listing[position]!) {
        files.push({ path, bytes, modified, index: files.length, pack, offset });
        offset += bytes;
      }
    }
    return new PackedFiles(files, shared, readRange);
  }

  private constructor(
    readonly files: readonly PackedFile[],
    private readonly shared: readonly ListedFile[],
    private readonly readRange: ReadRange,
  ) {
    this.folders = foldersOf(files.map(({ path }) => path));
  }

  find(path: unknown): PackedFile | undefined {
    if (typeof path !== 'string') return undefined;
    let entry: ListedFolder | number | undefined = this.folders[0];
    for (const name of path.split('/'))
      entry = typeof entry === 'object' ? entry.entries.get(name) : undefined;
    return typeof entry === 'number' ? this.files[entry] : undefined;
  }

  isCached(file: PackedFile): boolean {
    return blocksOf(file).every(({ key }) => this.#blocks.has(key));
  }

  /** A copy of bytes [from, end); undefined if some of them are not fetched yet. */
  cached(file: PackedFile, from = 0, end = file.bytes): Uint8Array<ArrayBuffer> | undefined {
    const parts: Uint8Array[] = [];
    for (const block of blocksOf(file, from, end)) {
      const bytes = this.#blocks.get(block.key);
      if (bytes === undefined) return undefined;
      const start = file.offset - block.from;
      parts.push(bytes.subarray(Math.max(0, start + from), start + Math.min(end, file.bytes)));
    }
    return concatBytes(parts);
  }

  /** A copy of bytes [from, end). */
  async read(file: PackedFile, from = 0, end = file.bytes): Promise<Uint8Array<ArrayBuffer>> {
    // A read that outlasts its item may lose blocks to `trim`.
    for (;;) {
      const bytes = this.cached(file, from, end);
      if (bytes !== undefined) return bytes;
      await this.fetch(file, from, end);
    }
  }

  fetch(file: PackedFile, from = 0, end = file.bytes): Promise<void> {
    return this.#fetchBlocks(blocksOf(file, from, end));
  }

  /**
   * For code that could not wait for `missed`, and must start again. Also reads ahead for about as
   * long as restarts have cost so far, so that many files do not mean as many restarts.
   */
  fetchForRestart(missed: readonly PackedFile[], wastedMs: number): Promise<void> {
    const blocks = missed.flatMap((file) => blocksOf(file));
    let budget = Math.min(readAheadBytesMax, wastedMs * readAheadBytesPerMs);
    for (let step = 1; step < this.files.length; step++) {
      const next = this.files[(missed.at(-1)!.index + step) % this.files.length]!;
      if (this.isCached(next)) continue;
      budget -= next.bytes;
      if (budget < 0) break;
      blocks.push(...blocksOf(next));
    }
    return this.#fetchBlocks(blocks);
  }

  /** Evicts the oldest blocks. Only between items, so that one which restarts makes progress. */
  trim(): void {
    for (const key of this.#blocks.keys()) {
      if (this.#blocks.size <= cachedBlocksMax) return;
      this.#blocks.delete(key);
    }
  }

  async #fetchBlocks(blocks: readonly Block[]): Promise<void> {
    const distinct = [...new Map(blocks.map((block) => [block.key, block])).values()];
    await forEachConcurrently(distinct, pendingRequestsMax, async ({ key, pack, from }) => {
      if (this.#blocks.has(key)) return;
      const end = Math.min(this.shared[pack]!.bytes, from + packBlockBytes);
      const fetch = () => this.readRange(pack, from, end);
      this.#blocks.set(key, await singleFlight(this.#fetching, key, fetch));
    });
  }
}

function blocksOf({ pack, offset, bytes }: PackedFile, from = 0, end = bytes): Block[] {
  const [first, last] = [offset + from, offset + Math.min(end, bytes)];
  if (last <= first) return [];
  const blocks: Block[] = [];
  for (let at = first - (first % packBlockBytes); at < last; at += packBlockBytes)
    blocks.push({ key: `${pack} ${at}`, pack, from: at });
  return blocks;
}
