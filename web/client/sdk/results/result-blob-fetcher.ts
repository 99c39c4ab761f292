// Fetches a job's result blobs ahead of its readers.
import { decodeResultBlob } from '../../../protocol/formats/result-blob-codec.ts';
import { resultBlobBytesMaxOf } from '../../../protocol/jobs/item-size.ts';
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import { totalLength } from '../../../lib/bytes/buffer-list.ts';
import { concatBytes } from '../../../lib/bytes/bytes.ts';
import type { JobId, ObjectId } from '../../../lib/ids.ts';
import type { ResultBlob } from '../../../protocol/jobs/result-blob.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../platform/service.ts';
import { valueOf } from '../errors.ts';
import { fetchObjectManifest } from '../storage/put-get-objects.ts';
import { untracked } from '../storage/transfers.ts';
import { cachedBytesMax, type CachedBlob, type ResultBlobCache } from './result-blob-cache.ts';
import type { TrackDownload } from './result-download.ts';

/**
 * How many result objects are fetched at the same time when results are read in order. Each takes a
 * round trip or two.
 */
export const blobsAhead = 8;
const bytesAhead = cachedBytesMax / 2;
/** The next segment of a blob is requested while one arrives. */
const segmentsInFlight = 2;

export class ResultBlobFetcher {
  /**
   * The blobs that have been downloaded. A reader that waits for a missing result reads the later
   * ones again, from this peer's store.
   */
  readonly #downloaded = new Set<ObjectId>();

  constructor(
    private readonly bus: () => Bus,
    private readonly cache: ResultBlobCache,
    private readonly job: JobId,
    private readonly manifest: JobManifest,
    private readonly track: TrackDownload = untracked,
  ) {}

  /** Returns the blob, or undefined if the object is not a result blob. @throws LullError */
  get(id: ObjectId): Promise<ResultBlob | undefined> {
    const entry = this.#entryOf(id);
    entry.wasRead = true;
    return this.#blobOf(entry);
  }

  /** Starts to fetch these blobs, as long as few others wait for a reader. Never rejects. */
  async prefetchIfIdle(ids: readonly ObjectId[]): Promise<void> {
    for (const id of ids) {
      // A blob that has been downloaded may already have been read and released.
      if (this.#downloaded.has(id)) continue;
      const unread = this.cache.unreadOf(this.job);
      const bytes = unread.reduce((sum, entry) => sum + entry.bytes, 0);
      if (unread.length >= blobsAhead || bytes >= bytesAhead) return;
      await this.prefetch([id]);
    }
  }

  /** Starts to fetch the first `bytesAhead` of these blobs. Never rejects. */
  async prefetch(ids: readonly ObjectId[]): Promise<void> {
    let bytes = 0;
    for (const entry of new Set(ids.map((id) => this.#entryOf(id)))) {
      if (bytes >= bytesAhead) return;
      void this.#blobOf(entry);
      bytes += (await entry.manifest.catch(() => undefined))?.size ?? 0;
    }
  }

  /**
   * Drops a blob that has been read to its end from the cache. Another reader gets it from a store.
   */
  release(id: ObjectId): void {
    this.cache.delete(this.job, id);
  }

  #entryOf(id: ObjectId): CachedBlob {
    const existing = this.cache.get(this.job, id);
    if (existing !== undefined) return existing;
    const entry = { job: this.job, id, manifest: fetchObjectManifest(this.bus(), id), bytes: 0 };
    entry.manifest.catch(() => this.release(id));
    this.cache.add(entry);
    return entry;
  }

  #blobOf(entry: CachedBlob): Promise<ResultBlob | undefined> {
    if (entry.blob === undefined) {
      entry.blob = this.#fetch(entry);
      entry.blob.catch(() => this.release(entry.id));
    }
    return entry.blob;
  }

  async #fetch(entry: CachedBlob): Promise<ResultBlob | undefined> {
    const { size, segments } = await entry.manifest;
    if (size > resultBlobBytesMaxOf(this.manifest)) return undefined;
    this.cache.reserve(entry, size);
    const track = this.#downloaded.has(entry.id) ? untracked : this.track;
    return track(async (report) => {
      const chunks: (readonly Uint8Array[])[] = [];
      let doneBytes = 0;
      report(0, size);
      await forEachConcurrently([...segments.keys()], segmentsInFlight, async (segment) => {
        chunks[segment] = await this.#fetchSegment(entry.id, segment);
        report((doneBytes += totalLength(chunks[segment])), size);
      });
      this.#downloaded.add(entry.id);
      return decodeResultBlob(concatBytes(chunks.flat()));
    });
  }

  async #fetchSegment(object: ObjectId, segment: number): Promise<readonly Uint8Array[]> {
    const bus = this.bus();
    // Pin results in the submitter's browser, quota permitting, because all donors may leave
    // afterwards.
    const pin = bus.self.identity === this.manifest.submitter;
    const reply = await bus.ask(
      blocksContract.readSegment,
      { object, segment, pin, borrowed: true },
      { timeoutMs: slowTransferMsMax },
    );
    return valueOf(reply, 'A result could not be fetched').buffers;
  }
}
