// Decides whether this tab has memory for another part of a job, given the data that its claimed
// parts hold: large items, and results that are waiting to be stored.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import { itemCopies, segmentBytesMax } from '../../../limits.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { largeItemBytesOf } from '../../../protocol/jobs/job-manifest.ts';
import type { ResultBlobs } from '../commit/part-commit.ts';

type BudgetedJob = Pick<JobSummary, 'id' | 'manifest'>;

export interface BudgetedPart {
  readonly job: BudgetedJob;
  readonly resultBytes: number;
  readonly workerMs: number;
  /** When its run ended. */
  readonly ranUntil?: number;
}

const MiB = 1024 * 1024;
const measuredJobsMax = 256;
const slowCommitMsMin = 10_000;

export class MemoryBudget {
  /** The largest item of each job's latest part, with its result. */
  readonly #measuredBytes = new Map<JobId, number>();

  constructor(private readonly claimed: () => readonly BudgetedPart[]) {}

  measure(job: JobId, blobs: ResultBlobs): void {
    if (blobs.length === 0) return;
    const sizes = blobs.map(
      ({ range: [first, end], used }) =>
        ((used?.inputBytes ?? 0) + (used?.outputBytes ?? 0)) / (end - first),
    );
    evictOldest(this.#measuredBytes.set(job, Math.max(...sizes)), measuredJobsMax);
  }

  /** Whether results are computed faster than they can be stored. */
  hasCommitBacklog(id: JobId, workers: number, now: number): boolean {
    const parts = this.claimed().filter(({ job }) => job.id === id);
    // Such a part soon looks overdue, and computing it again would only slow the same uplink.
    const isSlow = ({ resultBytes, workerMs, ranUntil = now }: BudgetedPart) =>
      resultBytes > MiB && now - ranUntil > Math.max(slowCommitMsMin, workerMs);
    if (parts.some(isSlow)) return true;
    return parts.reduce((sum, { resultBytes }) => sum + resultBytes, 0) > (96 + 16 * workers) * MiB;
  }

  /** One part at a time always runs. `JobFilter` excludes the jobs that are known to need more. */
  hasRoomFor(job: BudgetedJob, memoryMiB: number): boolean {
    const needed = this.#memoryOf(job);
    if (needed === 0) return true;
    const held = this.claimed().reduce((sum, part) => sum + this.#memoryOf(part.job), 0);
    return held === 0 || held + needed <= memoryMiB * MiB;
  }

  /** Small items fit in what each worker is assumed to take. */
  #memoryOf({ id, manifest }: BudgetedJob): number {
    const bytes = Math.max(largeItemBytesOf(manifest.input), this.#measuredBytes.get(id) ?? 0);
    return bytes < segmentBytesMax ? 0 : bytes * itemCopies;
  }
}
