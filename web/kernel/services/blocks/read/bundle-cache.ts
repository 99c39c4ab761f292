// An LRU cache of open bundles. Objects inlined in them are read through their bundle, all others
// directly.
import type { ObjectId } from '../../../../lib/ids.ts';
import { ignoreFault, FaultError } from '../../../../lib/outcome.ts';
import { joinBuffers, type BufferList } from '../../../../lib/bytes/buffer-list.ts';
import { singleFlight } from '../../../../lib/async/single-flight.ts';
import { bundleObjectsMax } from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { ShardBundleReader } from './bundle-reader.ts';
import { ByteCache } from '../store/byte-cache.ts';
import type { ObjectReader } from './object-reader.ts';
import type { ObjectLocator } from '../tracker/object-locator.ts';
import type { EncodedManifest } from '../coding/manifest-codec.ts';
import type { SliceStore } from '../store/slice-store.ts';

/** Whole bundles are evicted, so at least the last 100 000 objects stay. */
const indexedMax = 100_000 + bundleObjectsMax;
const headerCacheBytes = 32 * 1024 * 1024;
const weightOf = (bundle: ShardBundleReader) => Math.max(1, bundle.count);

export class ShardBundleCache {
  /** Least recently opened first. */
  readonly #open = new Map<ObjectId, ShardBundleReader>();
  readonly #opening = new Map<ObjectId, Promise<ShardBundleReader>>();
  /** All bundles that list an object, so that a false entry cannot hide a true one. */
  readonly #containing = new Map<ObjectId, readonly ShardBundleReader[]>();
  readonly #headers: ByteCache;
  #indexed = 0;

  constructor(
    private readonly platform: Platform,
    private readonly store: SliceStore,
    private readonly objectReader: ObjectReader,
    private readonly locations: ObjectLocator,
  ) {
    this.#headers = new ByteCache(headerCacheBytes, () => platform.random.fraction());
  }

  /** @throws FaultError 'malformed', 'not-found' */
  async open(id: ObjectId): Promise<{ header: Uint8Array; objects: ObjectId[] }> {
    const bundle =
      this.#open.get(id) ??
      (await singleFlight(this.#opening, id, () =>
        ShardBundleReader.open(this.platform.digest, this.objectReader, id),
      ));
    this.#touch(bundle);
    this.locations.referencedBy(id, bundle.referenced);
    let header = this.#headers.get(id);
    if (header === undefined) this.#headers.put(id, (header = [await bundle.header()]));
    return {
      header: joinBuffers(header),
      objects: [...bundle.inlined.keys(), ...bundle.referenced],
    };
  }

  /** The stored object that holds the bytes of `id`: its bundle, or itself. */
  containerOf(id: ObjectId): Promise<ObjectId> {
    const verified = (bundle: ShardBundleReader) => bundle.manifest(id).then(() => bundle.id);
    return this.#read(id, verified, () => this.objectReader.manifest(id).then(() => id));
  }

  encodedManifest(id: ObjectId): Promise<EncodedManifest> {
    const loose = () => this.objectReader.encodedManifest(id);
    return this.store.facts(id) === undefined
      ? this.#read(id, (bundle) => bundle.manifest(id), loose)
      : loose();
  }

  chunks(id: ObjectId, segment: number, pin: boolean): Promise<BufferList> {
    const inlined = async (bundle: ShardBundleReader) => {
      const data = segment === 0 ? await bundle.data(id, pin) : undefined;
      if (data === undefined)
        throw new FaultError('not-found', `The object has no segment ${segment}.`);
      return [data];
    };
    return this.#read<BufferList>(id, inlined, () => this.objectReader.chunks(id, segment, pin));
  }

  sweep(): void {
    this.#headers.dropIdle();
  }

  /**
   * If every bundle fails, a loose copy may still exist. If that fails too, the bundle's fault is
   * the more informative one.
   */
  async #read<T>(
    id: ObjectId,
    inlined: (bundle: ShardBundleReader) => Promise<T>,
    loose: () => Promise<T>,
  ): Promise<T> {
    let fault: FaultError | undefined;
    for (const bundle of this.#containing.get(id) ?? []) {
      try {
        return await inlined(bundle);
      } catch (error) {
        if (!(error instanceof FaultError)) throw error;
        fault ??= error;
      }
    }
    if (fault === undefined) return loose();
    const value = await loose().catch(ignoreFault);
    if (value === undefined) throw fault;
    return value;
  }

  #touch(bundle: ShardBundleReader): void {
    const wasOpen = this.#open.delete(bundle.id);
    this.#open.set(bundle.id, bundle);
    if (wasOpen) return;
    const alone = [bundle];
    for (const id of bundle.inlined.keys())
      this.#containing.set(id, this.#containing.get(id)?.toSpliced(0, 0, bundle) ?? alone);
    this.#indexed += weightOf(bundle);
    for (const oldest of this.#open.values()) {
      if (this.#indexed <= indexedMax) return;
      this.#evict(oldest);
    }
  }

  #evict(bundle: ShardBundleReader): void {
    this.#open.delete(bundle.id);
    this.#indexed -= weightOf(bundle);
    for (const id of bundle.inlined.keys()) {
      const others = this.#containing.get(id)!.filter((other) => other.id !== bundle.id);
      if (others.length > 0) this.#containing.set(id, others);
      else this.#containing.delete(id);
    }
  }
}
