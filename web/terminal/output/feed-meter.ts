// Describes the upload of a file that is sent in batches. The job knows only the batches so far.
import { isTransferStatus, uploadStatusOf } from '../../sdk/storage/transfer-status.ts';
import type { FilePosition } from '../input/item-source.ts';
import type { JobStatusReport } from './job-status.ts';

export class FeedMeter {
  #sentBytes = 0;
  #elapsedMs = 0;

  constructor(
    private readonly position: () => FilePosition | undefined,
    private readonly beganMs: number,
  ) {}

  /** Call when all that was taken has been sent. */
  markSent(nowMs: number): void {
    this.#sentBytes = this.position()?.takenBytes ?? 0;
    this.#elapsedMs = nowMs - this.beganMs;
  }

  /** The status with the upload as its reason, unless the job has a problem to report. */
  overlay(status: JobStatusReport): JobStatusReport {
    const { reason, progress } = status;
    const totalBytes = this.position()?.totalBytes ?? 0;
    const awaitsInput = progress.committed + progress.failed === progress.items;
    const hasProblem = reason !== '' && !isTransferStatus(reason) && !awaitsInput;
    if (this.#sentBytes >= totalBytes || hasProblem) return status;
    const upload = { sentBytes: this.#sentBytes, totalBytes, isBehind: awaitsInput };
    return { ...status, state: 'uploading', reason: uploadStatusOf(upload, this.#elapsedMs) };
  }
}
