// Explains what an unfinished job is waiting for, and what its submitter can do about it. Pure.
import type { Job, JobStatus } from '../../../client/api/types.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { ResourceState } from '../../../protocol/contracts/resources.ts';
import { isOverridableReason, reasonLabel } from '../../../protocol/donors/idle-reasons.ts';
import { isWaitingFor } from '../../../protocol/jobs/activity.ts';
import { plural } from '../../../data/text/format.ts';
import { inPageTerms } from '../../formatting/page-terms.ts';

/** 'anyway': this machine could compute its user's job at once. */
export type WaitingRemedy = 'anyway' | null;

export interface WaitingReason {
  readonly message: string;
  readonly remedy: WaitingRemedy;
}

export interface WaitingFacts {
  readonly job: Pick<Job, 'state' | 'activity' | 'reason' | 'open'>;
  readonly mine: boolean;
  /** Items without an outcome. */
  readonly left: number;
  /** null until the machine's state has been measured. */
  readonly resources: Pick<ResourceState, 'donating' | 'reason' | 'reasons' | 'limits'> | null;
  /** Other machines that donate; null until all have reported. */
  readonly donors: number | null;
  readonly hasOtherGroups: boolean;
  /** An earlier job of the same submitter is running. */
  readonly behind: boolean;
  /** Why the members are not working on the job, if none is. */
  readonly waitsFor: string;
}

/**
 * Counts donors on other machines than that of this tab, which is listed first. null if there are
 * none but some member has not reported yet.
 */
export function donorsAmong(
  members: readonly Pick<Member, 'identity' | 'store' | 'offer'>[] | undefined,
): number | null {
  if (members === undefined) return null;
  const [self, ...rest] = members;
  const others = rest.filter(({ identity }) => self?.store !== null || identity !== self.identity);
  const donors = others.filter(({ offer }) => offer !== null && offer.state !== 'off').length;
  return donors === 0 && others.some(({ offer }) => offer === null) ? null : donors;
}

/** '3 machines: in use by their owner. 1 machine: on battery.' A second tab is no further machine. */
export const formatWaitingMachines = ({ constraints }: Pick<JobStatus, 'constraints'>): string =>
  constraints
    .filter(({ words }) => words !== reasonLabel('other-tab'))
    .map(({ members, words }) => `${plural(members, 'machine')}: ${words}.`)
    .join(' ');

/** Whether only a lack of consent, or yielding to the user, keeps this machine from computing. */
export const canComputeAnyway = ({
  donating,
  reasons,
  limits,
}: Pick<ResourceState, 'donating' | 'reasons' | 'limits'>): boolean =>
  donating
    ? limits.whenBusy === 'yield' && reasons.every(({ code }) => isOverridableReason(code))
    : reasons.every(({ code }) => code !== 'other-tab');

/** null if there is nothing to report. */
export function waitingReasonOf({
  job,
  mine,
  left,
  resources,
  donors,
  hasOtherGroups,
  behind,
  waitsFor,
}: WaitingFacts): WaitingReason | null {
  const message = inPageTerms(job.reason);
  const own = message === '' || (job.open && left === 0) ? null : { message, remedy: null };
  const awaitsAudit = mine && isWaitingFor(job, 'audit');
  const lacksVoter = isWaitingFor(job, 'too-few-donors');
  if (job.state === 'paused' || (left === 0 && !awaitsAudit && !lacksVoter) || resources === null)
    return own;
  const { donating, reason } = resources;
  const remedy: WaitingRemedy = mine && canComputeAnyway(resources) ? 'anyway' : null;
  if (awaitsAudit)
    return {
      message: 'Before you get the results, this machine has to recompute a random sample of them.',
      remedy,
    };
  const { activity } = job;
  // A visitor cannot change the checks, but can bring another donor.
  if (lacksVoter && !mine && 'quorum' in activity)
    return {
      message: `Waiting for more donors: ${activity.quorum} in one group must agree on each result. You can send this job’s link to a friend.`,
      remedy,
    };
  if (lacksVoter) return { message, remedy };
  const lacksDonor = isWaitingFor(job, 'no-idle-donor', 'no-server', 'unclaimed');
  // The page knows more about its own group than the job's reason does, but less about other
  // groups.
  const isGeneral =
    activity.kind === 'running' ||
    isWaitingFor(job, 'no-donor') ||
    ('constraints' in activity && activity.constraints.length === 0) ||
    (lacksDonor && !hasOtherGroups && !('memory' in activity));
  if (!isGeneral)
    return hasOtherGroups || waitsFor === ''
      ? { message, remedy: lacksDonor ? remedy : null }
      : { message: `${message} ${waitsFor}`, remedy };
  if (donors === 0 && !donating) return { message: 'The job is waiting for a donor.', remedy };
  if (behind)
    return {
      message:
        'An earlier job of the same submitter runs first. This job starts as soon as there is spare capacity.',
      remedy: null,
    };
  if (donors === 0 && reason.code !== '')
    return { message: `Only your machine is available for the job. ${reason.sentence}`, remedy };
  // Shown in advance too, so that the layout does not shift whenever the machine is touched.
  if (donors === 0 && remedy === 'anyway')
    return {
      message: 'Only your machine is computing the job, and only while it is idle.',
      remedy,
    };
  if (waitsFor !== '') return { message: `No donor is working on the job. ${waitsFor}`, remedy };
  return own;
}
