// The page's code caches (protocol/sandbox/code-cache.ts). They outlive a donor's stop, but are
// never stored in the profile.
import type { Clock } from '../../platform/ports.ts';
import { codeCacheBytesMax } from '../../protocol/sandbox/code-cache.ts';
import { SharedCodeCache, type CodeCacheSlot } from './shared-code-cache.ts';

const cachesMax = 16;
const totalBytesMax = 2 * codeCacheBytesMax;

export class CodeCacheStore {
  /** The most recently used last. */
  readonly #byKey = new Map<string, SharedCodeCache>();

  constructor(private readonly clock: Clock) {}

  open(key: string): CodeCacheSlot {
    const cache = this.#byKey.get(key) ?? this.#create(key);
    this.#set(key, cache);
    return cache.open();
  }

  #create(key: string): SharedCodeCache {
    const cache = new SharedCodeCache(this.clock, (entries) => {
      if (this.#byKey.get(key) !== cache) return;
      this.#set(key, cache);
      // A Blob is unreadable if the process that made it died too soon.
      entries
        .slice(-1)
        .arrayBuffer()
        .catch(() => this.#byKey.delete(key));
    });
    return cache;
  }

  #set(key: string, cache: SharedCodeCache): void {
    this.#byKey.delete(key);
    this.#byKey.set(key, cache);
    let totalBytes = [...this.#byKey.values()].reduce((sum, { bytes }) => sum + bytes, 0);
    for (const [oldest, { bytes }] of this.#byKey) {
      if (totalBytes <= totalBytesMax && this.#byKey.size <= cachesMax) return;
      this.#byKey.delete(oldest);
      totalBytes -= bytes;
    }
  }
}
