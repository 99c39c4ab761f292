// Tracks the slices that have arrived before their manifest. An upload that runs out of room, or
// whose job is released, frees them at once: two half-stored results could block each other.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { FaultError, isOutOfSpace } from '../../../lib/outcome.ts';
import type { Clock } from '../../../platform.ts';
import type { JobTag } from '../../../protocol/objects/release.ts';
import type { SliceStore } from './slice-store.ts';

/** Slices that were already on their way are refused too. */
const refusedForMs = 1_000;
/** Those of a forgotten upload expire like any other orphans. */
const uploadsMax = 256;

interface IncomingUpload {
  readonly job: JobTag | undefined;
  readonly hashes: Set<string>;
  refusal?: { readonly error: FaultError; readonly until: number };
}

export class IncomingUploads {
  readonly #uploads = new Map<string, IncomingUpload>();

  constructor(
    private readonly clock: Clock,
    private readonly store: SliceStore,
  ) {}

  /** Runs the `write` of one slice of the upload `key`. @throws FaultError */
  async receive(
    key: string,
    job: JobTag | undefined,
    hash: string,
    write: () => Promise<void>,
  ): Promise<void> {
    let upload = this.#uploads.get(key);
    if (upload === undefined || (upload.refusal?.until ?? Infinity) <= this.clock.now())
      upload = { job, hashes: new Set() };
    this.#uploads.delete(key);
    evictOldest(this.#uploads.set(key, upload), uploadsMax);
    try {
      if (upload.refusal === undefined) {
        await write();
        upload.hashes.add(hash);
      }
    } catch (error) {
      if (!(error instanceof FaultError) || !isOutOfSpace(error)) throw error;
      upload.refusal ??= { error, until: this.clock.now() + refusedForMs };
    }
    if (upload.refusal === undefined) return;
    await this.#drop(upload);
    throw upload.refusal.error;
  }

  async dropReleased(): Promise<void> {
    for (const [key, upload] of this.#uploads) {
      if (upload.job === undefined || !this.store.releases.isReleased(upload.job)) continue;
      this.#uploads.delete(key);
      await this.#drop(upload);
    }
  }

  #drop({ hashes }: IncomingUpload): Promise<void> {
    const dropped = [...hashes];
    hashes.clear();
    return this.store.dropUnreferenced(dropped);
  }
}
