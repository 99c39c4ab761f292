// Applies the donor's choice of which jobs to run. The donor's own jobs bypass the lists. Pure.
import type { IdentityId } from '../../lib/ids.ts';
import { itemCopies } from '../limits.ts';
import { largeItemBytesOf } from '../jobs/job-manifest.ts';
import { mathFingerprint } from '../verification/math-fingerprint.ts';
import type { JobSummary } from './ledger.ts';
import type { Limits } from './resources.ts';
import type { ExclusionCode } from '../donors/job-exclusions.ts';

export type JobFilter = Pick<Limits, 'jobs' | 'follow' | 'never' | 'memoryMiB'>;

/** The memory that a job is known to need before it has run. */
export function declaredMiBOf({ input, memoryMiB = 0 }: JobSummary['manifest']): number {
  return Math.max(memoryMiB, Math.floor(largeItemBytesOf(input) / 2 ** 20) * itemCopies);
}

/**
 * Why the job does not run here; '' if it may. The code does not reveal which list the job is on.
 */
export function filterReasonOf(
  { id, manifest, home }: Pick<JobSummary, 'id' | 'manifest' | 'home'>,
  filter: JobFilter | undefined,
  self: IdentityId,
): Extract<ExclusionCode, 'job-memory' | 'other-math' | 'not-chosen'> | '' {
  if (filter === undefined) return '';
  if (declaredMiBOf(manifest) > filter.memoryMiB) return 'job-memory';
  const { math } = manifest;
  if (math !== undefined && math !== mathFingerprint()) return 'other-math';
  if (manifest.submitter === self) return '';
  // Checks the job's present home and the group it was submitted in, because it may have moved
  // since.
  if ([id, manifest.submitter, home, manifest.home].some((each) => filter.never.includes(each)))
    return 'not-chosen';
  if (filter.jobs === 'followed' && !filter.follow.includes(manifest.submitter))
    return 'not-chosen';
  return '';
}
