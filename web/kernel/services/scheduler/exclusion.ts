// Explains to a job's submitter why this tab runs none of it. Pure.
import type { IdentityId, JobId } from '../../lib/ids.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { ResourceState } from '../../protocol/contracts/resources.ts';
import type { ExclusionCode } from '../../protocol/exclusions.ts';
import type { ReasonCode } from '../../protocol/reasons.ts';
import { excluded, sameChoice } from './choice.ts';

/** Why this tab is backing off from a job. */
export type LeftAlone = Extract<ExclusionCode, 'unloadable' | 'no-engine' | 'no-data' | 'no-storage' | 'broken'>;

/** The donor is using the machine, and only their forced job runs. */
export const givesWay = (job: JobId, resources: Pick<ResourceState, 'anyway'> | undefined): boolean =>
  resources?.anyway?.alone === true && resources.anyway.job !== job;

/** Why the job is excluded by its ledger, or by the donor's settings or activity; '' if it may run. */
export const shutOut = (
  job: Pick<JobSummary, 'id' | 'manifest' | 'home' | 'unwritable'>,
  resources: ResourceState | undefined,
  self: IdentityId,
) => (job.unwritable ? 'ledger-full' : givesWay(job.id, resources) ? 'not-chosen' : excluded(job, resources?.limits, self));

export const sameWishes = (a: ResourceState | undefined, b: ResourceState): boolean =>
  sameChoice(a?.limits, b.limits) && aloneIn(a) === aloneIn(b);
const aloneIn = (resources: ResourceState | undefined) => (resources?.anyway?.alone === true ? resources.anyway.job : null);

export interface ExclusionFacts {
  readonly self: IdentityId;
  /** Undefined if it is not known here. */
  readonly job: Pick<JobSummary, 'id' | 'manifest' | 'home' | 'unwritable'> | undefined;
  readonly hasWork: boolean;
  /** Undefined until the first resource state is published. */
  readonly resources: Pick<ResourceState, 'state' | 'reason' | 'workersAllowed' | 'finishing' | 'limits' | 'anyway'> | undefined;
  readonly backoff: LeftAlone | undefined;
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
  const choice = excluded(job, resources.limits, self);
  if (choice !== '') return choice;
  if (resources.workersAllowed === 0 || resources.finishing || givesWay(job.id, resources)) return code === '' ? 'starting' : code;
  if (!hasWork) return 'nothing-wanted';
  return backoff ?? (others > 0 ? 'other-jobs' : claimable > 0 ? 'about-to' : 'none-free');
}
