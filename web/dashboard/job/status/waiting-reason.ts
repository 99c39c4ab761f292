// Explains what an unfinished job is waiting for, and what its submitter can do about it. Pure.
import type { Job } from '../../../client/api/types.ts';
import type { Member } from '../../../kernel/protocol/contracts/membership.ts';
import type { ResourceState } from '../../../kernel/protocol/contracts/resources.ts';
import { isOverridableReason } from '../../../kernel/protocol/donors/idle-reasons.ts';
import { isWaitingFor } from '../../../kernel/lib/jobs/activity.ts';

/**
 * 'donate': this tab could compute. 'anyway': it could also compute while the machine is in use.
 */
export type WaitingRemedy = 'donate' | 'anyway' | null;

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
  /** Other members that donate; null until all have reported. */
  readonly donors: number | null;
  readonly hasOtherGroups: boolean;
  /** An earlier job of the same submitter is running. */
  readonly behind: boolean;
  /** Why the members are not working on the job, if none is. */
  readonly waitsFor: string;
}

/**
 * Counts donors other than this tab, which is listed first. null if there are none but some member
 * has not reported yet.
 */
export function donorsAmong(members: readonly Pick<Member, 'offer'>[] | undefined): number | null {
  if (members === undefined) return null;
  const others = members.slice(1);
  const donors = others.filter(({ offer }) => offer !== null && offer.state !== 'off').length;
  return donors === 0 && others.some(({ offer }) => offer === null) ? null : donors;
}

/** Whether yielding to the user is the only thing that keeps this machine from computing. */
export const canComputeAnyway = ({
  donating,
  reasons,
  limits,
}: Pick<ResourceState, 'donating' | 'reasons' | 'limits'>): boolean =>
  donating && limits.whenBusy === 'yield' && reasons.every(({ code }) => isOverridableReason(code));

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
  const own =
    job.reason === '' || (job.open && left === 0) ? null : { message: job.reason, remedy: null };
  const awaitsAudit = mine && isWaitingFor(job, 'audit');
  if (job.state === 'paused' || (left === 0 && !awaitsAudit) || resources === null) return own;
  const { donating, reason } = resources;
  const remedy: WaitingRemedy = donating
    ? mine && canComputeAnyway(resources)
      ? 'anyway'
      : null
    : reason.code === 'other-tab'
      ? null
      : 'donate';
  if (awaitsAudit)
    return {
      message: 'Before you get the results, this machine has to recompute a random sample of them.',
      remedy,
    };
  const { activity } = job;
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
      ? { message: job.reason, remedy: lacksDonor ? remedy : null }
      : { message: `${job.reason} ${waitsFor}`, remedy };
  if (donors === 0 && !donating)
    return {
      message:
        reason.code === 'other-tab'
          ? 'The job is waiting: this tab sees no donor in its group. Another tab of this browser can compute it: start donating there.'
          : 'The job is waiting: this tab sees no donor in its group.',
      remedy,
    };
  if (behind)
    return {
      message:
        'An earlier job of the same submitter runs first. This job starts as soon as there is spare capacity.',
      remedy: null,
    };
  if (donors === 0 && reason.code !== '')
    return { message: `Only this tab is available for the job. ${reason.sentence}`, remedy };
  // Shown in advance too, so that the layout does not shift whenever the machine is touched.
  if (donors === 0 && remedy === 'anyway')
    return {
      message: 'Only this tab is computing the job, and only while this machine is idle.',
      remedy,
    };
  if (waitsFor !== '') return { message: `No donor is working on the job. ${waitsFor}`, remedy };
  return own;
}
