// Keeps a store's database and its index in step, and notices when the browser clears the database.
import type { ObjectId } from '../../../../lib/ids.ts';
import type { Outcome } from '../../../../lib/outcome.ts';
import type { Platform, WriteOp, WriteOptions } from '../../../../platform/ports.ts';
import type { ByteCache } from './byte-cache.ts';
import { inWriteBatches, metaWrite, sliceDeletes } from './slice-persistence.ts';
import { dataLossMessageOf, loadStore, recodingKey } from './store-loading.ts';
import type { SliceIndex } from './slice-index.ts';

export class SliceDatabase {
  #isCleared = false;

  constructor(
    private readonly platform: Platform,
    private readonly index: SliceIndex,
    private readonly cache: ByteCache,
    private readonly changed: () => void,
  ) {}

  get isCleared(): boolean {
    return this.#isCleared;
  }

  /**
   * Loads the index from storage. On failure the store counts as empty, and the quota reports the
   * problem.
   */
  async load(): Promise<boolean> {
    const loaded = await loadStore(this.platform.storage);
    if (!loaded.ok) {
      this.index.quota.setError(loaded.fault.message);
      return false;
    }
    const { slices, manifests, recodings, stray } = loaded.value;
    for (const [hash, meta] of slices)
      if (!this.index.slices.has(hash)) this.index.setMeta(hash, meta);
    this.index.addToCatalog(0, () => {
      for (const { id, bytes, manifest } of manifests) this.index.catalog.add(id, bytes, manifest);
      for (const { id, k, signed } of recodings) this.index.catalog.addRecoding(id, k, signed);
    });
    for (const batch of inWriteBatches(stray))
      await this.write(batch.map((key) => ({ table: 'slices', key, delete: true })));
    for (const id of this.index.catalog.ids()) this.index.adopt(id);
    return true;
  }

  async write(ops: readonly WriteOp[], options?: WriteOptions): Promise<Outcome<void>> {
    const written = await this.platform.storage.write(ops, options);
    this.index.quota.setError(written.ok ? '' : written.fault.message);
    return written;
  }

  async setPinned(hashes: readonly string[], pinned: boolean): Promise<void> {
    const metas = hashes.flatMap((hash) => {
      const meta = this.index.slices.get(hash);
      return meta === undefined ? [] : [[hash, { ...meta, pinned }] as const];
    });
    const written = await this.write(metas.map(([hash, meta]) => metaWrite(hash, meta)));
    if (!written.ok) return;
    for (const [hash, meta] of metas)
      if (this.index.slices.has(hash)) this.index.setMeta(hash, meta);
    for (const hash of hashes) this.index.recharge(hash);
    this.index.recomputeSlots(
      new Set(hashes.flatMap((hash) => [...(this.index.referrers.get(hash) ?? [])])),
    );
  }

  async dropSlices(hashes: readonly string[]): Promise<void> {
    for (const batch of inWriteBatches(hashes)) {
      for (const hash of batch) if (this.index.slices.has(hash)) this.cache.delete(hash);
      const sizes = this.index.deleteSlices(batch);
      await this.write([...sizes].flatMap(([hash, size]) => sliceDeletes(hash, size)));
    }
    if (hashes.length > 0) this.changed();
  }

  async dropManifests(ids: readonly ObjectId[]): Promise<void> {
    for (const batch of inWriteBatches(ids)) {
      const keys = batch.flatMap((id) => [
        id,
        ...this.index.catalog
          .codings(id)
          .flatMap((k) => (this.index.catalog.signedRecoding(id, k) ? [recodingKey(id, k)] : [])),
      ]);
      const written = await this.write(
        keys.map((key) => ({ table: 'objects', key, delete: true })),
      );
      if (!written.ok) return;
      this.index.deleteObjects(batch);
      this.changed();
    }
  }

  /**
   * Detects that the database was cleared or closed while in use. The store is then empty and
   * accepts no more writes.
   */
  async detectDataLoss(): Promise<boolean> {
    const because = this.#isCleared
      ? undefined
      : await dataLossMessageOf(this.platform.storage, this.index.slices.keys().next().value);
    if (because === undefined || this.#isCleared) return this.#isCleared;
    this.#isCleared = true;
    this.index.quota.onCleared(because);
    this.platform.report(
      'warning',
      'The data of this site was removed while it was in use',
      because,
    );
    this.index.clear();
    this.changed();
    return true;
  }
}
