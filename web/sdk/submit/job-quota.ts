// Enforces the limits on jobs per identity, so that an excess job is refused before anything is
// stored.
import { hasEnded } from '../../kernel/lib/jobs/terminal-states.ts';
import { jobsInFlightPerIdentityMax, jobsPerIdentityMax } from '../../kernel/limits.ts';
import {
  tooManyJobsMessage,
  tooManyActiveJobsMessage,
} from '../../kernel/protocol/jobs/quota-messages.ts';
import { LullError } from '../errors.ts';
import type { JobState } from '../types.ts';

export class JobQuota {
  /** Submissions that the ledger does not list yet. */
  #submitting = 0;

  /** `own` returns the states of this identity's known jobs. */
  constructor(private readonly own: () => readonly JobState[]) {}

  /**
   * Runs a submission within the quota.
   * @throws what `work` throws; LullError 'overloaded' if the quota is exhausted
   */
  async take<T>(work: () => Promise<T>): Promise<T> {
    const own = this.own();
    const unfinished = own.filter((state) => !hasEnded({ state })).length;
    if (own.length + this.#submitting >= jobsPerIdentityMax)
      throw new LullError('overloaded', tooManyJobsMessage);
    if (unfinished + this.#submitting >= jobsInFlightPerIdentityMax)
      throw new LullError('overloaded', tooManyActiveJobsMessage);
    this.#submitting++;
    try {
      return await work();
    } finally {
      this.#submitting--;
    }
  }
}
