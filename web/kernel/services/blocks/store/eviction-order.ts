// Chooses what a full store evicts, and in which order. Pure.
import type { IdentityId, ObjectId } from '../../../../lib/ids.ts';
import { manifestsMax } from '../../../../protocol/limits.ts';
import { isLocalState } from '../../../../protocol/checkpoints/checkpoint.ts';
import type { ObjectCatalog } from './object-catalog.ts';
import type { SliceMeta } from './slice-persistence.ts';
import type { Slot } from '../holdings/slot-types.ts';

export const manifestsBytesMax = 64 * 1024 * 1024;
/** Manifests are evicted in batches of at least this size, so that the next ones fit too. */
export const manifestsPerBatch = 256;

/** Tells the store what is safe to evict, given what other stores hold. */
export interface EvictionPolicy {
  /** Whether the object can be read without this store. */
  readable(object: ObjectId): boolean;
  /** Whether the group has enough redundancy without this slot. */
  isSurplus(slot: Slot): boolean;
}

export interface StoreContents {
  readonly slices: ReadonlyMap<string, SliceMeta>;
  /** The local objects that reference each slice. */
  readonly referrers: ReadonlyMap<string, ReadonlySet<ObjectId>>;
  readonly catalog: ObjectCatalog;
  /** The owner of the store. */
  readonly identity: IdentityId;
}

/**
 * Evictable slices in order: cached copies, surplus slots, abandoned uploads, then local states. A
 * slice may come twice. Slices that are needed are never included, nor cached ones of
 * `isSpared` objects.
 */
export function* evictableSlices(
  { slices, referrers, catalog, identity }: StoreContents,
  policy: EvictionPolicy,
  isAbandoned: (hash: string) => boolean,
  isSpared: (id: ObjectId) => boolean = () => false,
): Iterable<string> {
  function* cached(isEvictable: (id: ObjectId) => boolean): Iterable<string> {
    for (const [hash, meta] of slices) {
      if (
        meta.pinned &&
        meta.orphanUntil === null &&
        [...(referrers.get(hash) ?? [])].every((id) => !isSpared(id) && isEvictable(id))
      )
        yield hash;
    }
  }
  const isCopy = (id: ObjectId) => catalog.facts(id)?.by !== identity || policy.readable(id);
  yield* cached(isCopy);
  for (const id of catalog.ids()) {
    const segments = catalog.facts(id)!.segments;
    for (const slot of catalog.slots(id)) {
      const layout = policy.isSurplus(slot)
        ? catalog.layouts(id).find(({ k }) => k === slot.k)
        : undefined;
      for (let segment = 0; layout !== undefined && segment < segments; segment++) {
        const hash = layout.hash(segment, slot.index);
        const { pinned = true } = slices.get(hash) ?? {};
        if (!pinned && referrers.get(hash)?.size === 1) yield hash;
      }
    }
  }
  for (const hash of slices.keys()) if (isAbandoned(hash)) yield hash;
  yield* cached((id) => isLocalState(catalog.facts(id)) || isCopy(id));
}

export const manifestsFit = (catalog: ObjectCatalog, bytes: number, count = 1) =>
  catalog.size + count <= manifestsMax && catalog.bytes + bytes <= manifestsBytesMax;

/** The manifests to evict so that `bytes` more fit: the oldest ones without a local slice. */
export function evictableManifests(
  { referrers, catalog }: StoreContents,
  bytes: number,
): ObjectId[] {
  const used = new Set<ObjectId>();
  for (const each of referrers.values()) for (const id of each) used.add(id);
  const candidates = catalog.ids().filter((id) => !used.has(id));
  const dropped: ObjectId[] = [];
  let size = 0;
  for (const id of candidates) {
    const enough =
      catalog.size - dropped.length < manifestsMax &&
      catalog.bytes - size + bytes <= manifestsBytesMax;
    if (enough && dropped.length >= manifestsPerBatch) break;
    dropped.push(id);
    size += catalog.manifestBytes(id)!.length;
  }
  return dropped;
}
