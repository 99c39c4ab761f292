/** Reference counts for the local slices of running puts. Objects with the same content share slices, so aborting one put must not delete what another needs. */
export class PutClaims {
  readonly #claims = new Map<string, number>();

  constructor(private readonly forget: (hashes: readonly string[]) => Promise<void>) {}

  claim(hash: string): void {
    this.#claims.set(hash, (this.#claims.get(hash) ?? 0) + 1);
  }

  /** Deletes the slices that no other put needs, unless a manifest references them by now. */
  async release(hashes: Iterable<string>): Promise<void> {
    const free: string[] = [];
    for (const hash of hashes) {
      const left = (this.#claims.get(hash) ?? 1) - 1;
      if (left > 0) this.#claims.set(hash, left);
      else {
        this.#claims.delete(hash);
        free.push(hash);
      }
    }
    if (free.length > 0) await this.forget(free);
  }
}
