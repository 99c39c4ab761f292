// Ends a job whose attached client is gone, so that donors do not compute for a killed program. A
// broken connection looks the same, so the client has a grace period in which to attach again.
// If the gateway dies too, its heartbeats stop, and donors pause the job.
import { RangeSet } from '../../lib/collections/range-map.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import { LullError } from '../../client/sdk/errors.ts';
import type { Job } from '../../client/api/types.ts';
import { undecidedCount } from '../../protocol/jobs/item-counts.ts';

/** lull.py makes its last attempt after 16 s, or later on a busy machine. */
export const gracePeriodMs = 30_000;
/** Longer, because a script that is busy in compiled code holds up the thread that would attach. */
export const firstGracePeriodMs = 60_000;

const cancelledMessage = 'The job was cancelled because its client was disconnected for too long.';

interface Attachment {
  /** Open streams, and broken ones in their grace period. */
  streams: number;
  /** Not `progress.committed`, which may lag behind the results. */
  readonly sent: RangeSet;
}

/** It fails for another identity's job. The results still arrive. */
const startHeartbeats = (job: Job): void => void job.attach().catch(() => undefined);

export class AttachedJobs {
  readonly #byJob = new Map<string, Attachment>();
  readonly #cancelled = new WeakSet<Job>();
  readonly #transient = new WeakSet<Job>();

  constructor(private readonly gracePeriod: (ms: number) => Promise<unknown>) {}

  /** Ends a job that has just been submitted, unless its first stream attaches in time. */
  async expectStream(job: Job, isTransient: boolean): Promise<void> {
    if (isTransient) this.#transient.add(job);
    startHeartbeats(job);
    const attachment = { streams: 0, sent: new RangeSet() };
    this.#byJob.set(job.id, attachment);
    await this.gracePeriod(firstGracePeriodMs);
    if (attachment.streams > 0 || this.#byJob.get(job.id) !== attachment) return;
    this.#byJob.delete(job.id);
    await this.#end(job, attachment.sent);
  }

  /** Keeps the job attached while `stream` runs, which records the items that it has sent. */
  async attach(
    job: Job,
    disconnected: AbortSignal,
    stream: (sent: RangeSet) => Promise<void>,
  ): Promise<void> {
    const attachment = this.#byJob.get(job.id) ?? { streams: 0, sent: new RangeSet() };
    this.#byJob.set(job.id, attachment);
    attachment.streams++;
    startHeartbeats(job);
    try {
      if (!disconnected.aborted) await stream(attachment.sent);
    } catch (error) {
      // The client's calls fail with this error, so nobody would read their results.
      if (error instanceof LullError && error.code === 'storage') await job.cancel();
      throw this.#cancelled.has(job) ? new LullError('job-ended', cancelledMessage) : error;
    } finally {
      // A job that finishes during the grace period is abandoned all the same.
      const isAbandoned = disconnected.aborted && !hasEnded(job);
      if (isAbandoned) await this.gracePeriod(gracePeriodMs);
      if (--attachment.streams === 0) {
        this.#byJob.delete(job.id);
        if (isAbandoned) await this.#end(job, attachment.sent);
      }
    }
  }

  async #end(job: Job, sent: RangeSet): Promise<void> {
    const { items, withdrawn = 0 } = job.progress;
    // An item may have been both sent and withdrawn, so the sum alone can hide unfinished ones.
    if (sent.size + withdrawn < items || (withdrawn > 0 && undecidedCount(job.progress) > 0)) {
      if (!hasEnded(job)) this.#cancelled.add(job);
      await job.cancel();
    } else if (job.open) {
      // A pool holds back the items whose data later calls might have shared.
      if (this.#transient.has(job)) await job.release([[0, items]]);
      await job.close();
    }
  }
}
