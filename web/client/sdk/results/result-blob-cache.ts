// Holds result blobs from their request until they have been read to their end. All jobs of a page
// share one cache, so its bounds do not depend on their number.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId, ObjectId } from '../../../lib/ids.ts';
import type { ResultBlob } from '../../../protocol/jobs/result-blob.ts';
import type { ObjectManifest } from '../../../protocol/objects/object-manifest.ts';

export const cachedBytesMax = 48 * 1024 * 1024;
/** A port has up to 64 streams, and each reads eight blobs ahead. */
export const cachedBlobsMax = 512;

export interface CachedBlob {
  readonly job: JobId;
  readonly id: ObjectId;
  readonly manifest: Promise<ObjectManifest>;
  blob?: Promise<ResultBlob | undefined>;
  /** 0 until the blob is being fetched. */
  bytes: number;
  wasRead?: true;
}

/** Any job can name any object, and each has its own limit on their size. */
const keyOf = (job: JobId, id: ObjectId) => job + id;

export class ResultBlobCache {
  readonly #entries = new Map<string, CachedBlob>();

  get(job: JobId, id: ObjectId): CachedBlob | undefined {
    return this.#entries.get(keyOf(job, id));
  }

  unreadOf(job: JobId): CachedBlob[] {
    return [...this.#entries.values()].filter((entry) => entry.job === job && !entry.wasRead);
  }

  add(entry: CachedBlob): void {
    evictOldest(this.#entries.set(keyOf(entry.job, entry.id), entry), cachedBlobsMax);
  }

  delete(job: JobId, id: ObjectId): void {
    this.#entries.delete(keyOf(job, id));
  }

  /** Evicts the oldest blobs until this one fits. A larger one than the cache is then alone in it. */
  reserve(entry: CachedBlob, size: number): void {
    let total = size;
    for (const { job, id, bytes } of [...this.#entries.values()].toReversed()) {
      total += bytes;
      if (bytes > 0 && total > cachedBytesMax) this.delete(job, id);
    }
    entry.bytes = size;
  }
}
