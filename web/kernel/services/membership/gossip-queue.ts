// SWIM's dissemination buffer: each update is piggybacked on a limited number of messages, newest
// first.
import type { PeerId } from '../../../lib/ids.ts';

interface QueuedUpdate {
  /** True for a join, departure or suspicion; false if only the offer has changed. */
  readonly status: boolean;
  left: number;
}

/** An offer spreads from its owner anyway. Gossip only makes that faster. */
const offerTransmissions = 2;

export class GossipQueue {
  readonly #items = new Map<PeerId, QueuedUpdate>();

  /** O(log members) transmissions reach every member with high probability. */
  add(peer: PeerId, status: boolean, members: number): void {
    const keepsStatus = status || this.#items.get(peer)?.status === true;
    this.#items.delete(peer);
    this.#items.set(peer, {
      status: keepsStatus,
      left: keepsStatus ? 2 * Math.ceil(Math.log2(members + 2)) : offerTransmissions,
    });
  }

  get size(): number {
    return this.#items.size;
  }

  /** Changes of status first, then offers, each the most recent first. */
  inOrder(): PeerId[] {
    const recent = [...this.#items].toReversed();
    return [true, false].flatMap((isStatus) =>
      recent.filter(([, { status }]) => status === isStatus).map(([peer]) => peer),
    );
  }

  /** Whether the update about `peer` concerns only its offer. */
  isOffer(peer: PeerId): boolean {
    return this.#items.get(peer)?.status === false;
  }

  onSent(peer: PeerId): void {
    const item = this.#items.get(peer);
    if (item !== undefined && --item.left <= 0) this.#items.delete(peer);
  }

  drop(peer: PeerId): void {
    this.#items.delete(peer);
  }
}
