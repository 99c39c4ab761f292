// What a store holds, in memory: its slices, its objects, and which references which. Every change
// is charged to the quota, and announced if it completes or breaks a slot.
import { assert } from '../../../../lib/assert.ts';
import type { IdentityId, ObjectId } from '../../../../lib/ids.ts';
import type { StoreContents } from './eviction-order.ts';
import { ObjectCatalog } from './object-catalog.ts';
import type { Occupancy } from './occupancy.ts';
import type { StorageQuota } from './storage-quota.ts';
import type { SliceMeta } from './slice-persistence.ts';
import type { Slot } from '../holdings/slot-types.ts';

export type SlotsListener = (added: readonly Slot[], removed: readonly Slot[]) => void;

export class SliceIndex implements StoreContents {
  readonly #slices = new Map<string, SliceMeta>();
  readonly #referrers = new Map<string, Set<ObjectId>>();
  readonly #listeners: SlotsListener[] = [];
  readonly slices: StoreContents['slices'] = this.#slices;
  readonly referrers: StoreContents['referrers'] = this.#referrers;
  readonly catalog = new ObjectCatalog();
  /** Objects whose slices have been dropped for good. */
  readonly emptied = new Set<ObjectId>();

  constructor(
    readonly identity: IdentityId,
    readonly quota: StorageQuota,
    readonly occupancy: Occupancy,
  ) {}

  /**
   * Whether the slice is stored and not merely cached. (`pinned` marks a cached copy, which may be
   * evicted.)
   */
  isRetained(hash: string): boolean {
    return this.#slices.get(hash)?.pinned === false;
  }

  *retainedSlices(): Iterable<{ size: number; referrers: ReadonlySet<ObjectId> }> {
    for (const [hash, referrers] of this.#referrers)
      if (this.isRetained(hash)) yield { size: this.#slices.get(hash)!.size, referrers };
  }

  /** Whether every segment is stored in full, so that any slice can be computed locally. */
  hasAllSegments(id: ObjectId): boolean {
    return (
      !this.emptied.has(id) &&
      this.catalog.manifest(id)?.segments.every(({ hash }) => this.#slices.has(hash)) === true
    );
  }

  /** How many bytes of this object's segments and slices are here, each counted once. */
  storedBytesOf(id: ObjectId): number {
    if ((this.catalog.facts(id)?.segments ?? 0) === 0 || this.emptied.has(id)) return 0;
    let bytes = 0;
    for (const hash of this.catalog.hashes(id)) bytes += this.#slices.get(hash)?.size ?? 0;
    return bytes;
  }

  isOnlyOf(hash: string, id: ObjectId): boolean {
    return [...(this.#referrers.get(hash) ?? [])].every((user) => user === id);
  }

  /** The slots that are complete and retained. */
  *slots(): Iterable<Slot> {
    for (const id of this.catalog.ids()) yield* this.catalog.slots(id);
  }

  onSlots(listener: SlotsListener): void {
    this.#listeners.push(listener);
  }

  /** Charges the change in size: the size that was loaded from disk may have been wrong. */
  setMeta(hash: string, meta: SliceMeta, prepaidBytes = 0): void {
    this.quota.addUsed(meta.size - (this.#slices.get(hash)?.size ?? 0) - prepaidBytes);
    this.#slices.set(hash, meta);
  }

  /** Charges what the catalog really grows by: a concurrent write may have added the same entry. */
  addToCatalog(prepaidBytes: number, add: () => void): void {
    const before = this.catalog.bytes;
    add();
    this.quota.addUsed(this.catalog.bytes - before - prepaidBytes);
  }

  /**
   * Links the object's local slices to it, so that they are no longer orphans.
   * @returns the slices whose metadata must be written
   */
  adopt(id: ObjectId): Map<string, SliceMeta> {
    const adopted = new Map<string, SliceMeta>();
    const facts = this.catalog.facts(id);
    if (facts === undefined || this.emptied.has(id)) return adopted;
    const { expires } = facts;
    this.occupancy.charge(id, { ...facts, id }, this.catalog.manifestBytes(id)!.length, 1);
    for (const hash of this.catalog.hashes(id)) {
      const meta = this.#slices.get(hash);
      if (meta === undefined) continue;
      // An orphan's charge was provisional, so it moves even to an evictable object.
      if (!this.#referrers.has(hash)) this.occupancy.refund(hash);
      this.link(hash, id);
      if (meta.orphanUntil === null && meta.expires >= expires) continue;
      const next = { ...meta, orphanUntil: null, expires: Math.max(meta.expires, expires) };
      adopted.set(hash, next);
      this.setMeta(hash, next);
    }
    this.recomputeSlots([id]);
    return adopted;
  }

  link(hash: string, id: ObjectId): void {
    this.#referrers.set(hash, (this.#referrers.get(hash) ?? new Set<ObjectId>()).add(id));
    this.#charge(hash, id);
  }

  /** Returns the slices that the objects referenced. */
  unlink(ids: readonly ObjectId[]): string[] {
    const hashes = new Set<string>();
    for (const id of ids) {
      this.occupancy.refund(id);
      for (const hash of this.catalog.hashes(id)) {
        const referrers = this.#referrers.get(hash);
        referrers?.delete(id);
        if (referrers?.size === 0) this.#referrers.delete(hash);
        if (this.#slices.has(hash)) hashes.add(hash);
      }
    }
    for (const hash of hashes) this.recharge(hash);
    return [...hashes];
  }

  /** Charges the slice to its newest referrer. */
  recharge(hash: string): void {
    this.occupancy.refund(hash);
    const id = [...(this.#referrers.get(hash) ?? [])].at(-1);
    if (id !== undefined) this.#charge(hash, id);
  }

  /** Forgets slices, and returns the sizes of those that it had. */
  deleteSlices(hashes: readonly string[]): Map<string, number> {
    const sizes = new Map<string, number>();
    const touched = new Set<ObjectId>();
    for (const hash of hashes) {
      const meta = this.#slices.get(hash);
      if (meta === undefined) continue;
      sizes.set(hash, meta.size);
      this.quota.addUsed(-meta.size);
      this.#slices.delete(hash);
      this.occupancy.refund(hash);
      for (const id of this.#referrers.get(hash) ?? []) touched.add(id);
      this.#referrers.delete(hash);
    }
    this.recomputeSlots(touched);
    return sizes;
  }

  deleteObjects(ids: readonly ObjectId[]): void {
    const before = this.catalog.bytes;
    this.unlink(ids);
    for (const id of ids) this.emptied.delete(id);
    const removed = ids.flatMap((id) => this.catalog.delete(id));
    this.quota.addUsed(this.catalog.bytes - before);
    this.#notify([], removed);
  }

  /** The caller resets the quota. */
  clear(): void {
    this.#slices.clear();
    this.#referrers.clear();
    this.emptied.clear();
    const removed = this.catalog.ids().flatMap((id) => this.catalog.delete(id));
    this.#notify([], removed);
  }

  recomputeSlots(ids: Iterable<ObjectId>): void {
    const added: Slot[] = [];
    const removed: Slot[] = [];
    for (const id of ids) {
      const change = this.catalog.recomputeSlots(
        id,
        (hash) => this.isRetained(hash) && !this.emptied.has(id),
      );
      added.push(...change.added);
      removed.push(...change.removed);
    }
    this.#notify(added, removed);
  }

  /** The quota also counts reservations and writes in flight, so it may exceed what is stored. */
  assertCharged(): void {
    let stored = this.catalog.bytes;
    for (const { size } of this.#slices.values()) stored += size;
    assert(stored <= this.quota.usage().usedBytes, 'every stored byte is charged');
  }

  #charge(hash: string, id: ObjectId): void {
    const [meta, facts] = [this.#slices.get(hash), this.catalog.facts(id)];
    if (meta?.pinned === false && facts !== undefined)
      this.occupancy.charge(hash, { ...facts, id }, meta.size);
  }

  #notify(added: readonly Slot[], removed: readonly Slot[]): void {
    if (added.length > 0 || removed.length > 0)
      for (const listener of this.#listeners) listener(added, removed);
  }
}
