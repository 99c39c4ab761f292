// Frees the slices of an upload as soon as it runs out of room: two half-stored results could block
// each other.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import { FaultError, isOutOfSpace } from '../../../../lib/outcome.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { SliceStore } from './slice-store.ts';

/** Slices that were already on their way are refused too. */
const refusedForMs = 1_000;
/** Those of a forgotten upload expire like any other orphans. */
const uploadsMax = 256;

interface IncomingUpload {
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
  async receive(key: string, hash: string, write: () => Promise<void>): Promise<void> {
    let upload = this.#uploads.get(key);
    if (upload === undefined || (upload.refusal?.until ?? Infinity) <= this.clock.now())
      upload = { hashes: new Set() };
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

  #drop({ hashes }: IncomingUpload): Promise<void> {
    const dropped = [...hashes];
    hashes.clear();
    return this.store.dropUnreferenced(dropped);
  }
}
