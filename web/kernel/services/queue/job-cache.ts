// Caches the ledger's job summaries for the queue, and waits for input that the ledger has not
// published yet.
import type { JobId } from '../../../lib/ids.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { queueContract } from '../../../protocol/contracts/queue.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { ServiceContext } from '../../../platform/service.ts';

/** A part may arrive before the append that brings its input, and waits this long for it. */
const appendWaitMs = 1_000;

export class JobSummaryCache {
  readonly #jobs = new Map<JobId, JobSummary>();
  #isLoaded = false;

  constructor(private readonly context: ServiceContext<typeof queueContract>) {}

  /** Whether the ledger has published its jobs yet. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  get(job: JobId): JobSummary | undefined {
    return this.#jobs.get(job);
  }

  values(): Iterable<JobSummary> {
    return this.#jobs.values();
  }

  /** Applies a publication of the ledger, and calls `onEnded` for each job that has just ended. */
  replace(jobs: readonly JobSummary[], onEnded: (job: JobId) => void): void {
    this.#isLoaded = true;
    const current = new Set(jobs.map(({ id }) => id));
    for (const id of this.#jobs.keys()) if (!current.has(id)) this.#jobs.delete(id);
    for (const job of jobs) {
      const before = this.#jobs.get(job.id);
      this.#jobs.set(job.id, job);
      if (hasEnded(job) && before !== undefined && !hasEnded(before)) onEnded(job.id);
    }
  }

  /**
   * Waits briefly until an open job has `end` items. The ledger may have them before it publishes
   * them, or receive them in a moment.
   */
  async awaitInput(job: JobId, end: number): Promise<void> {
    const known = this.#jobs.get(job);
    if (known === undefined || !known.open || end <= known.items) return;
    const request = { job, from: end - 1, end, waitMs: appendWaitMs };
    const reply = await this.context.ask(ledgerContract.listBatches, request);
    const summary = this.#jobs.get(job);
    if (reply.ok && summary !== undefined && reply.value.body.items > summary.items)
      this.#jobs.set(job, { ...summary, items: reply.value.body.items });
  }
}
