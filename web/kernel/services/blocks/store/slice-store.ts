// The local store of slices and manifests. Slices are verified on every read, limited by the quota,
// and deleted when they expire or are released.
import { assert } from '../../../lib/assert.ts';
import type { ObjectId } from '../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../lib/outcome.ts';
import { joinBuffers, type BufferList } from '../../../lib/bytes/buffer-list.ts';
import { expiryGraceMs } from '../../../limits.ts';
import type { Platform, WriteOp, WriteOptions } from '../../../platform.ts';
import { isLocalState } from '../../../protocol/checkpoints/checkpoint.ts';
import type { Urgency } from '../../../protocol/contracts/blocks.ts';
import type { ObjectManifest } from '../../../protocol/objects/object-manifest.ts';
import { jobKey } from '../../../protocol/objects/release.ts';
import { ByteCache } from './byte-cache.ts';
import { indexesOf, layoutOf } from '../coding/layout.ts';
import {
  evictableManifests,
  evictableSlices,
  manifestsFit,
  manifestsPerBatch,
  type StoreContents,
  type EvictionPolicy,
} from './eviction-order.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import { parseManifest, parseRecoding } from '../coding/manifest-codec.ts';
import { ObjectCatalog } from './object-catalog.ts';
import { hasHeadroom, type Amount } from './headroom.ts';
import { Occupancy, ownerOf, type Payer } from './occupancy.ts';
import { nothingReleased, type ObjectOrigin } from './release-policy.ts';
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
import { dataLossMessageOf, loadStore, recodingKey } from './store-loading.ts';

export const slicesMax = 200_000;
/**
 * Segments stay cached for a minute or two, because recently written or read data is often
 * requested again.
 */
export const cacheBytesMax = 64 * 1024 * 1024;
/** How long slices are stored without a manifest, after the last of their upload has arrived. */
export const orphanMs = 3_600_000;
/** Jobs are evicted until this share of the store is free, so that the next writes fit too. */
const evictionSlack = 1 / 64;
const released = failure('refused', 'The data has been released by its owner.');

type SlotsListener = (added: readonly Slot[], removed: readonly Slot[]) => void;
/** A manifest and the id that is its hash. */
export type NamedManifest = readonly [ObjectId, Uint8Array];

export class SliceStore {
  readonly #slices = new Map<string, SliceMeta>();
  /** The local objects that reference each slice. */
  readonly #referrers = new Map<string, Set<ObjectId>>();
  readonly #catalog = new ObjectCatalog();
  readonly #writing = new Map<string, Promise<Outcome<void>>>();
  readonly #reading = new Map<string, Promise<BufferList | undefined>>();
  /** Metadata of damaged or missing slices, which are stored again once they have been fetched. */
  readonly #damaged = new Map<string, SliceMeta>();
  readonly #cache: ByteCache;
  readonly #listeners: SlotsListener[] = [];
  readonly #quota: StorageQuota;
  readonly #occupancy = new Occupancy((key) => this.releases.isEvictable(key));
  /** Objects whose slices have been dropped for good. */
  readonly emptied = new Set<ObjectId>();
  #gone = false;
  releases = nothingReleased;
  /** Whether a running put needs the slice, although no manifest lists it yet. */
  isInUse: (hash: string) => boolean = () => false;
  evictionPolicy: EvictionPolicy = { readable: () => false, isSurplus: () => false };

  constructor(
    private readonly platform: Platform,
    private readonly changed: () => void,
  ) {
    this.#quota = new StorageQuota(platform.storage, changed);
    this.#cache = new ByteCache(cacheBytesMax, () => platform.random.fraction());
  }

  /**
   * Loads the index from storage. On failure the store counts as empty, and `usage` reports the
   * problem.
   */
  async load(): Promise<void> {
    const loaded = await loadStore(this.platform.storage);
    if (!loaded.ok) {
      this.#quota.setError(loaded.fault.message);
      return;
    }
    const { slices, manifests, recodings, stray } = loaded.value;
    for (const [hash, meta] of slices) if (!this.#slices.has(hash)) this.#setMeta(hash, meta);
    this.#addToCatalog(0, () => {
      for (const { id, bytes, manifest } of manifests) this.#catalog.add(id, bytes, manifest);
      for (const { id, k, signed } of recodings) this.#catalog.addRecoding(id, k, signed);
    });
    for (const batch of inWriteBatches(stray))
      await this.#write(batch.map((key) => ({ table: 'slices', key, delete: true })));
    for (const id of this.#catalog.ids()) this.#adopt(id);
    await this.sweep();
  }

  limit = (bytes: number): void => this.#quota.limit(bytes);

  reserve = (used: number, requested: number): Promise<number> =>
    this.#quota.reserve(used, requested, async (bytes) => {
      if (await this.#evictFor(bytes)) return;
      await this.#evictJobsFor(bytes, { by: this.platform.signer.identity });
      await this.#evictFor(bytes);
    });

  usage(): QuotaUsage & { readonly objects: number } {
    return { ...this.#quota.usage(), objects: this.#catalog.size };
  }

  /** Cached copies, and the data of evictable jobs. */
  evictableBytes(): number {
    const committed = this.#occupancy.committed().bytes + this.#quota.reservedBytes;
    return Math.max(0, this.usage().usedBytes - committed);
  }

  /** Whether this slice or object would make room for new data, like all of its job. */
  isEvictable = (entry: string): boolean => this.#occupancy.belongsToEvictableJob(entry);

  /** The user's own data may fill the store. Fault: 'storage'. */
  checkHeadroom(bytes: number, payer: Payer, urgency: Urgency): Outcome<void> {
    const { usedBytes, allowedBytes, objects } = this.usage();
    const plus = (held: Amount, more = 0) => ({
      bytes: held.bytes + bytes + more,
      objects: held.objects + 1,
    });
    const owner = ownerOf(payer);
    // One evictable job is no reason to evict another.
    const mayEvict =
      urgency !== 'spare' ||
      payer.job === undefined ||
      !this.releases.isEvictable(jobKey(payer.job));
    const fits =
      hasHeadroom(urgency, allowedBytes, plus({ bytes: usedBytes, objects })) ||
      (mayEvict &&
        (owner === this.platform.signer.identity ||
          hasHeadroom(
            urgency,
            allowedBytes,
            plus(this.#occupancy.committed(), this.#quota.reservedBytes),
            plus(this.#occupancy.committed(owner)),
          )));
    if (fits) return success(undefined);
    return urgency === 'new'
      ? this.#quota.reportFull(Math.max(bytes, allowedBytes - usedBytes + 1))
      : failure('storage', 'This store keeps its remaining room for new work.');
  }

  jobs = (): Iterable<string> => this.#catalog.jobs();
  objectsOf = (job: string): ObjectId[] => this.#catalog.objectsOf(job);

  *retainedSlices(): Iterable<{ size: number; referrers: ReadonlySet<ObjectId> }> {
    for (const [hash, referrers] of this.#referrers)
      if (this.isRetained(hash)) yield { size: this.#slices.get(hash)!.size, referrers };
  }

  /** Such an object may still be read for a while, but no other store would accept it. */
  isReleased(id: ObjectId): boolean {
    const job = this.#catalog.facts(id)?.job;
    return this.emptied.has(id) || (job !== undefined && this.releases.isReleased(job));
  }

  hasSlot({ object, k, index }: Slot): boolean {
    return this.#catalog.slots(object).some((slot) => slot.k === k && slot.index === index);
  }

  has = (hash: string): boolean => this.#slices.has(hash);

  /**
   * Whether the slice is stored and not merely cached. (`pinned` marks a cached copy, which may be
   * evicted.)
   */
  isRetained(hash: string): boolean {
    return this.#slices.get(hash)?.pinned === false;
  }

  /** Sorted by id, starting after `after`. */
  objects(after?: ObjectId): Iterable<ObjectId> {
    return this.#catalog.idsAfter(after);
  }

  facts(id: ObjectId) {
    return this.#catalog.facts(id);
  }

  manifestBytes(id: ObjectId): Uint8Array | undefined {
    return this.#catalog.manifestBytes(id);
  }

  manifest(id: ObjectId): ObjectManifest | undefined {
    return this.#catalog.manifest(id);
  }

  codings(id: ObjectId): readonly number[] {
    return this.#catalog.codings(id);
  }

  recoding(id: ObjectId, k: number): Recoding | undefined {
    return this.#catalog.recoding(id, k);
  }

  signedRecoding(id: ObjectId, k: number): SignedRecoding | undefined {
    return this.#catalog.signedRecoding(id, k);
  }

  /** The slots that are complete and retained. */
  *slots(): Iterable<Slot> {
    for (const id of this.#catalog.ids()) yield* this.#catalog.slots(id);
  }

  onSlots(listener: SlotsListener): void {
    this.#listeners.push(listener);
  }

  /** Whether every segment is stored in full, so that any slice can be computed locally. */
  hasAllSegments(id: ObjectId): boolean {
    return (
      !this.emptied.has(id) &&
      this.#catalog.manifest(id)?.segments.every(({ hash }) => this.#slices.has(hash)) === true
    );
  }

  /** How many bytes of this object's segments and slices are here, each counted once. */
  storedBytesOf(id: ObjectId): number {
    if ((this.#catalog.facts(id)?.segments ?? 0) === 0 || this.emptied.has(id)) return 0;
    let bytes = 0;
    for (const hash of this.#catalog.hashes(id)) bytes += this.#slices.get(hash)?.size ?? 0;
    return bytes;
  }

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
    const meta = this.#slices.get(hash);
    if (meta === undefined) return undefined;
    const read = await readSlice(this.platform.storage, hash, meta.size);
    if (!read.ok) this.#quota.setError(read.fault.message);
    const bytes = read.ok ? read.value : undefined;
    if (bytes !== undefined && (await leafHash(this.platform.digest, bytes)) === hash) {
      this.#cache.put(hash, [bytes]);
      return [bytes];
    }
    if ((bytes === undefined && (await this.#detectDataLoss())) || !read.ok) return undefined;
    if (this.#slices.get(hash) === meta) {
      this.platform.report(
        'warning',
        'A slice in the store was damaged; it is fetched again',
        hash,
      );
      await this.#drop([hash]);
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
    const held = this.#slices.get(hash);
    const orphanUntil =
      options.orphan === true && !this.#referrers.has(hash)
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
    const payer = origin ?? { job: options.job, by: options.by ?? this.platform.signer.identity };
    if (this.#refuses(payer, id, origin)) return released;
    if (options.urgency !== undefined && (held?.pinned !== false || parsed !== undefined)) {
      const headroom = this.checkHeadroom(
        held?.pinned === false ? 0 : bytes.length,
        payer,
        options.urgency,
      );
      if (!headroom.ok) return headroom;
    }
    if (held === undefined && this.#slices.size >= slicesMax)
      await this.#evictJobs(payer, () => this.#slices.size + manifestsPerBatch <= slicesMax);
    if (held === undefined && this.#slices.size >= slicesMax)
      return this.#quota.reportFull(Infinity);
    if (parsed !== undefined) {
      if (!(await this.#evictManifestsFor(named![1].length, payer)))
        return failure('overloaded', 'This tab has reached its limit of stored objects.');
      last.push({ table: 'objects', key: named![0], value: ownBytes(named![1]) });
    }
    const writes = held === undefined ? sliceWrites(hash, bytes, last) : [last];
    // Charged first, so that concurrent writes cannot take the headroom together.
    if (!meta.pinned) this.#occupancy.charge(hash, payer, bytes.length);
    const written = await this.#writeNew(added, writes, payer, options);
    if (!written.ok) {
      this.#recharge(hash);
      if (held === undefined && writes.length > 1)
        await this.platform.storage.write(sliceDeletes(hash, bytes.length));
      return written;
    }
    if (held !== undefined && !this.#slices.has(hash)) {
      // The slice was evicted meanwhile, perhaps for this very write. The new metadata describes
      // missing bytes, so it is rolled back.
      this.#quota.addUsed(-added);
      const stale = named !== undefined && this.#catalog.has(named[0]) ? last.slice(0, 1) : last;
      await this.#write(stale.map(({ table, key }) => ({ table, key, delete: true })));
      return this.#storeSlice(hash, bytes, options, named);
    }
    this.#setMeta(hash, meta, held === undefined ? bytes.length : 0);
    if (parsed !== undefined)
      this.#addToCatalog(named![1].length, () =>
        this.#catalog.add(named![0], ownBytes(named![1]), parsed),
      );
    if (options.object !== undefined && this.#catalog.has(options.object))
      this.#use(hash, options.object);
    if (named !== undefined) this.#adopt(named[0]);
    else this.#recomputeSlots(this.#referrers.get(hash) ?? []);
    this.changed();
    return written;
  }

  /** Stores a manifest, and adopts the local slices that it lists. */
  async storeManifest(
    id: ObjectId,
    bytes: Uint8Array,
    manifest: ObjectManifest,
  ): Promise<Outcome<void>> {
    if (this.#refuses(manifest, id, manifest)) return released;
    if (!this.#catalog.has(id)) {
      if (!(await this.#evictManifestsFor(bytes.length, manifest)))
        return failure('overloaded', 'This tab has reached its limit of stored objects.');
      const written = await this.#writeNew(
        bytes.length,
        [[{ table: 'objects', key: id, value: ownBytes(bytes) }]],
        manifest,
        { transient: manifest.transient },
      );
      if (!written.ok) return written;
      this.#addToCatalog(bytes.length, () => this.#catalog.add(id, ownBytes(bytes), manifest));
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
    const written = await this.#writeNew(
      signed.bytes.length,
      [[{ table: 'objects', key: recodingKey(object, k), value }]],
      facts,
    );
    if (!written.ok) return written;
    this.#addToCatalog(signed.bytes.length, () => this.#catalog.addRecoding(object, k, value));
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
    await this.#write([{ table: 'objects', key: recodingKey(id, k), delete: true }]);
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
    if (manifest.segments.length === 0) return this.#dropManifests([id]);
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
    const own = hashes.filter((hash) => this.isRetained(hash) && this.#isOnlyOf(hash, id));
    const stay = own.filter((hash) => mine && segments.has(hash));
    for (const batch of inWriteBatches(stay)) await this.#setPinned(batch, true);
    await this.#drop(own.filter((hash) => !stay.includes(hash)));
  }

  /**
   * Makes an object's cached segments non-evictable. Returns false unless that succeeded for all of
   * them.
   */
  async retain(id: ObjectId): Promise<boolean> {
    const hashes = [...new Set(this.#catalog.manifest(id)?.segments.map(({ hash }) => hash))];
    for (const batch of inWriteBatches(hashes.filter((hash) => !this.isRetained(hash))))
      await this.#setPinned(batch, false);
    return this.#catalog.has(id) && hashes.every((hash) => this.isRetained(hash));
  }

  /** Drops those of `hashes` that no local object or running put needs. */
  async dropUnreferenced(hashes: readonly string[]): Promise<void> {
    for (const batch of inWriteBatches(hashes))
      await this.#drop(
        batch.filter((hash) => this.has(hash) && !this.#referrers.has(hash) && !this.isInUse(hash)),
      );
  }

  /** Drops the slices that only these objects reference, and keeps their manifests. */
  async emptyObjects(ids: readonly ObjectId[]): Promise<void> {
    const existing = ids.filter((id) => this.#catalog.has(id));
    for (const id of existing) this.emptied.add(id);
    this.#recomputeSlots(existing);
    await this.dropUnreferenced(this.#unlink(existing));
  }

  /** Drops objects completely. The slices go first, so that a crash leaves none without a manifest. */
  async dropObjects(ids: readonly ObjectId[]): Promise<void> {
    const existing = ids.filter((id) => this.#catalog.has(id));
    await this.emptyObjects(existing);
    await this.#dropManifests(existing);
  }

  /** Drops what has expired, and refreshes the quota. */
  async sweep(): Promise<void> {
    this.#cache.dropIdle();
    this.#assertCharged();
    if (await this.#detectDataLoss()) return;
    await this.#quota.refresh();
    const wall = this.platform.clock.wall();
    const over = (expires: number) => expires + expiryGraceMs <= wall;
    // An upload may take hours. Its slices are recognised by their common expiry.
    const uploading = new Set<number>();
    for (const { expires, orphanUntil } of this.#slices.values())
      if (orphanUntil !== null && orphanUntil > wall) uploading.add(expires);
    await this.#drop(
      [...this.#slices]
        .filter(
          ([, { expires, orphanUntil }]) =>
            over(expires) || (orphanUntil !== null && !uploading.has(expires)),
        )
        .map(([hash]) => hash),
    );
    await this.dropObjects(
      this.#catalog.ids().filter((id) => over(this.#catalog.facts(id)!.expires)),
    );
    this.changed();
  }

  /**
   * Links the object's local slices to it, so that they are no longer orphans.
   * @returns the slices whose metadata must be written
   */
  #adopt(id: ObjectId): Map<string, SliceMeta> {
    const adopted = new Map<string, SliceMeta>();
    const facts = this.#catalog.facts(id);
    if (facts === undefined || this.emptied.has(id)) return adopted;
    const { expires } = facts;
    this.#occupancy.charge(id, facts, this.#catalog.manifestBytes(id)!.length, 1);
    for (const hash of this.#catalog.hashes(id)) {
      const meta = this.#slices.get(hash);
      if (meta === undefined) continue;
      this.#use(hash, id);
      if (meta.orphanUntil === null && meta.expires >= expires) continue;
      const next = { ...meta, orphanUntil: null, expires: Math.max(meta.expires, expires) };
      adopted.set(hash, next);
      this.#setMeta(hash, next);
    }
    this.#recomputeSlots([id]);
    return adopted;
  }

  #use(hash: string, id: ObjectId): void {
    this.#referrers.set(hash, (this.#referrers.get(hash) ?? new Set<ObjectId>()).add(id));
    this.#charge(hash, id);
  }

  /** Returns the slices that the objects referenced. */
  #unlink(ids: readonly ObjectId[]): string[] {
    const hashes = new Set<string>();
    for (const id of ids) {
      this.#occupancy.refund(id);
      for (const hash of this.#catalog.hashes(id)) {
        const referrers = this.#referrers.get(hash);
        referrers?.delete(id);
        if (referrers?.size === 0) this.#referrers.delete(hash);
        if (this.has(hash)) hashes.add(hash);
      }
    }
    for (const hash of hashes) this.#recharge(hash);
    return [...hashes];
  }

  #charge(hash: string, id: ObjectId): void {
    const [meta, facts] = [this.#slices.get(hash), this.#catalog.facts(id)];
    if (meta?.pinned === false && facts !== undefined)
      this.#occupancy.charge(hash, facts, meta.size);
  }

  /** Charges the slice to its newest referrer. */
  #recharge(hash: string): void {
    this.#occupancy.refund(hash);
    const id = [...(this.#referrers.get(hash) ?? [])].at(-1);
    if (id !== undefined) this.#charge(hash, id);
  }

  #refuses({ job }: Payer, id: ObjectId | undefined, origin: ObjectOrigin | undefined): boolean {
    if (job !== undefined && this.releases.isReleased(job)) return true;
    return (
      id !== undefined &&
      origin !== undefined &&
      (this.emptied.has(id) || this.releases.isDeleted(id, origin))
    );
  }

  async #adoptDurably(id: ObjectId): Promise<Outcome<void>> {
    const adopted = [...this.#adopt(id)].map(([hash, meta]) => metaWrite(hash, meta));
    let outcome: Outcome<void> = success(undefined);
    for (const batch of inWriteBatches(adopted)) if (outcome.ok) outcome = await this.#write(batch);
    this.changed();
    return outcome;
  }

  #recomputeSlots(ids: Iterable<ObjectId>): void {
    const added: Slot[] = [];
    const removed: Slot[] = [];
    for (const id of ids) {
      const change = this.#catalog.recomputeSlots(
        id,
        (hash) => this.isRetained(hash) && !this.emptied.has(id),
      );
      added.push(...change.added);
      removed.push(...change.removed);
    }
    this.#notify(added, removed);
  }

  #notify(added: readonly Slot[], removed: readonly Slot[]): void {
    if (added.length > 0 || removed.length > 0)
      for (const listener of this.#listeners) listener(added, removed);
  }

  #isOnlyOf(hash: string, id: ObjectId): boolean {
    return [...(this.#referrers.get(hash) ?? [])].every((user) => user === id);
  }

  async #setPinned(hashes: readonly string[], pinned: boolean): Promise<void> {
    const metas = hashes.flatMap((hash) => {
      const meta = this.#slices.get(hash);
      return meta === undefined ? [] : [[hash, { ...meta, pinned }] as const];
    });
    const written = await this.#write(metas.map(([hash, meta]) => metaWrite(hash, meta)));
    if (!written.ok) return;
    for (const [hash, meta] of metas) if (this.#slices.has(hash)) this.#setMeta(hash, meta);
    for (const hash of hashes) this.#recharge(hash);
    this.#recomputeSlots(new Set(hashes.flatMap((hash) => [...(this.#referrers.get(hash) ?? [])])));
  }

  /** Drops those of `hashes` that no local object references any more. */
  async #dropUnused(id: ObjectId, hashes: readonly string[]): Promise<void> {
    const named = this.#catalog.hashes(id);
    await this.#drop(
      [...new Set(hashes)].filter(
        (hash) => this.#slices.has(hash) && !named.has(hash) && this.#isOnlyOf(hash, id),
      ),
    );
    this.#recomputeSlots([id]);
  }

  /** Writes data that grows the store. If the browser is out of space, evicts and retries once. */
  async #writeNew(
    bytes: number,
    writes: readonly (readonly WriteOp[])[],
    payer: Payer,
    options?: WriteOptions,
  ): Promise<Outcome<void>> {
    if (this.#gone)
      return failure('storage', 'The browser has cleared the data that Lull stored here.');
    // Local states, and the caches of the job that is writing, are worth more than evictable jobs.
    let evicted = this.#chooseEvictions(bytes, false, (id) => {
      const facts = this.#catalog.facts(id);
      return (
        isLocalState(facts) || (payer.job !== undefined && facts?.job?.nonce === payer.job.nonce)
      );
    });
    // Concurrent writes may take the room that was made for this one.
    while (evicted === undefined && (await this.#evictJobsFor(bytes, payer)))
      if (this.#quota.shortfall(bytes) <= 0) evicted = [];
    evicted ??= this.#chooseEvictions(bytes);
    if (evicted === undefined) return this.#quota.reportFull(bytes);
    // Counted before the first await, so that concurrent writes cannot exceed the limit together.
    this.#quota.addUsed(bytes);
    await this.#drop(evicted);
    let written: Outcome<void> = success(undefined);
    for (let at = 0, tries = 0; at < writes.length; at++) {
      written = await this.#write(writes[at]!, options);
      if (written.ok) continue;
      if (written.fault.full !== true || tries++ > 0) break;
      this.#quota.shrink(bytes);
      if (!(await this.#evictFor(0, true))) break;
      at--;
    }
    if (written.ok) this.#quota.onWritten();
    else this.#quota.addUsed(-bytes);
    return written;
  }

  /** Charges the change in size: the size that was loaded from disk may have been wrong. */
  #setMeta(hash: string, meta: SliceMeta, prepaidBytes = 0): void {
    this.#quota.addUsed(meta.size - (this.#slices.get(hash)?.size ?? 0) - prepaidBytes);
    this.#slices.set(hash, meta);
  }

  /** The quota also counts reservations and writes in flight, so it may exceed what is stored. */
  #assertCharged(): void {
    let stored = this.#catalog.bytes;
    for (const { size } of this.#slices.values()) stored += size;
    assert(this.#gone || stored <= this.usage().usedBytes, 'every stored byte is charged');
  }

  /** Charges what the catalog really grows by: a concurrent write may have added the same entry. */
  #addToCatalog(prepaidBytes: number, add: () => void): void {
    const before = this.#catalog.bytes;
    add();
    this.#quota.addUsed(this.#catalog.bytes - before - prepaidBytes);
  }

  /**
   * The slices to evict so that `bytes` more fit, or undefined if too little can be freed. With
   * `bestEffort`, any amount will do.
   */
  #chooseEvictions(
    bytes: number,
    bestEffort = false,
    isSpared?: (id: ObjectId) => boolean,
  ): string[] | undefined {
    const lacking = this.#quota.shortfall(bytes);
    if (lacking <= 0) return [];
    const chosen = new Set<string>();
    let freed = 0;
    for (const hash of evictableSlices(
      this.#contents(),
      this.evictionPolicy,
      this.platform.clock.wall(),
      isSpared,
    )) {
      if (freed >= lacking) break;
      // Equal segments of one object share a slice.
      if (!chosen.has(hash)) freed += this.#slices.get(hash)?.size ?? 0;
      chosen.add(hash);
    }
    return freed >= lacking || (bestEffort && freed > 0) ? [...chosen] : undefined;
  }

  async #evictFor(bytes: number, bestEffort = false): Promise<boolean> {
    const evicted = this.#chooseEvictions(bytes, bestEffort);
    if (evicted !== undefined) await this.#drop(evicted);
    return evicted !== undefined;
  }

  #evictJobs(payer: Payer, isEnough: () => boolean): Promise<boolean> {
    return this.releases.makeRoom(ownerOf(payer), payer.job, isEnough);
  }

  #evictJobsFor(bytes: number, payer: Payer): Promise<boolean> {
    const wanted = bytes + evictionSlack * this.usage().allowedBytes;
    return this.#evictJobs(payer, () => this.#quota.shortfall(wanted) <= 0);
  }

  async #evictManifestsFor(bytes: number, payer: Payer): Promise<boolean> {
    if (manifestsFit(this.#catalog, bytes)) return true;
    await this.#dropManifests(
      evictableManifests(this.#contents(), bytes, this.platform.clock.wall()),
    );
    await this.#evictJobs(payer, () => manifestsFit(this.#catalog, bytes, manifestsPerBatch));
    return manifestsFit(this.#catalog, bytes);
  }

  #contents(): StoreContents {
    return {
      slices: this.#slices,
      referrers: this.#referrers,
      catalog: this.#catalog,
      identity: this.platform.signer.identity,
    };
  }

  async #dropManifests(ids: readonly ObjectId[]): Promise<void> {
    for (const batch of inWriteBatches(ids)) {
      const keys = batch.flatMap((id) => [
        id,
        ...this.#catalog
          .codings(id)
          .flatMap((k) => (this.signedRecoding(id, k) ? [recodingKey(id, k)] : [])),
      ]);
      const written = await this.#write(
        keys.map((key) => ({ table: 'objects', key, delete: true })),
      );
      if (!written.ok) return;
      const removed: Slot[] = [];
      const before = this.#catalog.bytes;
      this.#unlink(batch);
      for (const id of batch) {
        this.emptied.delete(id);
        removed.push(...this.#catalog.delete(id));
      }
      this.#quota.addUsed(this.#catalog.bytes - before);
      this.#notify([], removed);
      this.changed();
    }
  }

  async #drop(hashes: readonly string[]): Promise<void> {
    for (const batch of inWriteBatches(hashes)) {
      const ops: WriteOp[] = [];
      const touched = new Set<ObjectId>();
      for (const hash of batch) {
        const meta = this.#slices.get(hash);
        if (meta === undefined) continue;
        this.#quota.addUsed(-meta.size);
        this.#slices.delete(hash);
        this.#cache.delete(hash);
        this.#occupancy.refund(hash);
        for (const id of this.#referrers.get(hash) ?? []) touched.add(id);
        this.#referrers.delete(hash);
        ops.push(...sliceDeletes(hash, meta.size));
      }
      this.#recomputeSlots(touched);
      await this.#write(ops);
    }
    if (hashes.length > 0) this.changed();
  }

  async #write(ops: readonly WriteOp[], options?: WriteOptions): Promise<Outcome<void>> {
    const written = await this.platform.storage.write(ops, options);
    this.#quota.setError(written.ok ? '' : written.fault.message);
    return written;
  }

  /**
   * Detects that the database was cleared or closed while in use. The store is then empty and
   * accepts no more writes.
   */
  async #detectDataLoss(): Promise<boolean> {
    const because = this.#gone
      ? undefined
      : await dataLossMessageOf(this.platform.storage, this.#slices.keys().next().value);
    if (because === undefined || this.#gone) return this.#gone;
    this.#gone = true;
    const removed = [...this.slots()];
    this.#slices.clear();
    this.#referrers.clear();
    this.emptied.clear();
    for (const id of this.#catalog.ids()) this.#catalog.delete(id);
    this.#quota.onCleared(because);
    this.platform.report(
      'warning',
      'The data of this site was removed while it was in use',
      because,
    );
    this.#notify([], removed);
    this.changed();
    return true;
  }
}
