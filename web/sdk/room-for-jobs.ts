// Enforces the limits on jobs per identity, so that an excess job is refused before anything is stored.
import { hasEnded } from '../kernel/lib/job-ends.ts';
import { jobsInFlightPerIdentityMax, jobsPerIdentityMax } from '../kernel/limits.ts';
import { tooManyKept, tooManyUnderWay } from '../kernel/protocol/next-job.ts';
import { LullError } from './errors.ts';
import type { JobState } from './types.ts';

export class RoomForJobs {
  /** Submissions that the ledger does not list yet. */
  #coming = 0;

  /** `own` returns the states of this identity's known jobs. */
  constructor(private readonly own: () => readonly JobState[]) {}

  /** Runs a submission within the quota. @throws what `work` throws; LullError 'overloaded' if the quota is exhausted */
  async take<T>(work: () => Promise<T>): Promise<T> {
    const own = this.own();
    const underWay = own.filter((state) => !hasEnded({ state })).length;
    if (own.length + this.#coming >= jobsPerIdentityMax) throw new LullError('overloaded', tooManyKept);
    if (underWay + this.#coming >= jobsInFlightPerIdentityMax) throw new LullError('overloaded', tooManyUnderWay);
    this.#coming++;
    try {
      return await work();
    } finally {
      this.#coming--;
    }
  }
}
