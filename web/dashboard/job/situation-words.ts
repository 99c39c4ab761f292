// What a job that is under way waits for, in a sentence, and what its person can do about it. Pure.
import { auditReason } from '../../kernel/lib/audit-reason.ts';
import type { Job } from '../../sdk/types.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import type { ResourceState } from '../../kernel/protocol/contracts/resources.ts';
import { noDonorReason, noDonorRunningReason, noIdleDonorReason } from '../../kernel/protocol/exclusions.ts';
import { sparesThePerson } from '../../kernel/protocol/reasons.ts';

/** donate: this tab could compute. anyway: it could while somebody uses the machine, too. */
export type WayOut = 'donate' | 'anyway' | null;

export interface Waiting {
  readonly words: string;
  readonly wayOut: WayOut;
}

export interface WaitingFacts {
  readonly job: Pick<Job, 'state' | 'reason' | 'open'>;
  readonly mine: boolean;
  /** Items without an outcome. */
  readonly left: number;
  /** null until the machine has been looked at. */
  readonly resources: Pick<ResourceState, 'donating' | 'reason' | 'reasons' | 'limits'> | null;
  /** Other members that donate; null while not all of them have said. */
  readonly donors: number | null;
  readonly hasOtherGroups: boolean;
  /** An earlier job of the same person is under way. */
  readonly behind: boolean;
  /** What keeps the members from it, where nobody works on it. */
  readonly waitsFor: string;
}

/** Of the group, without this tab, which comes first in it; null while somebody who could donate has not said. */
export function donorsAmong(members: readonly Pick<Member, 'offer'>[] | undefined): number | null {
  if (members === undefined) return null;
  const others = members.slice(1);
  const donors = others.filter(({ offer }) => offer !== null && offer.state !== 'off').length;
  return donors === 0 && others.some(({ offer }) => offer === null) ? null : donors;
}

/** Nothing holds this machine back but the wish to spare whoever uses it. */
export const mayInsist = ({ donating, reasons, limits }: Pick<ResourceState, 'donating' | 'reasons' | 'limits'>): boolean =>
  donating && limits.whenBusy === 'yield' && reasons.every(({ code }) => sparesThePerson(code));

/** null where there is nothing to say. */
export function waitingOf({ job, mine, left, resources, donors, hasOtherGroups, behind, waitsFor }: WaitingFacts): Waiting | null {
  const own = job.reason === '' || (job.open && left === 0) ? null : { words: job.reason, wayOut: null };
  const awaitsAudit = mine && job.reason === auditReason;
  if (job.state === 'paused' || (left === 0 && !awaitsAudit) || resources === null) return own;
  const { donating, reason } = resources;
  const wayOut: WayOut = donating ? (mine && mayInsist(resources) ? 'anyway' : null) : reason.code === 'other-tab' ? null : 'donate';
  if (awaitsAudit) return { words: 'Before you get the results, this machine has to recompute a random sample of them.', wayOut };
  const lacksDonor = job.reason === noIdleDonorReason || job.reason.startsWith(noDonorRunningReason);
  // Of its own group the page knows more than the job's reason says; of other groups it knows less.
  const isGeneral = ['', noDonorReason, noDonorRunningReason].includes(job.reason) || (lacksDonor && !hasOtherGroups);
  if (!isGeneral)
    return hasOtherGroups || waitsFor === ''
      ? { words: job.reason, wayOut: lacksDonor ? wayOut : null }
      : { words: `${job.reason} ${waitsFor}`, wayOut };
  if (donors === 0 && !donating)
    return {
      words:
        reason.code === 'other-tab'
          ? 'Nobody in the group is donating just now, so the job waits. Another tab of this browser can compute it: start donating there.'
          : 'Nobody in the group is donating just now, so the job waits.',
      wayOut,
    };
  if (behind)
    return {
      words: 'Jobs of one person go by their age, so an earlier one comes first. This one starts as soon as that leaves room.',
      wayOut: null,
    };
  if (donors === 0 && reason.code !== '') return { words: `Only this tab could work on it just now. ${reason.sentence}`, wayOut };
  // Said before it happens, too: so nothing on the page moves whenever somebody touches the machine.
  if (donors === 0 && wayOut === 'anyway') return { words: 'Only this tab works on it, and only while nobody uses this machine.', wayOut };
  if (waitsFor !== '') return { words: `Nobody works on it just now. ${waitsFor}`, wayOut };
  return own;
}
