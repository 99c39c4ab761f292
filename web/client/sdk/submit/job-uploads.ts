// The uploads of a job that is being submitted. They are tagged with its nonce, so they can be
// released even if it never gets an id.
import { hexOf } from '../../../lib/bytes/bytes.ts';
import type { JobId, ObjectId } from '../../../lib/ids.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { itemsType } from '../../../protocol/objects/object-manifest.ts';
import { jobTagOf } from '../../../protocol/objects/retention-record.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import type { PutSource } from '../storage/put-get-objects.ts';
import type { StagedUploads } from '../storage/staged-uploads.ts';
import type { JobSpec } from '../../api/types.ts';
import { holdFile } from '../release/file-holds.ts';
import { softExpiryOf } from './to-manifest.ts';

export class JobUploads {
  readonly nonce: string;
  /** Undefined until something is stored. */
  #expires: number | undefined;

  constructor(
    private readonly host: KernelHost,
    private readonly spec: JobSpec,
    readonly staged: StagedUploads,
  ) {
    this.nonce = hexOf(host.random.bytes(16));
  }

  readonly put: PutSource = (source, settings) => {
    const { inputs, transient } = this.spec;
    this.#expires = settings.expires;
    const isCalls = transient === true && settings.type === itemsType && 'items' in inputs;
    const job = jobTagOf(
      { submitter: this.host.bus().self.identity, nonce: this.nonce },
      isCalls ? [0, inputs.items.length] : undefined,
    );
    const softExpiry = softExpiryOf(this.spec);
    return this.staged.put(source, {
      ...settings,
      job,
      softExpiry,
      ...(isCalls && { transient: true }),
    });
  };

  readonly hold = (file: ObjectId, expires: number): Promise<void> => {
    this.#expires = expires;
    return holdFile(this.host.bus(), file, this.nonce, expires);
  };

  /** Frees what a failed submission has stored. A `job` that it has announced keeps its results. */
  async release(job: JobId | ''): Promise<void> {
    await this.staged.abandon();
    if (this.#expires === undefined) return;
    await this.host.bus().ask(blocksContract.updateRetentionRecord, {
      subject: this.nonce,
      expires: this.#expires,
      softExpiry: softExpiryOf(this.spec),
      ...(job === '' ? { state: 'deleted' } : { job, state: 'cancelled' }),
    });
  }
}
