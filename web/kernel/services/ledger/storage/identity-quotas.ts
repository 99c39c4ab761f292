// Tracks each identity's bytes in this tab's ledger, so that no single identity can fill it.
import type { IdentityId } from '../../../lib/ids.ts';

export class IdentityQuotas {
  readonly #bytesOf = new Map<IdentityId, number>();

  constructor(private readonly bytesMax: number) {}

  /** Whether `bytes` more stay within the identity's quota. */
  fits(identity: IdentityId, bytes: number): boolean {
    return (this.#bytesOf.get(identity) ?? 0) + bytes <= this.bytesMax;
  }

  /** Negative `bytes` release quota. */
  charge(identity: IdentityId, bytes: number): void {
    const left = (this.#bytesOf.get(identity) ?? 0) + bytes;
    if (left > 0) this.#bytesOf.set(identity, left);
    else this.#bytesOf.delete(identity);
  }
}
