// An index of the slots that members' stores have announced. Pure. Its size is bounded whatever is
// announced: each identity has a reserved share and a maximum.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId, ObjectId, PeerId, StoreId } from '../../../../lib/ids.ts';
import { bucketCount, SlotSet, slotOf } from './slot-set.ts';
import type { Slot } from './slot-types.ts';

export interface HoldingsIndexLimits {
  /** The maximum number of slots of one identity's stores. */
  readonly identityMax: number;
  /** Slots of all identities. Beyond this, only identities below their share can add more. */
  readonly allMax: number;
  readonly identityShare: number;
  /** How many missing objects are remembered for one member. */
  readonly denialsMax: number;
}

/** The leader tab of a store. */
export interface StoreLeader {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly store: StoreId;
}

/** Objects that have gained slots, and objects that have lost some. */
export interface HoldingsChange {
  readonly gained: Set<ObjectId>;
  readonly lost: Set<ObjectId>;
}
export const noChange = (): HoldingsChange => ({ gained: new Set(), lost: new Set() });

interface Announced extends StoreLeader {
  readonly slots: SlotSet;
  /**
   * Objects that the member announced but did not have, and until when those announcements are
   * ignored.
   */
  readonly missing: Map<ObjectId, number>;
}

export class HoldingsIndex {
  readonly #leaders = new Map<PeerId, Announced>();
  readonly #countOf = new Map<IdentityId, number>();
  #count = 0;

  constructor(private readonly limits: HoldingsIndexLimits) {}

  get size(): number {
    return this.#count;
  }

  /** Sets the current members. @returns the new ones, and the slots lost with those that left */
  setMembers(leaders: readonly StoreLeader[]): { fresh: StoreLeader[]; change: HoldingsChange } {
    const change = noChange();
    const here = new Map(leaders.map((leader) => [leader.peer, leader]));
    for (const [peer, announced] of this.#leaders) {
      if (here.get(peer)?.store === announced.store) continue;
      for (const object of announced.slots.objects()) change.lost.add(object);
      this.#leaders.delete(peer);
      this.#adjustCount(announced.identity, -announced.slots.size);
    }
    const fresh = leaders.filter(({ peer }) => !this.#leaders.has(peer));
    for (const { peer, identity, store } of fresh)
      this.#leaders.set(peer, { peer, identity, store, slots: new SlotSet(), missing: new Map() });
    return { fresh, change };
  }

  knows(peer: PeerId): boolean {
    return this.#leaders.has(peer);
  }

  storeOf(peer: PeerId): StoreId | undefined {
    return this.#leaders.get(peer)?.store;
  }

  slotsOf(peer: PeerId): SlotSet | undefined {
    return this.#leaders.get(peer)?.slots;
  }

  /** Applies a member's added and removed slots. Unknown members are ignored. */
  update(peer: PeerId, added: readonly Slot[], removed: readonly Slot[]): HoldingsChange {
    const change = noChange();
    const announced = this.#leaders.get(peer);
    if (announced === undefined) return change;
    for (const slot of removed) this.#remove(announced, slot, change);
    for (const slot of added) this.#add(announced, slot, change);
    return change;
  }

  /** Replaces a member's slots in these buckets. */
  replace(peer: PeerId, buckets: Iterable<number>, slots: readonly Slot[]): HoldingsChange {
    const change = noChange();
    const announced = this.#leaders.get(peer);
    if (announced === undefined) return change;
    const next = new SlotSet();
    for (const slot of slots) next.add(slot);
    const replaced = new Set(buckets);
    for (const bucket of replaced) {
      if (bucket >= bucketCount) continue;
      for (const slot of announced.slots.slotsIn(bucket))
        if (!next.has(slot)) this.#remove(announced, slot, change);
      for (const slot of next.slotsIn(bucket)) this.#add(announced, slot, change);
    }
    return change;
  }

  /**
   * A member did not have an object that it had announced. Its slots of that object are ignored
   * until `until`, or until it announces the object again.
   */
  markMissing(peer: PeerId, object: ObjectId, until: number): boolean {
    const announced = this.#leaders.get(peer);
    if (announced === undefined || announced.slots.codes(object).length === 0) return false;
    announced.missing.delete(object);
    announced.missing.set(object, until);
    evictOldest(announced.missing, this.limits.denialsMax);
    return true;
  }

  /** Which stores have which slots of an object. */
  of(object: ObjectId, now: number): (StoreLeader & Slot)[] {
    const holding: (StoreLeader & Slot)[] = [];
    for (const { peer, identity, store, slots, missing } of this.#leaders.values()) {
      const codes = slots.codes(object);
      if (codes.length === 0 || (missing.get(object) ?? -Infinity) > now) continue;
      for (const code of codes) holding.push({ peer, identity, store, ...slotOf(object, code) });
    }
    return holding;
  }

  #add(announced: Announced, slot: Slot, change: HoldingsChange): void {
    if (announced.slots.has(slot) || !this.#hasCapacity(announced.identity)) return;
    announced.slots.add(slot);
    this.#adjustCount(announced.identity, 1);
    announced.missing.delete(slot.object);
    change.gained.add(slot.object);
  }

  #remove(announced: Announced, slot: Slot, change: HoldingsChange): void {
    if (!announced.slots.delete(slot)) return;
    this.#adjustCount(announced.identity, -1);
    change.lost.add(slot.object);
  }

  #hasCapacity(identity: IdentityId): boolean {
    const own = this.#countOf.get(identity) ?? 0;
    return (
      own < this.limits.identityShare ||
      (own < this.limits.identityMax && this.#count < this.limits.allMax)
    );
  }

  #adjustCount(identity: IdentityId, by: number): void {
    this.#count += by;
    const count = (this.#countOf.get(identity) ?? 0) + by;
    if (count > 0) this.#countOf.set(identity, count);
    else this.#countOf.delete(identity);
  }
}
