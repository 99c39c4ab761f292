// Fetches and caches a run's manifest, code and input from the ledger and blocks services.
import { concatBytes } from '../../../lib/bytes/bytes.ts';
import type { JobId, ObjectId } from '../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../lib/outcome.ts';
import { slowTransferMsMax, stateBytesMax } from '../../../protocol/limits.ts';
import { parse } from '../../../lib/encoding/fast-validate.ts';
import { hash53 } from '../../../lib/distributed/rendezvous-hashing.ts';
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import { SharedTransfers } from '../../../lib/async/shared-transfers.ts';
import { decodeWire } from '../../../lib/encoding/wire-codec.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import {
  jobManifestSchema,
  type InputBatch,
  type JobInput,
  type JobManifest,
} from '../../../protocol/jobs/job-manifest.ts';
import type { ObjectManifest } from '../../../protocol/objects/object-manifest.ts';
import type { Bus } from '../../../platform/service.ts';
import { WeightedLruCache } from './lru-cache.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { readCarrier, type SegmentReader } from '../../../protocol/formats/input-spans.ts';
import type { PieceSource } from '../../../protocol/jobs/item-pieces.ts';
import type { SharedObject } from './shared-file-reader.ts';

const cachedJobsMax = 16;
const cachedObjectsMax = 32;
const codeBytesMax = 16 * 1024 * 1024;
const cachedCodeBytesMax = 32 * 1024 * 1024;
const prefetchConcurrency = 4;
const cachedSegmentBytesMax = 32 * 1024 * 1024;
export const cachedCodesMax = 32;
export const cachedSegmentsMax = 256;
const cachedPiecesMax = 32_768;

/** Small values would hardly count against the bytes, although their entries take memory too. */
const bytesCache = (bytesMax: number, entriesMax: number) =>
  new WeightedLruCache<string, Uint8Array>(bytesMax, ({ length }) =>
    Math.max(length, bytesMax / entriesMax),
  );

export class JobDataSource {
  readonly #jobs = new WeightedLruCache<JobId, JobManifest>(cachedJobsMax, () => 1);
  readonly #objects = new WeightedLruCache<ObjectId, ObjectManifest>(cachedObjectsMax, () => 1);
  /** Keyed by object and hash. */
  readonly #codes = bytesCache(cachedCodeBytesMax, cachedCodesMax);
  readonly #segments = bytesCache(cachedSegmentBytesMax, cachedSegmentsMax);
  /** Keyed by job and hash. A submitter states the hashes, so jobs must not share entries. */
  readonly #pieces = bytesCache(cachedSegmentBytesMax, cachedPiecesMax);

  readonly #prefetched = new SharedTransfers<ObjectId, void, number>(1_000);

  constructor(private readonly context: Bus) {}

  /** @throws FaultError */
  job(job: JobId): Promise<JobManifest> {
    return this.#jobs.get(job, async () => {
      const { body } = unwrap(await this.context.ask(ledgerContract.fetchJob, { job }));
      const parsed = parse(jobManifestSchema, decodeWire(body.bytes));
      if (!parsed.success) throw new FaultError('malformed', "The job's manifest cannot be read.");
      return parsed.output;
    });
  }

  /**
   * The input batches that `range` lies in, according to the local ledger. Not cached: an open job
   * grows, and the winner of two concurrent appends may change.
   * @throws FaultError, 'not-found' if some of the input has not arrived yet
   */
  async batches(
    job: JobId,
    manifest: JobManifest,
    [from, end]: Range,
  ): Promise<readonly InputBatch[]> {
    if (manifest.open !== true) return [{ batch: null, first: 0, input: manifest.input }];
    const { batches, items } = unwrap(
      await this.context.ask(ledgerContract.listBatches, { job, from, end }),
    ).body;
    if (end > items)
      throw new FaultError('not-found', "Some of the job's input has not reached this tab yet.");
    return batches;
  }

  /**
   * The module's UTF-8 source.
   * @throws FaultError, also if it does not match the job's hash, on which receipts, reports and
   * the deny list rely
   */
  code({ code: object, codeHash }: Pick<JobManifest, 'code' | 'codeHash'>): Promise<Uint8Array> {
    return this.#codes.get(`${object} ${codeHash}`, async () => {
      const { size, segments } = await this.#object(object, true);
      if (segments[0]?.hash !== codeHash)
        throw new FaultError(
          'refused',
          'The code does not match the hash in the job manifest, so it was not run.',
        );
      if (size > codeBytesMax)
        throw new FaultError('too-large', `The code is larger than ${codeBytesMax / 2 ** 20} MiB.`);
      const parts: Uint8Array[] = [];
      for (let i = 0; i < segments.length; i++)
        parts.push(await this.#fetchSegment(object, i, true));
      return concatBytes(parts);
    });
  }

  /** The reader's methods throw FaultError. */
  reader(object: ObjectId): SegmentReader {
    return {
      segment: (index) =>
        this.#segments.get(`${object}/${index}`, () => this.#fetchSegment(object, index)),
      sizes: async () => (await this.#object(object)).segments.map((segment) => segment.size),
    };
  }

  /** Many items need a piece, so its carrier is read like a shared file. */
  pieces(job: JobId, manifest: JobManifest): PieceSource {
    const readerOf = (input: JobInput): SegmentReader => {
      // A range has no object, and never uses its reader.
      const { object } = input as { object: ObjectId };
      const { sizes, parts } = this.shared(object);
      const fetch = async (at: number) => concatBytes(await parts(at));
      return { sizes, segment: (at) => this.#segments.get(`${object}/${at}`, () => fetch(at)) };
    };
    return {
      readCarrier: async (index) =>
        readCarrier(await this.batches(job, manifest, [index, index + 1]), index, readerOf),
      cached: (hash, read) => this.#pieces.get(`${job} ${hash}`, read),
    };
  }

  /** An item's saved state. @throws FaultError */
  async state(object: ObjectId): Promise<Uint8Array> {
    const { size, segments } = await this.#object(object);
    if (size > stateBytesMax)
      throw new FaultError('too-large', 'The saved state exceeds the size limit.');
    return concatBytes(
      await Promise.all(segments.map((_, index) => this.#fetchSegment(object, index))),
    );
  }

  /**
   * Every sandbox of the job reads a shared file, so a copy is pinned in this browser while there
   * is space.
   */
  shared(object: ObjectId): SharedObject {
    const body = { object, pin: true, borrowed: true, shared: true, isForOthers: true };
    return {
      sizes: async () => (await this.#object(object, true)).segments.map((segment) => segment.size),
      parts: async (segment) =>
        unwrap(
          await this.context.ask(
            blocksContract.readSegment,
            { ...body, segment },
            { timeoutMs: slowTransferMsMax },
          ),
        ).buffers,
    };
  }

  /** Downloads a whole shared file, so that no core waits for the network. @throws FaultError */
  prefetch(object: ObjectId, onProgress: (doneBytes: number) => void): Promise<void> {
    const transfer = async (report: typeof onProgress) => {
      const { sizes, parts } = this.shared(object);
      let doneBytes = 0;
      report(doneBytes);
      const segments = await sizes();
      // Donors start at different segments, so that each soon has some to pass on.
      const first = hash53(this.context.self.peer) % segments.length;
      const order = segments.map((_, i) => (first + i) % segments.length);
      await forEachConcurrently(order, prefetchConcurrency, async (segment) => {
        await parts(segment);
        report((doneBytes += segments[segment]!));
      });
    };
    return this.#prefetched.get(object, transfer, onProgress);
  }

  /** Each upload of a file is another object, but these are the same. @throws FaultError */
  async segmentHashes(object: ObjectId): Promise<string[]> {
    return (await this.#object(object, true)).segments.map(({ hash }) => hash);
  }

  clearCaches(): void {
    this.#prefetched.clear();
    this.#codes.clear();
    this.#segments.clear();
    this.#pieces.clear();
  }

  #object(object: ObjectId, shared = false): Promise<ObjectManifest> {
    return this.#objects.get(object, async () => {
      const reply = unwrap(
        await this.context.ask(
          blocksContract.getManifest,
          { id: object, shared },
          { timeoutMs: slowTransferMsMax },
        ),
      );
      return reply.body.manifest;
    });
  }

  async #fetchSegment(object: ObjectId, segment: number, shared = false): Promise<Uint8Array> {
    const reply = unwrap(
      await this.context.ask(
        blocksContract.readSegment,
        { object, segment, shared, isForOthers: true },
        { timeoutMs: slowTransferMsMax },
      ),
    );
    const bytes = reply.buffers[reply.body.data];
    if (bytes === undefined)
      throw new FaultError('malformed', 'The segment reply contains no data.');
    return bytes;
  }
}
