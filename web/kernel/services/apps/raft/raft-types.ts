// The state and messages of raft.ts. The types are named as in the Raft paper; field names and tags
// are fixed by the wire format.
import type { PeerId } from '../../../../lib/ids.ts';

/**
 * Identifies one log on one disk by the id of the peer that created it. It survives page loads, and
 * a store that has lost the log can only rejoin as a new member.
 */
export type MemberId = PeerId;

/** Two logs that have the same position have the same entries up to it. */
export interface LogPosition {
  readonly term: number;
  readonly index: number;
}

/** Positive if `a` is more up to date than `b` (§5.4.1). */
export const comparePositions = (a: LogPosition, b: LogPosition): number =>
  a.term - b.term || a.index - b.index;

export interface RaftEntry<T> {
  readonly term: number;
  /** null: a change of configuration, or the no-op that begins a term. */
  readonly body: T | null;
  /** The configuration from this entry on. */
  readonly members?: readonly MemberId[] | undefined;
}

export interface RaftSnapshot<S> extends LogPosition {
  readonly members: readonly MemberId[];
  readonly state: S;
}

/** What must be on disk before a member responds (Figure 2). */
export interface PersistentState<T, S> {
  readonly term: number;
  readonly votedFor: MemberId | undefined;
  /**
   * Does not vote until it has caught up: it may have been a member earlier in this page load, and
   * have discarded its log.
   */
  readonly joining: boolean;
  readonly snapshot: RaftSnapshot<S>;
  /** The first is at `snapshot.index + 1`. */
  readonly entries: readonly RaftEntry<T>[];
}

export interface RequestVote {
  readonly t: 'request-vote';
  readonly term: number;
  readonly last: LogPosition;
  readonly isPreVote: boolean;
  /** The election is a leadership transfer. */
  readonly isTransfer: boolean;
}

export interface VoteResponse {
  readonly t: 'vote-response';
  readonly term: number;
  readonly isPreVote: boolean;
  readonly voteGranted: boolean;
}

export interface AppendEntries<T> {
  readonly t: 'append-entries';
  readonly term: number;
  readonly after: LogPosition;
  readonly entries: readonly RaftEntry<T>[];
  readonly leaderCommit: number;
}

export interface InstallSnapshot<S> {
  readonly t: 'install-snapshot';
  readonly term: number;
  readonly snapshot: RaftSnapshot<S>;
}

/** After a rejection, `matchIndex` is the index to retry from. */
export interface AppendResponse {
  readonly t: 'append-response';
  readonly term: number;
  readonly success: boolean;
  readonly matchIndex: number;
}

export interface TimeoutNow {
  readonly t: 'timeout-now';
  readonly term: number;
}

export type RaftMessage<T, S> =
  | RequestVote
  | VoteResponse
  | AppendEntries<T>
  | InstallSnapshot<S>
  | AppendResponse
  | TimeoutNow;
