// Tracks the jobs that this tab skips for a while, because something went wrong with them here.
import { backoffMs } from '../../../../lib/async/backoff.ts';
import type { JobId } from '../../../../lib/ids.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { JobBackoffCode } from './eligibility.ts';

interface BackoffEntry {
  readonly until: number;
  /** The number of consecutive failures. */
  readonly times: number;
  readonly code: JobBackoffCode;
  /** A message for the donor. */
  readonly reason: string;
}

export class JobBackoff {
  readonly #entries = new Map<JobId, BackoffEntry>();

  constructor(private readonly clock: Clock) {}

  /** The delay grows with each consecutive failure, from `firstMs` to `msMax`. */
  backOff(job: JobId, code: JobBackoffCode, reason: string, firstMs = 1_000, msMax = 30_000): void {
    const times = (this.#entries.get(job)?.times ?? 0) + 1;
    this.backOffFor(job, backoffMs(times, firstMs, msMax), times, code, reason);
  }

  backOffFor(job: JobId, ms: number, times: number, code: JobBackoffCode, reason: string): void {
    this.#entries.set(job, {
      until: this.clock.now() + ms,
      times,
      code,
      reason: reason.slice(0, 200),
    });
  }

  /** Called when a part of the job has succeeded. */
  reset(job: JobId): void {
    this.#entries.delete(job);
  }

  retainOnly(jobs: { has(job: JobId): boolean }): void {
    for (const job of this.#entries.keys()) if (!jobs.has(job)) this.#entries.delete(job);
  }

  /** Undefined unless the job is in backoff now. */
  get(job: JobId): BackoffEntry | undefined {
    const entry = this.#entries.get(job);
    return entry === undefined || this.clock.now() >= entry.until ? undefined : entry;
  }
}
