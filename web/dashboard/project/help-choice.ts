// Translates a visitor's wish to help one job into the donor's limits. Lull follows people, not
// jobs, so helping a job means following its submitter. Pure.
import type { IdentityId } from '../../lib/ids.ts';
import { followMax, type Limits, type ResourceState } from '../../protocol/contracts/resources.ts';
import { filterReasonOf } from '../../protocol/contracts/job-filter.ts';

type Donor = Pick<ResourceState, 'donating' | 'consent' | 'limits'>;
type HelpedJob = Parameters<typeof filterReasonOf>[0];

export type HelpState =
  | { readonly kind: 'offered' | 'helping' }
  /** Following the submitter would not make the job run here. */
  | { readonly kind: 'barred'; readonly message: string };

const obstacles = {
  'not-chosen': 'You have blocked this job, its submitter or its group.',
  'job-memory': 'This job needs more memory than your limits allow.',
  'other-math': 'This job needs another version of Lull than this tab runs.',
} as const;

export function helpStateOf(
  job: HelpedJob,
  { donating, limits }: Donor,
  self: IdentityId,
): HelpState {
  const obstacle = filterReasonOf(job, { ...limits, jobs: 'all' }, self);
  if (obstacle !== '') return { kind: 'barred', message: obstacles[obstacle] };
  return { kind: donating && filterReasonOf(job, limits, self) === '' ? 'helping' : 'offered' };
}

/** A visitor who has never been asked starts with the narrower choice. Others keep their own. */
export const helpsOthersAtFirst = ({ donating, consent, limits }: Donor): boolean =>
  (donating || consent !== null) && limits.jobs === 'all';

/** Throws a message for the user, because dropping somebody else would lose one of their choices. */
export function limitsToHelp(
  submitter: IdentityId,
  { follow }: Pick<Limits, 'follow'>,
  helpsOthers: boolean,
): Pick<Limits, 'jobs' | 'follow'> {
  const followed = [...new Set([...follow, submitter])];
  if (followed.length > followMax)
    throw new Error(`You follow ${followMax} people already. Unfollow one on the Donate page.`);
  return { jobs: helpsOthers ? 'all' : 'followed', follow: followed };
}
