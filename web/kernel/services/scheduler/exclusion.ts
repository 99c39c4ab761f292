// Why this tab runs nothing of a job, for whoever is waiting for it. Pure.
import type { IdentityId, JobId } from '../../lib/ids.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { ResourceState } from '../../protocol/contracts/resources.ts';
import type { ExclusionCode } from '../../protocol/exclusions.ts';
import type { ReasonCode } from '../../protocol/reasons.ts';
import { excluded, sameChoice } from './choice.ts';

/** Why a job is left alone for a while. */
export type LeftAlone = Extract<ExclusionCode, 'unloadable' | 'no-engine' | 'no-data' | 'no-storage' | 'broken'>;

/** The person uses the machine, and only one job of their own goes on. */
export const givesWay = (job: JobId, resources: Pick<ResourceState, 'anyway'> | undefined): boolean =>
  resources?.anyway?.alone === true && resources.anyway.job !== job;

/** Because of the person's choice, or of what they are doing now; '' if it may run. */
export const shutOut = (
  job: Pick<JobSummary, 'id' | 'manifest' | 'home' | 'unwritable'>,
  resources: ResourceState | undefined,
  self: IdentityId,
) => (job.unwritable ? 'ledger-full' : givesWay(job.id, resources) ? 'not-chosen' : excluded(job, resources?.limits, self));

/** Whether the same jobs are shut out. */
export const sameWishes = (a: ResourceState | undefined, b: ResourceState): boolean =>
  sameChoice(a?.limits, b.limits) && aloneIn(a) === aloneIn(b);
const aloneIn = (resources: ResourceState | undefined) => (resources?.anyway?.alone === true ? resources.anyway.job : null);

export interface ExclusionFacts {
  readonly self: IdentityId;
  /** Undefined if it is not known here. */
  readonly job: Pick<JobSummary, 'id' | 'manifest' | 'home' | 'unwritable'> | undefined;
  /** Whether the job has something to run. */
  readonly wanted: boolean;
  /** Undefined until the machine has been looked at. */
  readonly resources: Pick<ResourceState, 'state' | 'reason' | 'workersAllowed' | 'finishing' | 'limits' | 'anyway'> | undefined;
  readonly leftAlone: LeftAlone | undefined;
  /** How many parts of other jobs are in hand. */
  readonly others: number;
  /** How many parts could be claimed when the queue was last asked. */
  readonly claimable: number;
}

/** Reasons that would still hold tomorrow come before those that may be over in a moment. */
export function exclusionOf(facts: ExclusionFacts): ExclusionCode | ReasonCode {
  const { self, job, wanted, resources, leftAlone, others, claimable } = facts;
  if (job === undefined) return 'not-known';
  if (resources === undefined) return 'starting';
  const { code } = resources.reason;
  if (resources.state === 'off' && code !== '') return code;
  if (job.unwritable) return 'ledger-full';
  const choice = excluded(job, resources.limits, self);
  if (choice !== '') return choice;
  if (resources.workersAllowed === 0 || resources.finishing || givesWay(job.id, resources)) return code === '' ? 'starting' : code;
  if (!wanted) return 'nothing-wanted';
  return leftAlone ?? (others > 0 ? 'other-jobs' : claimable > 0 ? 'about-to' : 'none-free');
}
