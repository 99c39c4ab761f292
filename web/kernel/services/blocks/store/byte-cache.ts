// An in-memory cache of segments, slices and manifests, bounded by size.
import { assert } from '../../../../lib/assert.ts';
import { totalLength, type BufferList } from '../../../../lib/bytes/buffer-list.ts';
import { chunkHeaderBytes } from '../../../../protocol/transport/frame.ts';

interface CacheEntry {
  readonly chunks: BufferList;
  /** Bytes. */
  readonly size: number;
  /** The list that holds this key, and its index there. */
  keys: string[];
  at: number;
  used: boolean;
}

/**
 * Evicts at random beyond `bytesMax`. LRU would never hit when a repeated scan exceeds the cache.
 * Entries that await their first read are evicted last.
 */
export class ByteCache {
  readonly #entries = new Map<string, CacheEntry>();
  readonly #read: string[] = [];
  readonly #awaited: string[] = [];
  #bytes = 0;

  constructor(
    private readonly bytesMax: number,
    /** Uniform in [0, 1). */
    private readonly fraction: () => number,
  ) {}

  get bytes(): number {
    return this.#bytes;
  }

  get(key: string): BufferList | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    entry.used = true;
    if (entry.keys === this.#awaited) {
      this.#unlist(entry);
      this.#list(key, entry, this.#read);
    }
    return entry.chunks;
  }

  delete(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#bytes -= entry.size;
    assert(this.#entries.size > 0 || this.#bytes === 0, 'an empty cache counts no bytes');
    this.#unlist(entry);
  }

  /** Ignores values larger than a quarter of the cache. `awaited` means that a read is imminent. */
  put(key: string, chunks: BufferList, awaited = false): void {
    this.delete(key);
    const size = totalLength(chunks);
    if (size > this.bytesMax / 4) return;
    while (this.#bytes + size > this.bytesMax) {
      const keys = this.#read.length > 0 ? this.#read : this.#awaited;
      this.delete(keys[Math.floor(this.fraction() * keys.length)]!);
    }
    const entry = { chunks: chunks.map(compacted), size, keys: [], at: 0, used: true };
    this.#entries.set(key, entry);
    this.#list(key, entry, awaited ? this.#awaited : this.#read);
    this.#bytes += size;
  }

  /** Evicts entries that were not accessed since the last call. */
  dropIdle(): void {
    for (const [key, entry] of [...this.#entries]) {
      if (!entry.used) this.delete(key);
      entry.used = false;
    }
  }

  #list(key: string, entry: CacheEntry, keys: string[]): void {
    entry.keys = keys;
    entry.at = keys.length;
    keys.push(key);
  }

  /** Fills the gap with the last entry of the list. */
  #unlist({ keys, at }: CacheEntry): void {
    const last = keys.pop()!;
    if (at === keys.length) return;
    keys[at] = last;
    this.#entries.get(last)!.at = at;
  }
}

/** A view retains its entire buffer, so it is copied unless the rest is only a chunk header. */
const compacted = (bytes: Uint8Array) =>
  bytes.buffer.byteLength - bytes.byteLength <= chunkHeaderBytes ? bytes : bytes.slice();
