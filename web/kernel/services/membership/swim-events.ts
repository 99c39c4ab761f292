// The input events and output effects of the SWIM state machine.
import type { IdentityId, PeerId, StoreId } from '../../../lib/ids.ts';
import type { Rumour } from '../../../protocol/contracts/membership.ts';
import type { Offer } from '../../../protocol/donors/offer.ts';

export interface PeerContact {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly store: StoreId | null;
}

/** What is piggybacked on a ping or an ack. */
export interface GossipPayload {
  readonly rumours: readonly Rumour[];
  /** The incarnation of the receiver's offer that the sender has. */
  readonly seen: number;
  /** A digest of the members that the sender sees. */
  readonly view: number;
}

export type SwimEvent =
  | { readonly type: 'tick' }
  /** While the tab is idle, ticks are `idleSlowdown` times as far apart. */
  | { readonly type: 'pace'; readonly idle: boolean }
  /** All open links, as proven by the handshake. */
  | { readonly type: 'links'; readonly links: readonly PeerContact[] }
  | { readonly type: 'ping'; readonly from: PeerId; readonly gossip: GossipPayload }
  | {
      readonly type: 'ack';
      readonly target: PeerId;
      readonly rttMs: number;
      readonly gossip: GossipPayload;
    }
  | { readonly type: 'ping-timeout'; readonly target: PeerId }
  /** A ping-req reached the target, or other traffic has arrived from it since the ping. */
  | { readonly type: 'indirect-ack'; readonly target: PeerId }
  /** The directory saw the peer's socket close. */
  | { readonly type: 'left'; readonly peer: PeerId }
  /** `moved`: the peer continues in another group. */
  | { readonly type: 'goodbye'; readonly peer: PeerId; readonly moved: boolean }
  /** The peer replied that it is in another group. */
  | { readonly type: 'foreign'; readonly peer: PeerId }
  /** This tab has moved to another group, together with the members in `stay`. */
  | { readonly type: 'moved'; readonly stay: ReadonlySet<PeerId> }
  | { readonly type: 'offer'; readonly offer: Offer };

export type SwimEffect =
  | {
      readonly type: 'ping';
      readonly target: PeerId;
      readonly gossip: GossipPayload;
      readonly all: boolean;
    }
  | { readonly type: 'ping-req'; readonly target: PeerId; readonly helpers: readonly PeerId[] }
  /** `urgent`: a member joined, left, or is suspected. */
  | { readonly type: 'changed'; readonly urgent: boolean }
  /** Something has happened that must be followed up at full pace. */
  | { readonly type: 'wake' }
  | { readonly type: 'unlink'; readonly peer: PeerId };
