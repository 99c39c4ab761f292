// Commits a part's result blobs as its run produces them, and counts what was committed.
import { countItems } from '../../../../lib/collections/range-list.ts';
import type { RunOutcome } from '../../../../protocol/contracts/executor.ts';
import type { FinishedRun } from './committer.ts';

export type ResultBlobs = RunOutcome['blobs'];

export class PartCommit {
  /** Totals of what was committed: items, failed items, and result bytes. */
  items = 0;
  failed = 0;
  bytes = 0;
  /** Whether every blob so far was committed. */
  isComplete = true;

  /** `commit` never rejects, and resolves to false if the run was not committed. */
  constructor(private readonly commit: (run: FinishedRun) => Promise<boolean>) {}

  /** In order, skipping the rest after a failure. The blobs refer to `buffers` by index. */
  async commitBlobs(blobs: ResultBlobs, buffers: readonly Uint8Array[]): Promise<void> {
    for (const { data, ...blob } of blobs) {
      const bytes = buffers[data];
      if (bytes === undefined || !(await this.commit({ ...blob, bytes }))) {
        this.isComplete = false;
        return;
      }
      this.items += countItems([blob.range]);
      this.failed += countItems(blob.failed);
      this.bytes += bytes.length;
    }
  }
}
