// Postpones a job's expiry.
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { jobExpiry, overdueMsMax } from '../../../protocol/jobs/job-life.ts';
import type { Bus } from '../../../platform/service.ts';
import { LullError } from '../errors.ts';
import { renewHolds } from './file-holds.ts';
import { findObjectManifest, releaseJob, type RetentionChange } from './retention-records.ts';
import { codeType } from '../../../protocol/objects/object-manifest.ts';
import { jobExpiredReason } from '../../../protocol/objects/retention.ts';

/** @throws LullError 'refused' for a job from before format 11, whose objects do not name it */
export async function extendJob(
  bus: Bus,
  job: JobSummary,
  change: RetentionChange & { readonly extendedTo: number },
): Promise<void> {
  const code = await findObjectManifest(bus, job.manifest.code);
  if (code?.type === codeType && code.job === undefined && code.expires === job.manifest.expires)
    throw new LullError(
      'refused',
      'A job from before Lull 0.3 cannot be extended. Save its results before it expires.',
    );
  await releaseJob(bus, job, change);
  await renewHolds(bus, job, Math.max(change.extendedTo, jobExpiry(job)));
}

/** Extends a job unasked, unless its data is gone already. @throws LullError */
export async function renewJob(
  bus: Bus,
  job: JobSummary,
  extendedTo: number,
  wallMs: number,
): Promise<void> {
  const overdueMs = wallMs - jobExpiry(job);
  if (
    overdueMs > overdueMsMax ||
    (overdueMs > 0 && !(await findObjectManifest(bus, job.manifest.code)))
  )
    throw new LullError('not-found', jobExpiredReason);
  await extendJob(bus, job, { extendedTo });
}
