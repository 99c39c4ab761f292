// What this tab has learnt about the memory that one worker of each job takes.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import { memoryNeedsMax, type MemoryNeed } from '../../../protocol/contracts/executor.ts';
import { workerMiB } from '../../../protocol/contracts/resources.ts';

/** Expectations fade, so that one large item does not hold back its job for good. */
export const runsPerHalving = 32;

interface Need {
  expectedMiB: number;
  requiredMiB: number;
  hasTemporaries: boolean;
  /** How many runs have finished since `expectedMiB` was last reached. */
  runs: number;
}

export class MemoryNeeds {
  readonly #needs = new Map<JobId, Need>();

  of(job: JobId): Readonly<Need> {
    return (
      this.#needs.get(job) ?? {
        expectedMiB: workerMiB,
        requiredMiB: 0,
        hasTemporaries: false,
        runs: 0,
      }
    );
  }

  list(): MemoryNeed[] {
    return [...this.#needs].map(([job, { expectedMiB, requiredMiB }]) => ({
      job,
      expectedMiB,
      requiredMiB,
    }));
  }

  expect(job: JobId, expectedMiB: number): void {
    if (expectedMiB > workerMiB && expectedMiB >= this.of(job).expectedMiB)
      this.#update(job, { expectedMiB, runs: 0 });
  }

  require(job: JobId, requiredMiB: number): void {
    if (requiredMiB > this.of(job).requiredMiB) this.#update(job, { requiredMiB });
  }

  /** Forgets the expectation, which has counted garbage. */
  onTemporaries(job: JobId): void {
    if (!this.of(job).hasTemporaries)
      this.#update(job, { hasTemporaries: true, expectedMiB: workerMiB });
  }

  onRunFinished(job: JobId): void {
    const need = this.#needs.get(job);
    if (need === undefined) return;
    if (++need.runs >= runsPerHalving)
      this.#update(job, {
        expectedMiB: Math.max(workerMiB, Math.ceil(need.expectedMiB / 2)),
        runs: 0,
      });
  }

  #update(job: JobId, change: Partial<Need>): void {
    const need = { ...this.of(job), ...change };
    this.#needs.delete(job);
    evictOldest(this.#needs.set(job, need), memoryNeedsMax);
  }
}
