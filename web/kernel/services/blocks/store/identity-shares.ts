// Tracks how much each other identity has stored here since the page was loaded, so that none can
// fill the store alone.

export class IdentityShares<K extends string> {
  readonly #filled = new Map<string, { bytes: number; readonly keys: Map<K, number> }>();

  constructor(
    /** Whether a charged entry is still stored. */
    private readonly isStored: (key: K) => boolean,
    /** The minimum charge for an entry, because the number of entries is limited too. */
    private readonly entryBytesMin: number,
  ) {}

  /** Whether `bytes` more of `identity` stay within `bytesMax`. Deleted entries do not count. */
  hasCapacity(identity: string, bytes: number, bytesMax: number): boolean {
    const fits = () =>
      (this.#filled.get(identity)?.bytes ?? 0) + Math.max(bytes, this.entryBytesMin) <= bytesMax;
    if (!fits()) this.#recount(identity);
    return fits();
  }

  charge(identity: string, key: K, bytes: number): void {
    let filled = this.#filled.get(identity);
    if (filled === undefined) this.#filled.set(identity, (filled = { bytes: 0, keys: new Map() }));
    if (filled.keys.has(key)) return;
    const size = Math.max(bytes, this.entryBytesMin);
    filled.keys.set(key, size);
    filled.bytes += size;
  }

  /** Refunds entries that are no longer stored. */
  prune(): void {
    for (const identity of this.#filled.keys()) this.#recount(identity);
  }

  #recount(identity: string): void {
    const filled = this.#filled.get(identity);
    if (filled === undefined) return;
    for (const [key, size] of filled.keys) {
      if (this.isStored(key)) continue;
      filled.keys.delete(key);
      filled.bytes -= size;
    }
    if (filled.keys.size === 0) this.#filled.delete(identity);
  }
}
