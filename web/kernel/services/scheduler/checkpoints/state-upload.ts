// Uploads the chunks of an item's state as objects, and counts the bytes for the upload budget and
// the handover progress.
import type { ObjectId } from '../../../lib/ids.ts';
import { putSegmentsInFlightMax, segmentBytes } from '../../../limits.ts';
import { checkpointType } from '../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../service.ts';
import type { CheckpointUploadBudget } from './upload-budget.ts';

/** For one segment, so that a large state gets through a slow line too. */
const timeoutMs = 120_000;

interface ObjectSettings extends Pick<JobManifest, 'name' | 'expires'> {
  readonly type: string;
  readonly owner: JobManifest['submitter'];
}
type StoredChunk = { readonly id: ObjectId; readonly copies: number } | undefined;

export class StateUpload {
  /** How much of the current chunk has been uploaded. */
  sentBytes = 0;

  constructor(
    private readonly bus: Bus,
    private readonly manifest: JobManifest,
    private readonly budget: CheckpointUploadBudget,
  ) {}

  /**
   * `mark` makes the object new even if an equal one was dropped before. Undefined if no store
   * accepts it.
   */
  async store(mark: string, chunk: Uint8Array): Promise<ObjectId | undefined> {
    const { expires, submitter: owner } = this.manifest;
    const settings = { name: '', type: `${checkpointType};${mark}`, expires, owner };
    const stored = await (chunk.length > segmentBytes
      ? this.#putInSegments(settings, chunk)
      : this.#putWhole(settings, chunk));
    this.sentBytes = 0;
    if (stored !== undefined) this.budget.recordUpload(chunk.length, stored.copies);
    return stored?.id;
  }

  /** Whether others could still read the object without this tab. */
  async isHeld(id: ObjectId): Promise<boolean> {
    const health = await this.bus.ask(blocksContract, 'objects', 'lookup', { id });
    return health.ok && health.value.body.copies > 0;
  }

  async #putWhole(settings: ObjectSettings, chunk: Uint8Array): Promise<StoredChunk> {
    const stored = await this.bus.ask(
      blocksContract,
      'objects',
      'insert',
      { ...settings, segments: [0] },
      { buffers: [chunk], timeoutMs },
    );
    return stored.ok ? stored.value.body : undefined;
  }

  async #putInSegments(settings: ObjectSettings, chunk: Uint8Array): Promise<StoredChunk> {
    const begun = await this.bus.ask(blocksContract, 'puts', 'create', settings);
    if (!begun.ok) return undefined;
    const { put } = begun.value.body;
    let next = 0;
    const send = async (): Promise<boolean> => {
      while (next < chunk.length) {
        const segment = chunk.subarray(next, (next += segmentBytes));
        if (
          !(
            await this.bus.ask(
              blocksContract,
              'puts',
              'insert',
              { put, data: 0 },
              { buffers: [segment], timeoutMs },
            )
          ).ok
        )
          return false;
        this.sentBytes += segment.length;
      }
      return true;
    };
    const sent = await Promise.all(Array.from({ length: putSegmentsInFlightMax }, send));
    const stored = sent.every(Boolean)
      ? await this.bus.ask(blocksContract, 'puts', 'submit', { put }, { timeoutMs })
      : undefined;
    if (stored?.ok === true) return stored.value.body;
    await this.bus.ask(blocksContract, 'puts', 'delete', { put });
    return undefined;
  }
}
