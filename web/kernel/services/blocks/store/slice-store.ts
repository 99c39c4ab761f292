// The local store of slices and manifests. Slices are verified on every read, limited by the quota,
// and deleted when they expire or are released.
import type { ObjectId } from '../../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../../lib/outcome.ts';
import { joinBuffers, type BufferList } from '../../../../lib/bytes/buffer-list.ts';
import type { Platform, WriteOp } from '../../../../platform/ports.ts';
import type { Urgency } from '../../../../protocol/contracts/blocks.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import { ByteCache } from './byte-cache.ts';
import { indexesOf, layoutOf } from '../coding/layout.ts';
import { manifestsPerBatch, type EvictionPolicy } from './eviction-order.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import { parseManifest, parseRecoding } from '../coding/manifest-codec.ts';
import type { ObjectCatalog } from './object-catalog.ts';
import { capacityOf, type Amount } from './headroom.ts';
import { Occupancy, type Payer } from './occupancy.ts';
import { nothingReleased, type ObjectOrigin, type RetentionPolicy } from './retention-policy.ts';
import { orphanMs, OrphanSlices } from './orphan-slices.ts';
import { SliceDatabase } from './slice-database.ts';
import { SliceIndex, type SlotsListener } from './slice-index.ts';
import { SpaceAllocator } from './space-allocator.ts';
import { StorageQuota, type QuotaUsage } from './storage-quota.ts';
import {
  inWriteBatches,
  metaWrite,
  ownBytes,
  readSlice,
  sliceDeletes,
  sliceWrites,
  type SliceMeta,
} from './slice-persistence.ts';
import type { StoreSliceOptions, Recoding, SignedRecoding, Slot } from '../holdings/slot-types.ts';
import { recodingKey } from './store-loading.ts';
import type { Retention } from '../../../../protocol/objects/retention.ts';

export const slicesMax = 200_000;
/**
 * Segments stay cached for a minute or two, because recently written or read data is often
 * requested again.
 */
export const cacheBytesMax = 64 * 1024 * 1024;
const released = failure('refused', 'The data has been released by its owner.');

/** A manifest and the id that is its hash. */
export type NamedManifest = readonly [ObjectId, Uint8Array];

export class SliceStore {
  readonly #index: SliceIndex;
  readonly #catalog: ObjectCatalog;
  readonly #database: SliceDatabase;
  readonly #orphans: OrphanSlices;
  readonly #space: SpaceAllocator;
  readonly #writing = new Map<string, Promise<Outcome<void>>>();
  readonly #reading = new Map<string, Promise<BufferList | undefined>>();
  /** Metadata of damaged or missing slices, which are stored again once they have been fetched. */
  readonly #damaged = new Map<string, SliceMeta>();
  readonly #cache: ByteCache;
  readonly #quota: StorageQuota;
  readonly #occupancy = new Occupancy(() => this.releases);
  /** Objects whose slices have been dropped for good. */
  readonly emptied: ReadonlySet<ObjectId>;
  releases: RetentionPolicy;
  /** Whether a running put needs the slice, although no manifest lists it yet. */
  isInUse: (hash: string) => boolean = () => false;
  evictionPolicy: EvictionPolicy = { readable: () => false, isSurplus: () => false };

  constructor(
    private readonly platform: Platform,
    private readonly changed: () => void,
  ) {
    this.releases = nothingReleased(platform.clock);
    this.#quota = new StorageQuota(platform.storage, changed);
    this.#cache = new ByteCache(cacheBytesMax, () => platform.random.fraction());
    this.#index = new SliceIndex(platform.signer.identity, this.#quota, this.#occupancy);
    this.#catalog = this.#index.catalog;
    this.emptied = this.#index.emptied;
    this.#database = new SliceDatabase(platform, this.#index, this.#cache, changed);
    this.#orphans = new OrphanSlices(platform.clock, this.#index, (hash) => this.isInUse(hash));
    this.#space = new SpaceAllocator(this.#index, this.#database, this.#orphans, this);
  }

  async load(): Promise<void> {
    if (await this.#database.load()) await this.sweep();
  }

  limit = (bytes: number): void => this.#quota.limit(bytes);
  refreshQuota = (): Promise<void> => this.#quota.refresh().then(this.changed);
  committed = (): Amount => this.#space.committed();
  checkHeadroom = (bytes: number, payer: Payer, urgency: Urgency): Outcome<void> =>
    this.#space.checkHeadroom(bytes, payer, urgency);
  reserve = (holder: string, used: number, requested: number): Promise<number> =>
    this.#space.reserve(holder, used, requested);

  usage(): QuotaUsage & { readonly objects: number } {
    return { ...this.#quota.usage(), objects: this.#catalog.size };
  }

  /** Whether this slice or object would make room for new data. */
  isEvictable = (entry: string): boolean =>
    this.#occupancy.isEvictable(entry) || this.#orphans.isAbandoned(entry);

  /** The keys of the jobs that a store of this size, with the same contents, would evict. */
  overFairShare = (allowedBytes: number): Set<string> =>
    this.#occupancy.overFairShare(capacityOf(allowedBytes));

  retentionOf = (id: ObjectId, time?: number): Retention =>
    this.releases.retentionOf(this.facts(id) ?? {}, id, time);
  /** The keys of the jobs and files that would make room for this payer, in order. */
  victimsFor = (payer: Payer): string[] => this.#space.victimsFor(payer).map(({ key }) => key);
  objectsOf = (job: string): ObjectId[] => this.#catalog.objectsOf(job);

  /** Such an object may still be read for a while, but no other store would accept it. */
  isReleased(id: ObjectId): boolean {
    return this.emptied.has(id) || this.retentionOf(id).verdict === 'drop';
  }

  hasSlot({ object, k, index }: Slot): boolean {
    return this.#catalog.slots(object).some((slot) => slot.k === k && slot.index === index);
  }

  referrersOf = (hash: string): ObjectId[] => [...(this.#index.referrers.get(hash) ?? [])];
  isCached = (hash: string): boolean => this.#cache.get(hash) !== undefined;
  has = (hash: string): boolean => this.#index.slices.has(hash);
  isRetained = (hash: string): boolean => this.#index.isRetained(hash);
  retainedSlices = () => this.#index.retainedSlices();
  hasAllSegments = (id: ObjectId): boolean => this.#index.hasAllSegments(id);
  storedBytesOf = (id: ObjectId): number => this.#index.storedBytesOf(id);
  slots = (): Iterable<Slot> => this.#index.slots();
  onSlots = (listener: SlotsListener): void => this.#index.onSlots(listener);

  /** Sorted by id, starting after `after`. */
  objects(after?: ObjectId): Iterable<ObjectId> {
    return this.#catalog.idsAfter(after);
  }

  facts = (id: ObjectId) => this.#catalog.facts(id);
  manifestBytes = (id: ObjectId): Uint8Array | undefined => this.#catalog.manifestBytes(id);
  manifest = (id: ObjectId): ObjectManifest | undefined => this.#catalog.manifest(id);
  codings = (id: ObjectId): readonly number[] => this.#catalog.codings(id);
  recoding = (id: ObjectId, k: number): Recoding | undefined => this.#catalog.recoding(id, k);
  signedRecoding = (id: ObjectId, k: number): SignedRecoding | undefined =>
    this.#catalog.signedRecoding(id, k);

  /**
   * The bytes whose hash is `hash`, from memory or from the store. Damaged bytes count as absent.
   */
  async chunks(hash: string): Promise<BufferList | undefined> {
    const existing = this.#cache.get(hash) ?? this.#reading.get(hash);
    if (existing !== undefined) return existing;
    const work = this.#read(hash).finally(() => this.#reading.delete(hash));
    this.#reading.set(hash, work);
    return work;
  }

  async #read(hash: string): Promise<BufferList | undefined> {
    await this.#writing.get(hash);
    const meta = this.#index.slices.get(hash);
    if (meta === undefined) return undefined;
    const read = await readSlice(this.platform.storage, hash, meta.size);
    if (!read.ok) this.#quota.setError(read.fault.message);
    const bytes = read.ok ? read.value : undefined;
    if (bytes !== undefined && (await leafHash(this.platform.digest, bytes)) === hash) {
      this.#cache.put(hash, [bytes]);
      return [bytes];
    }
    if ((bytes === undefined && (await this.#database.detectDataLoss())) || !read.ok)
      return undefined;
    if (this.#index.slices.get(hash) === meta) {
      this.platform.report(
        'warning',
        'A slice in the store was damaged; it is fetched again',
        hash,
      );
      await this.#database.dropSlices([hash]);
      this.#damaged.set(hash, meta);
      if (this.#damaged.size > slicesMax) this.#damaged.clear();
    }
    return undefined;
  }

  /**
   * Caches verified bytes in memory, longest if they are `awaited`. A damaged copy in the store is
   * replaced.
   */
  async cache(hash: string, chunks: BufferList, awaited = false): Promise<void> {
    this.#cache.put(hash, chunks, awaited);
    const meta = this.#damaged.get(hash);
    if (meta === undefined) return;
    this.#damaged.delete(hash);
    await this.storeSlice(hash, joinBuffers(chunks), {
      expires: meta.expires,
      pinned: meta.pinned,
    });
  }

  /**
   * Stores `bytes`, and `manifest` in the same write. The caller has verified their leaf hash.
   * Durable when it resolves, unless transient. Faults: 'storage' if the store is full or the
   * browser refuses; 'overloaded' if there are too many manifests; 'refused' if it is released.
   */
  async storeSlice(
    hash: string,
    bytes: Uint8Array,
    options: StoreSliceOptions,
    manifest?: NamedManifest,
  ): Promise<Outcome<void>> {
    // Concurrent writes of one slice are serialised, so that the second sees the first.
    const before = this.#writing.get(hash);
    const work = (async () => {
      await before;
      return this.#storeSlice(hash, bytes, options, manifest);
    })();
    this.#writing.set(hash, work);
    const outcome = await work;
    if (this.#writing.get(hash) === work) this.#writing.delete(hash);
    return outcome;
  }

  async #storeSlice(
    hash: string,
    bytes: Uint8Array,
    options: StoreSliceOptions,
    named?: NamedManifest,
  ): Promise<Outcome<void>> {
    const held = this.#index.slices.get(hash);
    const orphanUntil =
      options.orphan === true && !this.#index.referrers.has(hash)
        ? this.platform.clock.wall() + orphanMs
        : null;
    const meta: SliceMeta = {
      size: bytes.length,
      expires: Math.max(options.expires, held?.expires ?? 0),
      pinned: (options.pinned ?? false) && (held?.pinned ?? true),
      orphanUntil:
        held === undefined || (held.orphanUntil !== null && orphanUntil !== null)
          ? orphanUntil
          : null,
    };
    const last: WriteOp[] = [metaWrite(hash, meta)];
    const parsed =
      named === undefined || this.#catalog.has(named[0]) ? undefined : parseManifest(named[1]);
    const added =
      (held === undefined ? bytes.length : 0) + (parsed === undefined ? 0 : named![1].length);
    const id = named?.[0] ?? options.object;
    const origin = parsed ?? (id && this.#catalog.facts(id));
    const { job, by = this.platform.signer.identity, expires, softExpiry } = options;
    const payer: Payer = origin ? { ...origin, id } : { job, by, expires, softExpiry };
    if (this.#refuses(origin ?? { job }, id)) return released;
    if (options.urgency !== undefined && (held?.pinned !== false || parsed !== undefined)) {
      const headroom = this.checkHeadroom(
        held?.pinned === false ? 0 : bytes.length,
        payer,
        options.urgency,
      );
      if (!headroom.ok) return headroom;
    }
    if (held === undefined && this.#index.slices.size >= slicesMax) {
      await this.#space.evictJobs(
        payer,
        () => this.#index.slices.size + manifestsPerBatch <= slicesMax,
      );
      if (this.#index.slices.size >= slicesMax) return this.#quota.reportFull(Infinity);
    }
    if (parsed !== undefined) {
      if (!(await this.#space.evictManifestsFor(named![1].length, payer)))
        return failure('overloaded', 'This tab has reached its limit of stored objects.');
      last.push({ table: 'objects', key: named![0], value: ownBytes(named![1]) });
    }
    const writes = held === undefined ? sliceWrites(hash, bytes, last) : [last];
    // Charged first, so that concurrent writes cannot take the headroom together.
    if (!meta.pinned) this.#occupancy.charge(hash, payer, bytes.length);
    const written = await this.#space.writeNew(added, writes, payer, options);
    if (!written.ok) {
      this.#index.recharge(hash);
      if (held === undefined && writes.length > 1)
        await this.platform.storage.write(sliceDeletes(hash, bytes.length));
      return written;
    }
    if (held !== undefined && !this.#index.slices.has(hash)) {
      // The slice was evicted meanwhile, perhaps for this very write. The new metadata describes
      // missing bytes, so it is rolled back.
      this.#quota.addUsed(-added);
      const stale = named !== undefined && this.#catalog.has(named[0]) ? last.slice(0, 1) : last;
      await this.#database.write(stale.map(({ table, key }) => ({ table, key, delete: true })));
      return this.#storeSlice(hash, bytes, options, named);
    }
    this.#index.setMeta(hash, meta, held === undefined ? bytes.length : 0);
    if (parsed !== undefined)
      this.#index.addToCatalog(named![1].length, () =>
        this.#catalog.add(named![0], ownBytes(named![1]), parsed),
      );
    if (options.object !== undefined && this.#catalog.has(options.object))
      this.#index.link(hash, options.object);
    if (named !== undefined) this.#index.adopt(named[0]);
    else this.#index.recomputeSlots(this.#index.referrers.get(hash) ?? []);
    this.#orphans.onStored(hash, options.expires, payer.job);
    this.changed();
    return written;
  }

  /** Stores a manifest, and adopts the local slices that it lists. */
  async storeManifest(
    id: ObjectId,
    bytes: Uint8Array,
    manifest: ObjectManifest,
  ): Promise<Outcome<void>> {
    if (this.#refuses(manifest, id)) return released;
    if (!this.#catalog.has(id)) {
      if (!(await this.#space.evictManifestsFor(bytes.length, manifest)))
        return failure('overloaded', 'This tab has reached its limit of stored objects.');
      const written = await this.#space.writeNew(
        bytes.length,
        [[{ table: 'objects', key: id, value: ownBytes(bytes) }]],
        manifest,
        { transient: manifest.transient },
      );
      if (!written.ok) return written;
      this.#index.addToCatalog(bytes.length, () =>
        this.#catalog.add(id, ownBytes(bytes), manifest),
      );
    }
    return this.#adoptDurably(id);
  }

  /**
   * Stores a re-coding whose signature the caller has verified, and adopts the local slices that it
   * lists. Faults: 'refused', 'storage'.
   */
  async storeRecoding(
    signed: SignedRecoding,
    { object, k, slices }: Recoding,
  ): Promise<Outcome<void>> {
    if (this.#catalog.signedRecoding(object, k) !== undefined) return this.#adoptDurably(object);
    const facts = this.#catalog.facts(object);
    if (facts === undefined || slices.length !== facts.segments)
      return failure('refused', 'The re-coding does not match any object in this store.');
    if (!this.#catalog.mayRecode(object, k))
      return failure('refused', 'The object already has the maximum number of codings.');
    const value = { bytes: ownBytes(signed.bytes), signature: ownBytes(signed.signature) };
    const written = await this.#space.writeNew(
      signed.bytes.length,
      [[{ table: 'objects', key: recodingKey(object, k), value }]],
      facts,
    );
    if (!written.ok) return written;
    this.#index.addToCatalog(signed.bytes.length, () =>
      this.#catalog.addRecoding(object, k, value),
    );
    return this.#adoptDurably(object);
  }

  /** Deletes a re-coding, and the slices that only it references. */
  async dropRecoding(id: ObjectId, k: number): Promise<void> {
    const signed = this.#catalog.signedRecoding(id, k);
    const manifest = this.#catalog.manifest(id);
    if (signed === undefined || manifest === undefined) return;
    const layout = layoutOf(manifest, parseRecoding(signed.bytes));
    this.#catalog.deleteRecoding(id, k);
    this.#quota.addUsed(-signed.bytes.length);
    await this.#database.write([{ table: 'objects', key: recodingKey(id, k), delete: true }]);
    const hashes = indexesOf(layout).flatMap((index) =>
      manifest.segments.map((_, segment) => layout.hash(segment, index)),
    );
    await this.#dropUnused(id, hashes);
  }

  /**
   * Drops the slices of coding `k` that no other object needs. Segments of the user's own objects
   * stay cached. An empty object is dropped completely.
   */
  async release(id: ObjectId, k: number): Promise<void> {
    const manifest = this.#catalog.manifest(id);
    const recoding = this.#catalog.recoding(id, k);
    if (manifest === undefined || recoding === undefined) return;
    if (manifest.segments.length === 0) return this.#database.dropManifests([id]);
    const layout = layoutOf(manifest, k === manifest.k ? undefined : recoding);
    const mine = manifest.by === this.platform.signer.identity;
    const segments = new Set(manifest.segments.map(({ hash }) => hash));
    const hashes = [
      ...new Set(
        indexesOf(layout).flatMap((index) =>
          manifest.segments.map((_, segment) => layout.hash(segment, index)),
        ),
      ),
    ];
    const own = hashes.filter((hash) => this.isRetained(hash) && this.#index.isOnlyOf(hash, id));
    const stay = own.filter((hash) => mine && segments.has(hash));
    for (const batch of inWriteBatches(stay)) await this.#database.setPinned(batch, true);
    await this.#database.dropSlices(own.filter((hash) => !stay.includes(hash)));
  }

  /**
   * Makes an object's cached segments non-evictable. Returns false unless that succeeded for all of
   * them.
   */
  async retain(id: ObjectId): Promise<boolean> {
    const hashes = [...new Set(this.#catalog.manifest(id)?.segments.map(({ hash }) => hash))];
    for (const batch of inWriteBatches(hashes.filter((hash) => !this.isRetained(hash))))
      await this.#database.setPinned(batch, false);
    return this.#catalog.has(id) && hashes.every((hash) => this.isRetained(hash));
  }

  /** Drops those of `hashes` that no local object or running put needs. */
  async dropUnreferenced(hashes: readonly string[]): Promise<void> {
    for (const batch of inWriteBatches(hashes))
      await this.#database.dropSlices(
        batch.filter(
          (hash) => this.has(hash) && !this.#index.referrers.has(hash) && !this.isInUse(hash),
        ),
      );
  }

  dropReleasedOrphans(): Promise<void> {
    return this.dropUnreferenced(this.#orphans.ofJobs((job) => this.releases.isStopped(job)));
  }

  /** Drops the slices that only these objects reference, and keeps their manifests. */
  async emptyObjects(ids: readonly ObjectId[]): Promise<void> {
    const existing = ids.filter((id) => this.#catalog.has(id));
    for (const id of existing) this.#index.emptied.add(id);
    this.#index.recomputeSlots(existing);
    await this.dropUnreferenced(this.#index.unlink(existing));
  }

  /** Drops objects completely. The slices go first, so that a crash leaves none without a manifest. */
  async dropObjects(ids: readonly ObjectId[]): Promise<void> {
    const existing = ids.filter((id) => this.#catalog.has(id));
    await this.emptyObjects(existing);
    await this.#database.dropManifests(existing);
  }

  /** Drops what has expired, and refreshes the quota. */
  async sweep(): Promise<void> {
    this.#cache.dropIdle();
    if (!this.#database.isCleared) this.#index.assertCharged();
    if (await this.#database.detectDataLoss()) return;
    await this.#quota.refresh();
    // A slice that an object or an upload needs goes with that, whose expiry may have been extended.
    const expired = [...this.#index.slices].flatMap(([hash, { expires, orphanUntil }]) =>
      orphanUntil === null &&
      !this.#index.referrers.has(hash) &&
      this.releases.retentionOf({ expires }).verdict === 'drop'
        ? [hash]
        : [],
    );
    await this.#database.dropSlices([...expired, ...this.#orphans.sweep()]);
    await this.dropObjects(
      this.#catalog.ids().filter((id) => {
        const { reason } = this.retentionOf(id);
        return reason === 'expired' || reason === 'denied';
      }),
    );
    this.changed();
  }

  #refuses(origin: ObjectOrigin, id: ObjectId | undefined): boolean {
    if (id !== undefined && this.emptied.has(id)) return true;
    return this.releases.retentionOf(origin, id).verdict === 'drop';
  }

  async #adoptDurably(id: ObjectId): Promise<Outcome<void>> {
    const adopted = [...this.#index.adopt(id)].map(([hash, meta]) => metaWrite(hash, meta));
    let outcome: Outcome<void> = success(undefined);
    for (const batch of inWriteBatches(adopted))
      if (outcome.ok) outcome = await this.#database.write(batch);
    this.changed();
    return outcome;
  }

  /** Drops those of `hashes` that no local object references any more. */
  async #dropUnused(id: ObjectId, hashes: readonly string[]): Promise<void> {
    const named = this.#catalog.hashes(id);
    await this.#database.dropSlices(
      [...new Set(hashes)].filter(
        (hash) =>
          this.#index.slices.has(hash) && !named.has(hash) && this.#index.isOnlyOf(hash, id),
      ),
    );
    this.#index.recomputeSlots([id]);
  }
}
