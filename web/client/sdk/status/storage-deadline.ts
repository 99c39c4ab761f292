// Ends a reader's wait for a job that cannot store its results.
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { LullError } from '../errors.ts';
import { isWaitingFor } from '../../../protocol/jobs/activity.ts';
import { describeActivity } from '../../../data/text/describe-activity.ts';

/** A job has stalled for ten seconds before the cause is known. */
const waitMsMax = 50_000;

export class StorageDeadline {
  #stall: { readonly decided: number; readonly since: number } | undefined;

  /** Call whenever a reader has to wait. @throws LullError 'storage' */
  check(job: JobSummary, nowMs: number): void {
    if (!isWaitingFor(job, 'no-storage')) return;
    const decided = job.committed + job.failed;
    if (this.#stall?.decided !== decided) this.#stall = { decided, since: nowMs };
    if (nowMs - this.#stall.since < waitMsMax) return;
    // The next reader may have made room, which donors take a while to notice.
    this.#stall = undefined;
    throw new LullError('storage', describeActivity(job.activity));
  }
}
