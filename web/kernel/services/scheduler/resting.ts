// Tracks the jobs that this tab skips for a while, because something went wrong with them here.
import { backOffMs } from '../../lib/back-off.ts';
import type { JobId } from '../../lib/ids.ts';
import type { Clock } from '../../platform.ts';
import type { LeftAlone } from './exclusion.ts';

interface Rest {
  readonly until: number;
  /** The number of consecutive failures. */
  readonly times: number;
  readonly code: LeftAlone;
  /** A message for the donor. */
  readonly why: string;
}

export class Resting {
  readonly #rests = new Map<JobId, Rest>();

  constructor(private readonly clock: Clock) {}

  /** The delay grows with each consecutive failure. */
  leave(job: JobId, code: LeftAlone, why: string): void {
    const times = (this.#rests.get(job)?.times ?? 0) + 1;
    this.leaveFor(job, backOffMs(times, 1_000, 30_000), times, code, why);
  }

  leaveFor(job: JobId, ms: number, times: number, code: LeftAlone, why: string): void {
    this.#rests.set(job, { until: this.clock.now() + ms, times, code, why: why.slice(0, 200) });
  }

  /** Called when a part of the job has succeeded. */
  end(job: JobId): void {
    this.#rests.delete(job);
  }

  forgetAllBut(known: { has(job: JobId): boolean }): void {
    for (const job of this.#rests.keys()) if (!known.has(job)) this.#rests.delete(job);
  }

  /** Undefined unless the job is in backoff now. */
  of(job: JobId): Rest | undefined {
    const rest = this.#rests.get(job);
    return rest === undefined || this.clock.now() >= rest.until ? undefined : rest;
  }
}
