// The one model of the group's load, from which both planners decide: its workers, their speeds,
// and each job's parts with their ages. Every member has its own, which lags by a second or so.
import type { IdentityId, JobId, PeerId } from '../../../../lib/ids.ts';
import type { RecordView } from '../../../../protocol/contracts/queue.ts';
import type { UndecidedRange } from '../spans.ts';
import type { ItemTimes } from './item-times.ts';

export interface MemberLoad {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  /** How many workers it may run now, and how many of them have no part of any job. */
  readonly workers: number;
  readonly idle: number;
  /** Its parts of all jobs, other than paused ones. */
  readonly claimed: number;
  readonly memoryMiB: number;
  /** It has only just appeared, and knows no records yet. */
  readonly isNew: boolean;
}

export interface PartLoad extends RecordView {
  /** Counts from the announcement of its run, if it has one. */
  readonly ageMs: number;
  /** How long its owner has had it, and has delivered nothing of the job at the usual speed. */
  readonly stalledMs: number;
  /** How many other parts with its first undecided item have been queued since its owner took it. */
  readonly copies: number;
  /** A late part still counts as queued. An overdue or a lost one does not (rule 7). */
  readonly status: 'on-time' | 'late' | 'overdue' | 'lost';
}

export interface JobLoad {
  /** The items that this group has to compute. */
  readonly undecided: readonly UndecidedRange[];
  readonly parts: readonly PartLoad[];
  /** Smaller parts would fill the ledger before the job ends. */
  readonly partItemsMin: number;
  /** How long some part has been waiting for a claim. */
  readonly waitingMs: number;
  readonly times: Readonly<Omit<ItemTimes, 'onResult' | 'onLate'>>;
}

export interface GroupLoad {
  readonly self: PeerId;
  /** The live members, including this tab. */
  readonly members: readonly MemberLoad[];
  readonly workers: number;
  /** The median round trip to them. */
  readonly rttMs: number;
  /** How many parts of all jobs this tab could claim. */
  readonly waiting: number;
  job(id: JobId): JobLoad;
}

export const otherMembers = ({ self, members }: GroupLoad): MemberLoad[] =>
  members.filter(({ peer }) => peer !== self);

/** The parts that a steward still waits for. */
export const liveParts = ({ parts }: JobLoad): PartLoad[] =>
  parts.filter(({ status }) => status === 'on-time' || status === 'late');
