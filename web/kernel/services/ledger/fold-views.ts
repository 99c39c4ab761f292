// What the fold of a job tells those who ask.
import type { EventId, GroupId, IdentityId, PeerId } from '../../lib/ids.ts';
import type { Said } from '../../protocol/votes.ts';

export interface UndecidedSpan {
  range: [number, number];
  round: number;
  failedBy: IdentityId[];
  said?: Said;
}

export interface Contribution {
  readonly identity: IdentityId;
  /** Items that got their outcome from this identity. Over all identities this adds up to the decided items. */
  items: number;
  /**
   * How many parts it ran and how long they took. This includes those for which another's outcome was used: they were computed all the
   * same.
   */
  parts: number;
  tookMs: number;
}

/** Undecided items that one group has given to another to run. */
export interface Loan {
  readonly event: EventId;
  /** The member who lent them. */
  readonly actor: PeerId;
  readonly to: GroupId;
  readonly round: number;
  /** In ascending order, without overlaps: items of this round that have no outcome. */
  readonly open: [number, number][];
}
