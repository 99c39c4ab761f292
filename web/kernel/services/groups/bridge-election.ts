// Elects the bridges to a neighbour and chooses whom they dial. Pure. Members with the same view
// decide alike (rule 8): the first in rendezvous order are the bridges, and if one does not connect
// in time, the next becomes a bridge too.
import type { PeerId } from '../../../lib/ids.ts';
import { bridgeGraceMs, bridgesPerNeighbour } from '../../../protocol/limits.ts';

/** Tracks since when each elected member has failed to act as a bridge. */
export class BridgeElection {
  readonly #since = new Map<PeerId, number>();

  /**
   * Whether `self` is a bridge: fewer than `bridgesPerNeighbour` members before it in `order` are
   * active or within their grace period. Records when each was first seen inactive.
   */
  elects(
    self: PeerId,
    order: readonly PeerId[],
    isActive: (peer: PeerId) => boolean,
    now: number,
  ): boolean {
    for (const peer of this.#since.keys()) if (!order.includes(peer)) this.#since.delete(peer);
    let covered = 0;
    for (const peer of order) {
      if (covered >= bridgesPerNeighbour) return false;
      if (peer === self) return true;
      if (isActive(peer)) {
        this.#since.delete(peer);
        covered++;
        continue;
      }
      const since = this.#since.get(peer) ?? now;
      this.#since.set(peer, since);
      if (now - since < bridgeGraceMs) covered++;
    }
    return false;
  }
}

export interface RemoteCandidates {
  /** The neighbour's known members, in bridge order. */
  readonly order: readonly PeerId[];
  /** Peers that this group's other bridges are linked to. */
  readonly taken: ReadonlySet<PeerId>;
  /** Peers that this tab is already linked to. */
  readonly linked: ReadonlySet<PeerId>;
  /** Peers in backoff after a failure. */
  readonly backedOff: ReadonlySet<PeerId>;
}

/**
 * Chooses the remote peer for the bridge of rank `rank` (0 is the first): an already linked peer,
 * else the counterpart of the same rank, else the next. Peers used by another bridge come last, so
 * that two bridges do not end at one tab. Undefined if none is available.
 */
export function chooseRemotePeer(
  rank: number,
  { order, taken, linked, backedOff }: RemoteCandidates,
): PeerId | undefined {
  const available = order.filter((peer) => !backedOff.has(peer));
  const counterpart = order[rank % Math.max(1, order.length)];
  const preferences: ((peer: PeerId) => boolean)[] = [
    (peer) => linked.has(peer) && !taken.has(peer),
    (peer) => peer === counterpart && !taken.has(peer),
    (peer) => !taken.has(peer),
    () => true,
  ];
  for (const preference of preferences) {
    const found = available.find(preference);
    if (found !== undefined) return found;
  }
  return undefined;
}
