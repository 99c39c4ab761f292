// An LRU cache bounded by weight. Concurrent requests for one key share a fetch.
export class WeightedLruCache<K, V> {
  readonly #entries = new Map<K, { readonly value: V; readonly weight: number }>();
  readonly #pending = new Map<K, Promise<V>>();
  #weight = 0;

  constructor(
    private readonly weightMax: number,
    private readonly weigh: (value: V) => number,
  ) {}

  /** Returns the cached value, or the result of `fetch`. A rejected fetch is not cached. */
  get(key: K, fetch: () => Promise<V>): Promise<V> {
    const cached = this.#entries.get(key);
    if (cached !== undefined) {
      this.#entries.delete(key);
      this.#entries.set(key, cached);
      return Promise.resolve(cached.value);
    }
    const pending = this.#pending.get(key) ?? this.#fetch(key, fetch);
    return pending;
  }

  clear(): void {
    this.#entries.clear();
    this.#weight = 0;
  }

  async #fetch(key: K, fetch: () => Promise<V>): Promise<V> {
    const work = fetch();
    this.#pending.set(key, work);
    try {
      const value = await work;
      const weight = this.weigh(value);
      if (weight <= this.weightMax) {
        this.#entries.set(key, { value, weight });
        this.#weight += weight;
        for (const [oldest, entry] of this.#entries) {
          if (this.#weight <= this.weightMax) break;
          this.#entries.delete(oldest);
          this.#weight -= entry.weight;
        }
      }
      return value;
    } finally {
      this.#pending.delete(key);
    }
  }
}
