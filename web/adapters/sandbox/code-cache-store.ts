// The page's code caches (protocol/sandbox/code-cache.ts). They outlive a donor's stop, but are
// never stored in the profile.
import { codeCacheBytesMax } from '../../kernel/protocol/sandbox/code-cache.ts';

const cachesMax = 16;
const totalBytesMax = 2 * codeCacheBytesMax;

/** One sandbox's access to the cache for its key. */
export interface CodeCacheSlot {
  readonly initial: Blob;
  replace(cache: Blob): void;
}

export class CodeCacheStore {
  /** The most recently used last. */
  readonly #byKey = new Map<string, Blob>();

  open(key: string): CodeCacheSlot {
    const initial = this.#byKey.get(key) ?? new Blob([]);
    this.#set(key, initial);
    const replace = (cache: Blob) => {
      this.#set(key, cache);
      // A Blob is unreadable if the process that made it died too soon.
      cache
        .slice(-1)
        .arrayBuffer()
        .catch(() => this.#byKey.delete(key));
    };
    return { initial, replace };
  }

  #set(key: string, cache: Blob): void {
    this.#byKey.delete(key);
    this.#byKey.set(key, cache);
    let bytes = [...this.#byKey.values()].reduce((sum, { size }) => sum + size, 0);
    for (const [oldest, { size }] of this.#byKey) {
      if (bytes <= totalBytesMax && this.#byKey.size <= cachesMax) return;
      this.#byKey.delete(oldest);
      bytes -= size;
    }
  }
}
