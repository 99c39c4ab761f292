// Tells all stores that a job was cancelled or deleted.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import { jobsPerIdentityMax } from '../../../protocol/limits.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { RetentionRecord } from '../../../protocol/objects/retention-record.ts';
import type { Bus } from '../../../platform/service.ts';
import { callSemaphore } from '../lib/call-semaphore.ts';
import { settleUsage } from '../status/usage.ts';
import { findRetentionRecord, releaseJob } from './retention-records.ts';

/** What has not been read before a deletion is missing from the statement for good. */
const lastStatementMsMax = 300_000;

const isStopped = (release: RetentionRecord | undefined): boolean =>
  (release?.state ?? 'kept') !== 'kept';

/** The final statement comes first, because it is made from the job's data. @throws LullError */
export async function stopJob(
  bus: Bus,
  job: JobSummary,
  state: 'cancelled' | 'deleted',
): Promise<void> {
  await settleUsage(bus, job.id, state === 'deleted' ? lastStatementMsMax : undefined);
  await releaseJob(bus, job, { state });
}

/** For own jobs that were cancelled by an earlier version, or by a tab that closed too soon. */
export function releaseCancelledJobs(bus: Bus): void {
  const seen = new Set<JobId>();
  const oneAtATime = callSemaphore(1);
  const release = async (job: JobSummary) => {
    if (!isStopped(await findRetentionRecord(bus, job))) await stopJob(bus, job, 'cancelled');
  };
  bus.watch(ledgerContract, 'jobs', ({ jobs }) => {
    for (const job of jobs) {
      if (job.state !== 'cancelled' || job.manifest.submitter !== bus.self.identity) continue;
      if (isStopped(job.release) || seen.has(job.id)) continue;
      evictOldest(seen.add(job.id), jobsPerIdentityMax);
      // After a failure, the next kernel tries again.
      oneAtATime.run(() => release(job)).catch(() => undefined);
    }
  });
}
