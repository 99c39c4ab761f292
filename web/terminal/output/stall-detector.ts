// Detects that a job makes no progress, and reports why. There is no progress bar to show that when
// standard error is a file.
import type { JobStatusReport } from './job-status.ts';
import { withOptOutFlag } from '../../data/text/opt-out.ts';
import { isTransferring, isWaitingFor } from '../../protocol/jobs/activity.ts';

const stallMs = 10_000;
const transferEveryMs = 15_000;

export class StallDetector {
  #decided = -1;
  #since = 0;
  #reported = '';

  constructor(private readonly hasBar = false) {}

  /**
   * The job's reason, if the stall has lasted long enough and the reason differs from the last one
   * reported.
   */
  check(
    job: Pick<JobStatusReport, 'state' | 'activity' | 'reason' | 'progress'>,
    nowMs: number,
  ): string | undefined {
    const { state, reason, progress } = job;
    const decided = progress.committed + progress.failed;
    // A transfer's reason changes all the time, so it is reported at intervals.
    if ((state === 'uploading' || isTransferring(job)) && this.#decided >= 0) {
      if (nowMs - this.#since < transferEveryMs || reason === '' || this.hasBar) return undefined;
      this.#since = nowMs;
      return reason;
    }
    // A finished job has a reason while its results cannot be fetched.
    const isWaiting =
      state === 'done' ||
      isWaitingFor(job, 'evictable-results') ||
      ((state === 'queued' || state === 'running') && decided < progress.items);
    if (!isWaiting || decided !== this.#decided) [this.#decided, this.#since] = [decided, nowMs];
    const isDue = nowMs - this.#since >= stallMs || isWaitingFor(job, 'too-few-donors');
    if (!isDue || reason === '' || reason === this.#reported) return undefined;
    this.#reported = reason;
    return withOptOutFlag(reason);
  }
}
