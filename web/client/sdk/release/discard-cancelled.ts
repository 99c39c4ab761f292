// Frees the data of cancelled jobs.
import type { JobId } from '../../../kernel/lib/ids.ts';
import { ledgerContract, type JobSummary } from '../../../kernel/protocol/contracts/ledger.ts';
import { isReleased } from '../../../kernel/protocol/objects/release.ts';
import type { Bus } from '../../../kernel/service.ts';
import { callSemaphore } from '../lib/call-semaphore.ts';
import { settleUsage } from '../status/usage.ts';
import { findRelease, releaseJob } from './releases.ts';

/** The final statement comes first, because it is made from the job's data. @throws LullError */
export async function dropJob(
  bus: Bus,
  job: JobSummary,
  state: 'discarded' | 'deleted',
): Promise<void> {
  await settleUsage(bus, job.id);
  await releaseJob(bus, job, { state });
}

/** For own jobs that were cancelled by an earlier version, or by a tab that closed too soon. */
export function discardCancelledJobs(bus: Bus): void {
  const seen = new Set<JobId>();
  const oneAtATime = callSemaphore(1);
  const discard = async (job: JobSummary) => {
    if (!isReleased(await findRelease(bus, job))) await dropJob(bus, job, 'discarded');
  };
  bus.watch(ledgerContract, 'jobs', ({ jobs }) => {
    for (const job of jobs) {
      if (job.state !== 'cancelled' || job.manifest.submitter !== bus.self.identity) continue;
      if (isReleased(job.release) || seen.has(job.id)) continue;
      seen.add(job.id);
      // After a failure, the next kernel tries again.
      oneAtATime.run(() => discard(job)).catch(() => undefined);
    }
  });
}
