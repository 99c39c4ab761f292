// Decides whether this tab has memory for another part of a job, given what its workers take, and
// the data that its claimed parts hold: large items, and results that are waiting to be stored.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../../lib/ids.ts';
import type { MemoryShortfall } from '../../../../protocol/jobs/activity.ts';
import { itemCopies, segmentBytesMax } from '../../../../protocol/limits.ts';
import type { MemoryState } from '../../../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import { largeItemBytesOf } from '../../../../protocol/jobs/job-manifest.ts';
import type { ResultBlobs } from '../commit/part-commit.ts';
import { declaredMiBOf } from '../../../../protocol/contracts/job-filter.ts';
import type { ClaimedParts } from './claimed-parts.ts';

type BudgetedJob = Pick<JobSummary, 'id' | 'manifest'>;

const MiB = 1024 * 1024;
const measuredJobsMax = 256;
const slowCommitMsMin = 10_000;

export class MemoryBudget {
  sandboxes: MemoryState = { usedMiB: 0, forJobsMiB: 0, needs: [], open: [] };
  /** The largest item of each job's latest part, with its result. */
  readonly #measuredBytes = new Map<JobId, number>();

  constructor(private readonly parts: ClaimedParts) {}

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
    const commits = this.parts
      .ofJob(id)
      .flatMap(({ state }) => (state.kind === 'committing' ? [state] : []));
    // Such a part soon looks overdue, and computing it again would only slow the same uplink.
    const isSlow = commits.some(
      ({ resultBytes, workerMs, since }) =>
        resultBytes > MiB && now - since > Math.max(slowCommitMsMin, workerMs),
    );
    const bytes = commits.reduce((sum, { resultBytes }) => sum + resultBytes, 0);
    return isSlow || bytes > (96 + 16 * workers) * MiB;
  }

  /** Whether an item has needed more than this tab has. Parts that have started may finish. */
  isOutgrownBy(id: JobId): boolean {
    return this.partsMax(id, 1) === 0 && !this.parts.ofJob(id).some(({ hasStarted }) => hasStarted);
  }

  shortfallOf({ id, manifest }: BudgetedJob): MemoryShortfall {
    return {
      neededMiB: Math.max(declaredMiBOf(manifest), this.#needOf(id)?.requiredMiB ?? 0),
      allowedMiB: this.sandboxes.forJobsMiB,
    };
  }

  /** One part at a time always runs. `JobFilter` excludes the jobs that are known to need more. */
  hasRoomFor(job: BudgetedJob, memoryMiB: number, workers: number): boolean {
    const parts = this.parts.ofJob(job.id).filter((part) => part.hasStarted || part.isUnstarted);
    if (parts.length >= this.partsMax(job.id, workers)) return false;
    const needed = this.#memoryOf(job);
    if (needed === 0) return true;
    const held = this.parts.all().reduce((sum, part) => sum + this.#memoryOf(part.job), 0);
    return held === 0 || held + needed <= memoryMiB * MiB;
  }

  #needOf(id: JobId) {
    return this.sandboxes.needs.find(({ job }) => job === id);
  }

  /** How many of the job's parts fit; Infinity if the cores run out first. */
  partsMax(id: JobId, workers: number): number {
    const need = this.#needOf(id);
    const { forJobsMiB } = this.sandboxes;
    if (need === undefined) return Infinity;
    if (need.requiredMiB > forJobsMiB) return 0;
    const fitting = Math.max(1, Math.floor(forJobsMiB / need.expectedMiB));
    return fitting < workers ? fitting : Infinity;
  }

  /** Small items fit in what each worker is assumed to take. */
  #memoryOf({ id, manifest }: BudgetedJob): number {
    const bytes = Math.max(largeItemBytesOf(manifest.input), this.#measuredBytes.get(id) ?? 0);
    return bytes < segmentBytesMax ? 0 : bytes * itemCopies;
  }
}
