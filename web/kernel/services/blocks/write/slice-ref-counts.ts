/**
 * Reference counts for the local slices of running puts. Objects with the same content share
 * slices, so aborting one put must not delete what another needs.
 */
export class SliceRefCounts {
  readonly #counts = new Map<string, number>();

  constructor(private readonly deleteSlices: (hashes: readonly string[]) => Promise<void>) {}

  readonly has = (hash: string): boolean => this.#counts.has(hash);

  retain(hash: string): void {
    this.#counts.set(hash, (this.#counts.get(hash) ?? 0) + 1);
  }

  /** Deletes the slices that no other put needs, unless a manifest references them by now. */
  async release(hashes: Iterable<string>): Promise<void> {
    const free: string[] = [];
    for (const hash of hashes) {
      const left = (this.#counts.get(hash) ?? 1) - 1;
      if (left > 0) this.#counts.set(hash, left);
      else {
        this.#counts.delete(hash);
        free.push(hash);
      }
    }
    if (free.length > 0) await this.deleteSlices(free);
  }
}
