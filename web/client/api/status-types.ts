// The result of `job.status()`.
import type { IdentityId, PeerId } from '../../lib/ids.ts';

/** What one member of the group is doing for a job. */
export interface MemberStatus {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly name: string;
  readonly self: boolean;
  /** False if the member did not respond in time. Nothing else is then known about it. */
  readonly answered: boolean;
  /**
   * Whether the job's steward has allocated this member to the job; null if no steward has decided.
   */
  readonly allocated: boolean | null;
  /** How many parts the member has claimed, including running ones. */
  readonly claimed: number;
  readonly runs: readonly {
    readonly range: readonly [first: number, end: number];
    readonly items: number;
    readonly finished: number;
  }[];
  /** A message that says why the member does not work on the job; '' if it does. */
  readonly reason: string;
  /** The same as a code, such as 'in-use'. */
  readonly reasonCode?: string;
}

/** How many members have the same reason: `{ members: 3, words: 'in use by their owner' }`. */
export interface Constraint {
  readonly members: number;
  readonly words: string;
}

/** A job's status in this page's group, as reported by the members and the ledger. */
export interface JobStatus {
  readonly members: readonly MemberStatus[];
  /** How many members each reason keeps from working on the job, the largest number first. */
  readonly constraints: readonly Constraint[];
  /** The constraints as a message; '' if there are none. */
  readonly message: string;
  /** How many parts in the group's queue are unclaimed, and how many are claimed. */
  readonly waiting: number;
  readonly claimed: number;
  /** How many unfinished items are leased to other groups. */
  readonly leasedItems: number;
  /** The name of the group that coordinates the job, if it is not this page's. */
  readonly homeGroup?: string;
  /**
   * The history of each unfinished item that has a checkpoint, in item order. Absent if this
   * browser knows of none.
   */
  readonly histories?: readonly ItemHistory[];
  /** The members' latest scheduling decisions, oldest first. Absent if they remember none. */
  readonly decisions?: readonly JobDecision[];
  /** The job's largest loss of time and its remedy, from `timing()`. Absent if there is none. */
  readonly advice?: string;
}

/** Why a member queued, claimed, copied, moved or stopped some of a job's items. */
export interface JobDecision {
  /** The deciding member's name. */
  readonly member: string;
  readonly agoMs: number;
  /** How often it has decided this, or made a routine decision of this kind. */
  readonly times: number;
  /** A code such as 'slow'. Later versions may add others. */
  readonly reason: string;
  /** Contains the items concerned, and possibly others between them. */
  readonly range?: readonly [first: number, end: number];
  /** "calm-otter queued a copy of item 7: an idle worker is faster than shy-heron" */
  readonly message: string;
}

/** Who has computed an unfinished item so far, and for how long. */
export interface ItemHistory {
  readonly item: number;
  readonly runs: readonly {
    readonly identity: IdentityId;
    readonly name: string;
    readonly ms: number;
  }[];
  /** Live status from the donor that is computing the item. Absent while no donor is. */
  readonly now?: {
    readonly name: string;
    /** 0 to 1; null if the code reports none. */
    readonly progress: number | null;
    readonly moving: boolean;
    /** How often that donor has merged the increments of the item's checkpoint. */
    readonly merges: number;
    /**
     * The work that would be lost if that donor crashed now, and if it crashed just before its next
     * checkpoint.
     */
    readonly unsavedMs: number;
    readonly unsavedMsMax: number;
  };
}
