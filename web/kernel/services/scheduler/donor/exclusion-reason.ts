// Explains to a job's submitter why this tab runs none of it. Pure.
import type { IdentityId, JobId } from '../../../lib/ids.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { ResourceState } from '../../../protocol/contracts/resources.ts';
import type { ExclusionCode } from '../../../protocol/donors/job-exclusions.ts';
import type { ReasonCode } from '../../../protocol/donors/idle-reasons.ts';
import { isVoted } from '../../../protocol/jobs/job-manifest.ts';
import { filterReasonOf, isSameFilter } from './job-filter.ts';

/** Why this tab is backing off from a job. */
export type JobBackoffCode = Extract<
  ExclusionCode,
  'unloadable' | 'no-engine' | 'no-data' | 'no-storage' | 'broken'
>;

/** The donor is using the machine, and only their forced job runs. */
const yieldsToForcedJob = (
  job: JobId,
  resources: Pick<ResourceState, 'anyway'> | undefined,
): boolean => resources?.anyway?.alone === true && resources.anyway.job !== job;

/** The submitter of an unchecked job has rejected this donor's results. */
const isVoided = (
  { manifest, caught }: Pick<JobSummary, 'manifest' | 'caught'>,
  self: IdentityId,
) => caught?.includes(self) === true && !isVoted(manifest);

/**
 * Why the job is excluded by its ledger, or by the donor's settings or activity; '' if it may run.
 */
export const exclusionCodeOf = (
  job: Pick<JobSummary, 'id' | 'manifest' | 'home' | 'unwritable' | 'caught'>,
  resources: ResourceState | undefined,
  self: IdentityId,
) =>
  job.unwritable
    ? 'ledger-full'
    : isVoided(job, self)
      ? 'voided'
      : yieldsToForcedJob(job.id, resources)
        ? 'not-chosen'
        : filterReasonOf(job, resources?.limits, self);

export const excludesSameJobs = (a: ResourceState | undefined, b: ResourceState): boolean =>
  isSameFilter(a?.limits, b.limits) && exclusiveJobOf(a) === exclusiveJobOf(b);
const exclusiveJobOf = (resources: ResourceState | undefined) =>
  resources?.anyway?.alone === true ? resources.anyway.job : null;

export interface ExclusionFacts {
  readonly self: IdentityId;
  /** Undefined if it is not known here. */
  readonly job: Pick<JobSummary, 'id' | 'manifest' | 'home' | 'unwritable' | 'caught'> | undefined;
  readonly hasWork: boolean;
  /** Undefined until the first resource state is published. */
  readonly resources:
    | Pick<ResourceState, 'state' | 'reason' | 'workersAllowed' | 'finishing' | 'limits' | 'anyway'>
    | undefined;
  readonly backoff: JobBackoffCode | undefined;
  /** How many parts of other jobs are claimed. */
  readonly others: number;
  /** How many parts were claimable at the last claim attempt. */
  readonly claimable: number;
}

/** Lasting reasons take precedence over transient ones. */
export function exclusionOf(facts: ExclusionFacts): ExclusionCode | ReasonCode {
  const { self, job, hasWork, resources, backoff, others, claimable } = facts;
  if (job === undefined) return 'not-known';
  if (resources === undefined) return 'starting';
  const { code } = resources.reason;
  if (resources.state === 'off' && code !== '') return code;
  if (job.unwritable) return 'ledger-full';
  if (isVoided(job, self)) return 'voided';
  const choice = filterReasonOf(job, resources.limits, self);
  if (choice !== '') return choice;
  if (resources.workersAllowed === 0 || resources.finishing || yieldsToForcedJob(job.id, resources))
    return code === '' ? 'starting' : code;
  if (!hasWork) return 'nothing-wanted';
  return backoff ?? (others > 0 ? 'other-jobs' : claimable > 0 ? 'about-to' : 'none-free');
}
