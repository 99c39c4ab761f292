// An LRU cache of open bundles. Objects inlined in them are read through their bundle, all others directly.
import type { ObjectId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { joined, type Pieces } from '../../lib/pieces.ts';
import { ignoreFault, once } from '../../lib/tasks.ts';
import { bundleObjectsMax } from '../../limits.ts';
import type { Platform } from '../../platform.ts';
import { BundleReader } from './bundle-reader.ts';
import { ByteCache } from './byte-cache.ts';
import type { Gather } from './gather.ts';
import type { Locations } from './locations.ts';
import type { EncodedManifest } from './manifest.ts';
import type { SliceStore } from './slice-store.ts';

/** Whole bundles are evicted, so at least the last 100 000 objects stay. */
const indexedMax = 100_000 + bundleObjectsMax;
const headerCacheBytes = 32 * 1024 * 1024;
const weightOf = (bundle: BundleReader) => Math.max(1, bundle.count);

export class Bundles {
  /** Least recently opened first. */
  readonly #open = new Map<ObjectId, BundleReader>();
  readonly #opening = new Map<ObjectId, Promise<BundleReader>>();
  /** All bundles that list an object, so that a false entry cannot hide a true one. */
  readonly #containing = new Map<ObjectId, readonly BundleReader[]>();
  readonly #headers: ByteCache;
  #indexed = 0;

  constructor(
    private readonly platform: Platform,
    private readonly store: SliceStore,
    private readonly gather: Gather,
    private readonly locations: Locations,
  ) {
    this.#headers = new ByteCache(headerCacheBytes, () => platform.random.fraction());
  }

  /** @throws FaultError 'malformed', 'not-found' */
  async open(id: ObjectId): Promise<{ header: Uint8Array; objects: ObjectId[] }> {
    const bundle = this.#open.get(id) ?? (await once(this.#opening, id, () => BundleReader.open(this.platform.digest, this.gather, id)));
    this.#touch(bundle);
    this.locations.referencedBy(id, bundle.referenced);
    let header = this.#headers.get(id);
    if (header === undefined) this.#headers.put(id, (header = [await bundle.header()]));
    return { header: joined(header), objects: [...bundle.inlined.keys(), ...bundle.referenced] };
  }

  /** The stored object that holds the bytes of `id`: its bundle, or itself. */
  containerOf(id: ObjectId): Promise<ObjectId> {
    const verified = (bundle: BundleReader) => bundle.manifest(id).then(() => bundle.id);
    return this.#read(id, verified, () => this.gather.manifest(id).then(() => id));
  }

  encodedManifest(id: ObjectId): Promise<EncodedManifest> {
    const loose = () => this.gather.encodedManifest(id);
    return this.store.facts(id) === undefined ? this.#read(id, (bundle) => bundle.manifest(id), loose) : loose();
  }

  pieces(id: ObjectId, segment: number, pin: boolean): Promise<Pieces> {
    const inlined = async (bundle: BundleReader) => {
      const data = segment === 0 ? await bundle.data(id, pin) : undefined;
      if (data === undefined) throw new FaultError('not-found', `The object has no segment ${segment}.`);
      return [data];
    };
    return this.#read<Pieces>(id, inlined, () => this.gather.pieces(id, segment, pin));
  }

  sweep(): void {
    this.#headers.dropIdle();
  }

  /** If every bundle fails, a loose copy may still exist. If that fails too, the bundle's fault is the more informative one. */
  async #read<T>(id: ObjectId, inlined: (bundle: BundleReader) => Promise<T>, loose: () => Promise<T>): Promise<T> {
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

  #touch(bundle: BundleReader): void {
    const wasOpen = this.#open.delete(bundle.id);
    this.#open.set(bundle.id, bundle);
    if (wasOpen) return;
    const alone = [bundle];
    for (const id of bundle.inlined.keys()) this.#containing.set(id, this.#containing.get(id)?.toSpliced(0, 0, bundle) ?? alone);
    this.#indexed += weightOf(bundle);
    for (const oldest of this.#open.values()) {
      if (this.#indexed <= indexedMax) return;
      this.#evict(oldest);
    }
  }

  #evict(bundle: BundleReader): void {
    this.#open.delete(bundle.id);
    this.#indexed -= weightOf(bundle);
    for (const id of bundle.inlined.keys()) {
      const others = this.#containing.get(id)!.filter((other) => other.id !== bundle.id);
      if (others.length > 0) this.#containing.set(id, others);
      else this.#containing.delete(id);
    }
  }
}
