// Enforces the limit on unfinished jobs, so that an excess job is refused before anything is
// stored. The limit on all jobs is left to the ledger, which can make room.
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { jobsInFlightPerIdentityMax } from '../../../protocol/limits.ts';
import { tooManyActiveJobsMessage } from '../../../protocol/jobs/quota-messages.ts';
import { LullError } from '../errors.ts';
import type { JobState } from '../../api/types.ts';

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
    const unfinished = this.own().filter((state) => !hasEnded({ state })).length;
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
