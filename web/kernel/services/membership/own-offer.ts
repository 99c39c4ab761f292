// This tab's offer to the group, the incarnation of its last change, and which members have it.
import type { Offer } from '../../../protocol/donors/offer.ts';
import { isSignificantOfferChange, type MemberState } from './member-state.ts';
import { offerFanOutForMs, offerFanOutMax } from './swim-timing.ts';

export class OwnOffer {
  #offer: Offer | null = null;
  #incarnation = 0;
  #changed = false;
  #notifyUntil = -Infinity;

  get offer(): Offer | null {
    return this.#offer;
  }

  set(offer: Offer, now: number): void {
    if (isSignificantOfferChange(this.#offer, offer)) this.#notifyUntil = now + offerFanOutForMs;
    this.#offer = offer;
    this.#changed = true;
  }

  /** Forces a new incarnation for the current offer. */
  markChanged(): void {
    this.#changed = true;
  }

  /**
   * Call before the offer is sent. Several changes between two pings share one incarnation, which
   * `next` allocates.
   */
  assignIncarnation(next: () => number): void {
    if (!this.#changed) return;
    this.#changed = false;
    this.#incarnation = next();
  }

  isAckedBy({ ackedOffer }: MemberState): boolean {
    return ackedOffer >= this.#incarnation;
  }

  /**
   * The members to ping in this tick, ahead of their turn, because they rely on an offer that has
   * changed significantly.
   */
  membersToNotify(members: Iterable<MemberState>, now: number): readonly MemberState[] {
    if (now >= this.#notifyUntil) return [];
    return [...members]
      .filter(
        (member) =>
          !member.pinging &&
          member.verified &&
          member.misses === 0 &&
          member.linked &&
          !this.isAckedBy(member),
      )
      .slice(0, offerFanOutMax);
  }
}
