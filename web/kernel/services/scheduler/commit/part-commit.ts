// Commits a part's result blobs as its run produces them, and counts what was committed.
import type { RunOutcome } from '../../../protocol/contracts/executor.ts';
import type { FinishedRun } from './committer.ts';

export type ResultBlobs = RunOutcome['blobs'];

export interface PartCommitHost {
  /** Whether the job needs no more results. */
  isOver(): boolean;
  /** Never rejects; resolves to false on failure. */
  commit(run: FinishedRun): Promise<boolean>;
  committed(run: FinishedRun): void;
}

export class PartCommit {
  /** Totals of what was committed: blobs, items, failed items, and result bytes. */
  blobs = 0;
  items = 0;
  failed = 0;
  bytes = 0;
  /** Whether every blob so far was committed. */
  isComplete = true;

  constructor(private readonly host: PartCommitHost) {}

  /**
   * Commits blobs in order, and skips the rest after a failure. The blobs refer to `buffers` by
   * index.
   */
  async commitBlobs(blobs: ResultBlobs, buffers: readonly Uint8Array[]): Promise<void> {
    for (const { data, ...blob } of blobs) {
      const bytes = buffers[data];
      if (
        bytes === undefined ||
        this.host.isOver() ||
        !(await this.host.commit({ ...blob, bytes }))
      ) {
        this.isComplete = false;
        return;
      }
      const { range, failed } = blob;
      this.blobs++;
      this.items += range[1] - range[0];
      this.failed += failed.reduce((sum, [first, end]) => sum + end - first, 0);
      this.bytes += bytes.length;
      this.host.committed({ ...blob, bytes });
    }
  }
}
