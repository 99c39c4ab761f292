// This tab's offer to the group, the incarnation of its last change, and which members have it.
import type { Offer } from '../../protocol/offer.ts';
import { givesOtherwise, type Known } from './known.ts';
import { toldAtOnceForMs, toldAtOnceMax } from './swim-pace.ts';

export class OwnOffer {
  #offer: Offer | null = null;
  #incarnation = 0;
  #changed = false;
  #tellsUntil = -Infinity;

  get offer(): Offer | null {
    return this.#offer;
  }

  set(offer: Offer, now: number): void {
    if (givesOtherwise(this.#offer, offer)) this.#tellsUntil = now + toldAtOnceForMs;
    this.#offer = offer;
    this.#changed = true;
  }

  /** Forces a new incarnation for the current offer. */
  again(): void {
    this.#changed = true;
  }

  /** Call before the offer is sent. Several changes between two pings share one incarnation, which `next` allocates. */
  settle(next: () => number): void {
    if (!this.#changed) return;
    this.#changed = false;
    this.#incarnation = next();
  }

  isKnownTo({ ackedOffer }: Known): boolean {
    return ackedOffer >= this.#incarnation;
  }

  /** The members to ping in this tick, ahead of their turn, because they rely on an offer that has changed significantly. */
  toTellAtOnce(known: Iterable<Known>, now: number): readonly Known[] {
    if (now >= this.#tellsUntil) return [];
    return [...known]
      .filter((member) => !member.pinging && member.verified && member.misses === 0 && member.linked && !this.isKnownTo(member))
      .slice(0, toldAtOnceMax);
  }
}
