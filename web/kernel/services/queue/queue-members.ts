// The queue's index of the membership view: which peer leads each store, who is suspected, and
// which stores are away.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { IdentityId, PeerId, StoreId } from '../../../lib/ids.ts';
import { holdersLostMs } from '../../../protocol/limits.ts';
import type { GroupView, Member } from '../../../protocol/contracts/membership.ts';
import { majorityOf, type HolderCandidate } from './records/holder-selection.ts';

export class QueueMembers {
  #members: readonly Member[] = [];
  readonly #everSeen = new Set<PeerId>();
  #alive = new Set<StoreId>();
  /** Built once for each view, because every claim reads it many times. */
  #byPeer: ReadonlyMap<PeerId, Member> = new Map();
  #storeLeaders = new Map<StoreId, Member>();
  #claimants: readonly PeerId[];
  /** For stores that a record names and that are not alive: since when, on this tab's clock. */
  readonly #awaySince = new Map<StoreId, number>();

  constructor(
    readonly self: PeerId,
    private readonly identity: IdentityId,
    /**
     * Where this tab's records are stored: the profile's store or, unless this is the leader tab,
     * one that ends with the page.
     */
    private readonly ownStore: StoreId,
    private readonly ownDurable: boolean,
  ) {
    this.#claimants = [self];
  }

  /** Returns the stores that have become alive with this view. */
  update(view: GroupView): ReadonlySet<StoreId> {
    this.#members = view.members;
    this.#byPeer = new Map(view.members.map((member) => [member.peer, member]));
    this.#storeLeaders = new Map();
    for (const member of this.others()) {
      if (member.store === null) continue;
      const existing = this.#storeLeaders.get(member.store);
      if (existing === undefined || (existing.status !== 'alive' && member.status === 'alive'))
        this.#storeLeaders.set(member.store, member);
    }
    this.#claimants = [
      this.self,
      ...this.others().flatMap(({ peer, status, offer }) =>
        status === 'alive' && (offer?.sandbox.workersAllowed ?? 0) > 0 ? [peer] : [],
      ),
    ];
    const before = this.#alive;
    this.#alive = new Set(
      view.members.flatMap(({ store, status }) =>
        store !== null && status === 'alive' ? [store] : [],
      ),
    );
    // Only a store that this tab has never seen may just not have connected yet.
    for (const store of before) if (!this.#alive.has(store)) this.#awaySince.set(store, -Infinity);
    for (const { peer, store, status } of view.members) {
      this.#everSeen.add(peer);
      evictOldest(this.#everSeen, 4_096);
      if (store !== null && status === 'alive') this.#awaySince.delete(store);
    }
    return new Set([...this.#alive].filter((store) => !before.has(store)));
  }

  selfStore(): StoreId {
    return this.#byPeer.get(this.self)?.store ?? this.ownStore;
  }

  others(): Member[] {
    return this.#members.filter(({ peer }) => peer !== this.self);
  }

  peerOf(store: StoreId): PeerId | undefined {
    return store === this.selfStore() ? this.self : this.#storeLeaders.get(store)?.peer;
  }

  identityOf(store: StoreId): IdentityId | undefined {
    return store === this.selfStore()
      ? this.identity
      : this.#members.find((member) => member.store === store)?.identity;
  }

  /**
   * Suspected, or gone after having been a member. A peer that was never seen may just not be known
   * yet (rule 4).
   */
  isLost(peer: PeerId): boolean {
    if (peer === this.self) return false;
    const member = this.#byPeer.get(peer);
    return member === undefined ? this.#everSeen.has(peer) : member.status === 'suspect';
  }

  isAlive(peer: PeerId): boolean {
    return peer === this.self || this.#byPeer.get(peer)?.status === 'alive';
  }

  /** The peers that may claim: this tab, and every alive member that allows workers. */
  claimants(): readonly PeerId[] {
    return this.#claimants;
  }

  candidates(without: ReadonlySet<StoreId>): HolderCandidate[] {
    const found: HolderCandidate[] = [];
    for (const { peer, identity, store, status, offer } of this.#members) {
      if (store === null || status !== 'alive' || without.has(store)) continue;
      const durable = peer === this.self ? this.ownDurable : (offer?.storage.allowedMiB ?? 0) > 0;
      found.push({
        store,
        identity,
        storesData: durable && offer?.storage.keeps === true,
        durable,
      });
    }
    // No member has a store, as in a lone tab whose browser refuses IndexedDB. This page then holds
    // the records in memory.
    if (found.length === 0 && !without.has(this.ownStore))
      found.push({
        store: this.ownStore,
        identity: this.identity,
        storesData: false,
        durable: this.ownDurable,
      });
    return found;
  }

  /** Whether too many of these stores have left, or stayed unknown for `holdersLostMs` (rule 7). */
  holdersLost(holders: readonly StoreId[], now: number): boolean {
    let away = 0;
    for (const store of holders) {
      const peer = this.peerOf(store);
      if (peer !== undefined && this.isAlive(peer)) {
        this.#awaySince.delete(store);
        continue;
      }
      const since = this.#awaySince.get(store);
      if (since === undefined) this.#awaySince.set(store, now);
      else if (now - since >= holdersLostMs) away++;
      evictOldest(this.#awaySince, 4_096);
    }
    return holders.length - away < majorityOf(holders.length);
  }
}
