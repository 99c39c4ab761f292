// The in-memory index of a store's manifests and re-codings, and of the slots that its slices
// complete.
import type { IdentityId, ObjectId } from '../../../../lib/ids.ts';
import { codingsPerObjectMax } from '../../../../protocol/limits.ts';
import { isLocalState } from '../../../../protocol/checkpoints/checkpoint.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import { jobKey, type JobTag } from '../../../../protocol/objects/retention-record.ts';
import { indexesOf, layoutOf, type SliceLayout } from '../coding/layout.ts';
import { parseManifest, parseRecoding } from '../coding/manifest-codec.ts';
import { nMaxOf } from '../coding/redundancy-policy.ts';
import type { Recoding, SignedRecoding, Slot } from '../holdings/slot-types.ts';

/** The size of the cache of parsed manifests. */
const parsedBytesMax = 8 * 1024 * 1024;
/** A small manifest takes four times its encoded size once it is parsed. */
export const parsedManifestsMax = 1_024;

/** The frequently used fields of a manifest. */
export interface ManifestSummary {
  readonly name: string;
  readonly type: string;
  readonly size: number;
  readonly expires: number;
  readonly softExpiry?: true | undefined;
  readonly by: IdentityId;
  readonly job?: JobTag | undefined;
  readonly k: number;
  readonly n: number;
  readonly segments: number;
}

interface CatalogEntry {
  readonly bytes: Uint8Array;
  readonly facts: ManifestSummary;
  readonly recodings: Map<number, SignedRecoding>;
  slots: readonly Slot[];
}

export class ObjectCatalog {
  readonly #objects = new Map<ObjectId, CatalogEntry>();
  readonly #parsed = new Map<ObjectId, ObjectManifest>();
  /** By the job's key. */
  readonly #ofJob = new Map<string, Set<ObjectId>>();
  #parsedBytes = 0;
  #bytes = 0;
  /** Sorted ids; undefined after an insertion or deletion. */
  #sorted: readonly ObjectId[] | undefined;

  get size(): number {
    return this.#objects.size;
  }

  /** The size of manifests and re-codings. */
  get bytes(): number {
    return this.#bytes;
  }

  ids(): ObjectId[] {
    return [...this.#objects.keys()];
  }

  /** Sorted by id, starting after `after`. */
  *idsAfter(after: ObjectId | undefined): Iterable<ObjectId> {
    const sorted = (this.#sorted ??= this.ids().toSorted());
    for (let at = after === undefined ? 0 : firstAbove(sorted, after); at < sorted.length; at++)
      yield sorted[at]!;
  }

  objectsOf(job: string): ObjectId[] {
    return [...(this.#ofJob.get(job) ?? [])];
  }

  has(id: ObjectId): boolean {
    return this.#objects.has(id);
  }

  facts(id: ObjectId): ManifestSummary | undefined {
    return this.#objects.get(id)?.facts;
  }

  manifestBytes(id: ObjectId): Uint8Array | undefined {
    return this.#objects.get(id)?.bytes;
  }

  manifest(id: ObjectId): ObjectManifest | undefined {
    const entry = this.#objects.get(id);
    if (entry === undefined) return undefined;
    const manifest = this.#parsed.get(id) ?? parseManifest(entry.bytes);
    if (manifest !== undefined) this.#cacheParsed(id, manifest, entry.bytes.length);
    return manifest;
  }

  add(id: ObjectId, bytes: Uint8Array, manifest: ObjectManifest): void {
    if (this.#objects.has(id)) return;
    const { name, type, size, expires, softExpiry, by, job, k, n } = manifest;
    const segments = manifest.segments.length;
    const facts = { name, type, size, expires, softExpiry, by, job, k, n, segments };
    this.#objects.set(id, { bytes, facts, recodings: new Map(), slots: [] });
    if (job !== undefined)
      this.#ofJob.set(jobKey(job), (this.#ofJob.get(jobKey(job)) ?? new Set<ObjectId>()).add(id));
    this.#sorted = undefined;
    this.#bytes += bytes.length;
    this.#cacheParsed(id, manifest, bytes.length);
  }

  /** @returns the object's slots */
  delete(id: ObjectId): readonly Slot[] {
    const entry = this.#objects.get(id);
    if (entry === undefined) return [];
    this.#bytes -= entry.bytes.length;
    for (const { bytes } of entry.recodings.values()) this.#bytes -= bytes.length;
    this.#evictParsed(id);
    this.#objects.delete(id);
    const job = entry.facts.job && jobKey(entry.facts.job);
    if (job !== undefined) this.#ofJob.get(job)!.delete(id);
    if (job !== undefined && this.#ofJob.get(job)!.size === 0) this.#ofJob.delete(job);
    this.#sorted = undefined;
    return entry.slots;
  }

  /** Whether another coding of this object may be added. */
  mayRecode(id: ObjectId, k: number): boolean {
    const entry = this.#objects.get(id);
    return (
      entry !== undefined &&
      entry.facts.k !== k &&
      !entry.recodings.has(k) &&
      entry.recodings.size + 1 < codingsPerObjectMax
    );
  }

  addRecoding(id: ObjectId, k: number, signed: SignedRecoding): void {
    const entry = this.#objects.get(id);
    if (entry === undefined || entry.recodings.has(k)) return;
    entry.recodings.set(k, signed);
    this.#bytes += signed.bytes.length;
  }

  deleteRecoding(id: ObjectId, k: number): void {
    const entry = this.#objects.get(id);
    const signed = entry?.recodings.get(k);
    if (entry === undefined || signed === undefined) return;
    this.#bytes -= signed.bytes.length;
    entry.recodings.delete(k);
  }

  signedRecoding(id: ObjectId, k: number): SignedRecoding | undefined {
    return this.#objects.get(id)?.recodings.get(k);
  }

  /**
   * The object's slices under k: from the manifest if it is of that k, nothing more than the
   * segments for k = 1, else from a signed re-coding.
   */
  recoding(id: ObjectId, k: number): Recoding | undefined {
    const signed = this.signedRecoding(id, k);
    if (signed !== undefined) return parseRecoding(signed.bytes);
    const manifest = this.manifest(id);
    if (manifest === undefined || (k !== manifest.k && k !== 1)) return undefined;
    const { by, segments } = manifest;
    const own = k === manifest.k;
    const slices = segments.map((segment) => (own ? segment.slices : new Uint8Array(0)));
    return { v: 1, object: id, k, n: own ? manifest.n : nMaxOf(1), slices, by };
  }

  /**
   * Every k under which slices of the object are known: the manifest's own, k = 1, and the
   * re-codings.
   */
  codings(id: ObjectId): readonly number[] {
    const entry = this.#objects.get(id);
    return entry === undefined ? [] : [...new Set([entry.facts.k, 1, ...entry.recodings.keys()])];
  }

  layouts(id: ObjectId): readonly SliceLayout[] {
    const manifest = this.manifest(id);
    if (manifest === undefined) return [];
    return this.codings(id).map((k) =>
      layoutOf(manifest, k === manifest.k ? undefined : this.recoding(id, k)),
    );
  }

  /** Hashes of all segments and slices of an object, each once. */
  hashes(id: ObjectId): Set<string> {
    const hashes = new Set<string>();
    const segments = this.#objects.get(id)?.facts.segments ?? 0;
    for (const layout of this.layouts(id)) {
      for (const index of indexesOf(layout))
        for (let segment = 0; segment < segments; segment++)
          hashes.add(layout.hash(segment, index));
    }
    return hashes;
  }

  slots(id: ObjectId): readonly Slot[] {
    return this.#objects.get(id)?.slots ?? [];
  }

  /**
   * Recomputes which slots are complete. `isRetained` tells whether a slice is stored and not
   * evictable.
   * @returns the added and removed slots
   */
  recomputeSlots(
    id: ObjectId,
    isRetained: (hash: string) => boolean,
  ): { added: Slot[]; removed: Slot[] } {
    const entry = this.#objects.get(id);
    // A local state may share its slices with an upload, but is never announced.
    if (entry === undefined || isLocalState(entry.facts)) return { added: [], removed: [] };
    const slots: Slot[] = [];
    for (const layout of this.layouts(id)) {
      // Checked from the end: slices arrive in order, so an incomplete slot is detected
      // immediately.
      const complete = (index: number) => {
        for (let segment = entry.facts.segments - 1; segment >= 0; segment--)
          if (!isRetained(layout.hash(segment, index))) return false;
        return true;
      };
      for (const index of indexesOf(layout))
        if (complete(index)) slots.push({ object: id, k: layout.k, index });
    }
    const includesSlot = (list: readonly Slot[], slot: Slot) =>
      list.some(({ k, index }) => k === slot.k && index === slot.index);
    const added = slots.filter((slot) => !includesSlot(entry.slots, slot));
    const removed = entry.slots.filter((slot) => !includesSlot(slots, slot));
    if (added.length > 0 || removed.length > 0) entry.slots = slots;
    return { added, removed };
  }

  #cacheParsed(id: ObjectId, manifest: ObjectManifest, length: number): void {
    this.#evictParsed(id);
    this.#parsed.set(id, manifest);
    this.#parsedBytes += length;
    for (const oldest of this.#parsed.keys()) {
      const fits = this.#parsedBytes <= parsedBytesMax && this.#parsed.size <= parsedManifestsMax;
      if (fits || oldest === id) return;
      this.#evictParsed(oldest);
    }
  }

  #evictParsed(id: ObjectId): void {
    if (this.#parsed.delete(id)) this.#parsedBytes -= this.#objects.get(id)?.bytes.length ?? 0;
  }
}

/** The index of the first id in a sorted list that is above `bound`. */
function firstAbove(sorted: readonly ObjectId[], bound: ObjectId): number {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1;
    if (sorted[middle]! > bound) high = middle;
    else low = middle + 1;
  }
  return low;
}
