// One member of an app's replicated log: Raft (Ongaro and Ousterhout, 2014), with pre-vote,
// learners, single-server changes and leadership transfer from Ongaro's thesis. Term, vote and
// entries are on disk before a message depends on them; changes made during one write share the
// next.
import { assert } from '../../../../lib/assert.ts';
import type { Cancel, Clock, Random } from '../../../../platform/ports.ts';
import { ElectionTimeout } from './election-timeout.ts';
import { RaftLog } from './raft-log.ts';
import {
  comparePositions,
  type AppendEntries,
  type AppendResponse,
  type RaftEntry,
  type InstallSnapshot,
  type MemberId,
  type PersistentState,
  type LogPosition,
  type RaftMessage,
  type RequestVote,
  type RaftSnapshot,
  type VoteResponse,
} from './raft-types.ts';

const heartbeatMs = 150;
const entriesPerMessageMax = 16;
const writeRetryMs = 1_000;

/**
 * The persistent state, with only those entries that are not on disk yet. The first of them is at
 * `after + 1`.
 */
export interface UnstableState<T, S> extends PersistentState<T, S> {
  readonly after: number;
}

export interface RaftDeps<T, S> {
  readonly self: MemberId;
  readonly clock: Clock;
  readonly random: Random;
  /** Atomic, and durable once it resolves with true. Never called while another is in flight. */
  persist(unstable: UnstableState<T, S>): Promise<boolean>;
  send(to: MemberId, message: RaftMessage<T, S>): void;
  /** Called once for each entry after the snapshot, in order. */
  committed(entry: RaftEntry<T>, index: number): void;
  /** The leader's snapshot has replaced entries that were not committed here. */
  installed(snapshot: RaftSnapshot<S>): void;
  /** The leader or the configuration has changed. */
  changed(): void;
}

interface FollowerProgress {
  matchIndex: number;
  nextIndex: number;
  lastContactAt: number;
  inFlight: boolean;
  /** The last message had no entries, so none are in flight. */
  isProbed: boolean;
}

export class Raft<T, S> {
  #term: number;
  #votedFor: MemberId | undefined;
  #joining: boolean;
  readonly #log: RaftLog<T, S>;
  readonly #timeout: ElectionTimeout;
  #role: 'follower' | 'pre-candidate' | 'candidate' | 'leader' = 'follower';
  #leader: MemberId | undefined;
  #commitIndex: number;
  #lastContactAt = -Infinity;
  #votes = new Set<MemberId>();
  #followers = new Map<MemberId, FollowerProgress>();
  #learner: MemberId | undefined;
  #transferTarget: MemberId | undefined;
  #timer: Cancel | undefined;
  /**
   * The log is on disk up to `index`, and will be up to `writingIndex` when the write in flight
   * succeeds.
   */
  readonly #stable: { term: number; index: number; writingIndex: number };
  /**
   * Callbacks waiting for the next write; undefined if nothing has changed since the last one
   * began.
   */
  #nextWrite: (() => void)[] | undefined;
  #currentWrite: (() => void)[] | undefined;
  #retry: Cancel | undefined;

  constructor(
    private readonly deps: RaftDeps<T, S>,
    { term, votedFor, joining, snapshot, entries }: PersistentState<T, S>,
  ) {
    [this.#term, this.#votedFor, this.#joining] = [term, votedFor, joining];
    this.#log = new RaftLog(snapshot, entries);
    this.#timeout = new ElectionTimeout(deps.clock);
    this.#commitIndex = snapshot.index;
    this.#stable = { term, index: this.last.index, writingIndex: 0 };
    this.#resetElectionTimer();
  }

  get term(): number {
    return this.#term;
  }

  get leader(): MemberId | undefined {
    return this.#leader;
  }

  get isLeader(): boolean {
    return this.#role === 'leader';
  }

  /** Each timeout is drawn at random from between this and twice this. */
  get electionTimeoutMs(): number {
    return this.#timeout.ms;
  }

  /** Whether this member leads, or has heard from the leader within an election timeout. */
  get hasLeader(): boolean {
    return this.isLeader || this.deps.clock.now() - this.#lastContactAt < this.electionTimeoutMs;
  }

  /**
   * Whether this member leads and has committed an entry of its term, so that it knows every
   * earlier committed entry.
   */
  get hasCommittedInTerm(): boolean {
    return this.isLeader && this.#log.termAt(this.#commitIndex) === this.#term;
  }

  get joining(): boolean {
    return this.#joining;
  }

  get mayReconfigure(): boolean {
    return this.hasCommittedInTerm && this.members === this.#log.membersAt(this.#commitIndex);
  }

  get commitIndex(): number {
    return this.#commitIndex;
  }

  get last(): LogPosition {
    return this.#log.last;
  }

  get snapshot(): RaftSnapshot<S> {
    return this.#log.snapshot;
  }

  get members(): readonly MemberId[] {
    return this.#log.membersAt(Infinity);
  }

  /**
   * The members, and those whose removal is not known to be committed: they must not discard their
   * logs yet.
   */
  get neededMembers(): readonly MemberId[] {
    return [...new Set([...this.members, ...this.#log.membersAt(this.#commitIndex)])];
  }

  get uncommitted(): readonly RaftEntry<T>[] {
    return this.#log.slice(this.#commitIndex);
  }

  committedAfter(index: number): readonly RaftEntry<T>[] {
    return this.#log.slice(index, this.#commitIndex);
  }

  /** Whether `member` gets the log from here, as a voter or as the learner. */
  replicatesTo(member: MemberId): boolean {
    return this.#followers.has(member);
  }

  /** The time since the leader last received a response from `member`. */
  msSinceContact(member: MemberId): number {
    const now = this.deps.clock.now();
    return now - (this.#followers.get(member)?.lastContactAt ?? now);
  }

  hasCaughtUp(member: MemberId): boolean {
    return (this.#followers.get(member)?.matchIndex ?? -1) >= this.#commitIndex;
  }

  stop(): void {
    this.#timer?.();
    this.#retry?.();
    this.#timer = undefined;
    this.#role = 'follower';
  }

  /** The entry's index; undefined unless this member leads. */
  append(body: T): number | undefined {
    return this.isLeader ? this.#propose({ term: this.#term, body }) : undefined;
  }

  /** Replicates to a future member, in place of the previous learner. */
  setLearner(member: MemberId | undefined): void {
    if (!this.isLeader) return;
    this.#learner = member;
    if (member === undefined || this.#followers.has(member)) return;
    this.#track(member);
    this.#replicate(member);
  }

  /**
   * Adds or removes one member, so that old and new majorities overlap. False if that is not
   * possible now.
   */
  reconfigure(members: readonly MemberId[]): boolean {
    const before = this.members;
    const differ =
      members.filter((one) => !before.includes(one)).length +
      before.filter((one) => !members.includes(one)).length;
    // A configuration takes effect immediately, so one without a responsive majority would stop the
    // log for good.
    const responsive = members.filter(
      (one) =>
        one === this.deps.self ||
        (this.hasCaughtUp(one) && this.msSinceContact(one) < this.electionTimeoutMs),
    );
    if (differ !== 1 || responsive.length * 2 <= members.length || !this.mayReconfigure)
      return false;
    this.#learner = undefined;
    this.#propose({ term: this.#term, body: null, members });
    this.deps.changed();
    return true;
  }

  /**
   * Sends TimeoutNow to `member` as soon as it has the whole log. A new entry cancels the transfer.
   */
  transferLeadership(member: MemberId): void {
    if (!this.isLeader) return;
    const hasAll = this.#followers.get(member)?.matchIndex === this.last.index;
    this.#transferTarget = hasAll ? undefined : member;
    if (hasAll) this.deps.send(member, { t: 'timeout-now', term: this.#term });
  }

  /** Replaces the entries up to `index` with `state`. */
  compact(index: number, state: S): void {
    if (index <= this.snapshot.index || index > this.#commitIndex) return;
    this.#log.install({
      index,
      term: this.#log.termAt(index)!,
      members: this.#log.membersAt(index),
      state,
    });
    this.#persist();
  }

  receive(from: MemberId, message: RaftMessage<T, S>): void {
    if (this.#timer === undefined) return;
    const isPreVote = 'isPreVote' in message && message.isPreVote;
    if (!isPreVote) this.#timeout.onMessage(from, message.term);
    if (message.t === 'request-vote') return this.#onRequestVote(from, message);
    const isFutureTerm = message.t === 'vote-response' && message.isPreVote && message.voteGranted;
    if (message.term > this.#term && !isFutureTerm) this.#stepDown(message.term);
    switch (message.t) {
      case 'vote-response':
        return this.#onVote(from, message);
      case 'append-entries':
      case 'install-snapshot':
        return this.#onAppend(from, message);
      case 'append-response':
        return this.#onAppendResponse(from, message);
      case 'timeout-now':
        if (message.term === this.#term && this.#mayCampaign()) this.#campaign('candidate', true);
    }
  }

  get #isWriting(): boolean {
    return (this.#nextWrite ?? this.#currentWrite) !== undefined;
  }

  /** Schedules a write of what has changed. */
  #persist(): void {
    if (this.#nextWrite !== undefined) return;
    this.#nextWrite = [];
    if (this.#currentWrite === undefined) void Promise.resolve().then(() => this.#write());
  }

  /**
   * Runs once all changes so far are on disk; never if that write fails, which Raft takes for a
   * lost message.
   */
  #whenStable(run: () => void): void {
    const waiting = this.#nextWrite ?? this.#currentWrite;
    if (waiting === undefined) run();
    else waiting.push(run);
  }

  async #write(): Promise<void> {
    if (this.#timer === undefined) return;
    assert(this.#currentWrite === undefined, 'only one write is in flight');
    assert(this.#term >= this.#stable.term, 'the term never falls');
    const [term, snapshot, waiting] = [this.#term, this.snapshot, this.#nextWrite!];
    [this.#currentWrite, this.#nextWrite] = [waiting, undefined];
    this.#stable.writingIndex = this.last.index;
    const after = Math.max(this.#stable.index, snapshot.index);
    const entries = this.#log.slice(after);
    const written = await this.deps.persist({
      term,
      votedFor: this.#votedFor,
      joining: this.#joining,
      snapshot,
      after,
      entries,
    });
    this.#currentWrite = undefined;
    if (this.#timer === undefined) return;
    if (!written) {
      this.#nextWrite ??= [];
      this.#retry = this.deps.clock.after(writeRetryMs, () => void this.#write());
      return;
    }
    [this.#stable.term, this.#stable.index] = [term, this.#stable.writingIndex];
    if (this.#nextWrite !== undefined) void this.#write();
    for (const run of waiting) run();
    if (this.isLeader) this.#advanceLeaderCommit();
  }

  /** What is on disk after `index` is no longer this log. */
  #invalidateAfter(index: number): void {
    assert(index >= this.#commitIndex, 'a committed entry is never replaced');
    this.#stable.index = Math.min(this.#stable.index, index);
    this.#stable.writingIndex = Math.min(this.#stable.writingIndex, index);
  }

  #onRequestVote(from: MemberId, { term, last, isPreVote, isTransfer }: RequestVote): void {
    const { send } = this.deps;
    // A member that cannot hear the leader must not depose it for those who can.
    if (this.#joining || (this.hasLeader && !isTransfer))
      return send(from, { t: 'vote-response', term: this.#term, isPreVote, voteGranted: false });
    const isUpToDate = comparePositions(last, this.last) >= 0;
    if (isPreVote) {
      const voteGranted = isUpToDate && term > this.#term;
      return send(from, {
        t: 'vote-response',
        term: voteGranted ? term : this.#term,
        isPreVote,
        voteGranted,
      });
    }
    if (term > this.#term) this.#stepDown(term);
    const voteGranted = isUpToDate && term === this.#term && (this.#votedFor ?? from) === from;
    if (voteGranted) {
      this.#votedFor = from;
      this.#persist();
      this.#resetElectionTimer();
    }
    const response = { t: 'vote-response', term: this.#term, isPreVote, voteGranted } as const;
    return this.#whenStable(() => send(from, response));
  }

  #campaign(role: 'pre-candidate' | 'candidate', isTransfer = false): void {
    const { self, send } = this.deps;
    const [term, isPreVote] = [this.#term + 1, role === 'pre-candidate'];
    this.#role = role;
    this.#leader = undefined;
    this.#votes = new Set();
    if (!isPreVote) {
      [this.#term, this.#votedFor] = [term, self];
      this.#persist();
      for (const member of this.#otherMembers()) this.#timeout.expect(member, term);
    }
    this.#resetElectionTimer();
    this.#whenStable(() => {
      if (this.#role !== role) return;
      this.#resetElectionTimer();
      for (const member of this.#otherMembers())
        send(member, { t: 'request-vote', term, last: this.last, isPreVote, isTransfer });
      this.#onVote(self, { t: 'vote-response', term, isPreVote, voteGranted: true });
    });
  }

  #onVote(from: MemberId, { term, isPreVote, voteGranted }: VoteResponse): void {
    if (
      this.#role !== (isPreVote ? 'pre-candidate' : 'candidate') ||
      !voteGranted ||
      term !== this.#term + (isPreVote ? 1 : 0)
    )
      return;
    this.#votes.add(from);
    if (!this.#isMajority((member) => this.#votes.has(member))) return;
    if (isPreVote) this.#campaign('candidate');
    else this.#becomeLeader();
  }

  #becomeLeader(): void {
    assert(this.#votedFor === this.deps.self, 'a leader has voted for itself');
    this.#role = 'leader';
    this.#leader = this.deps.self;
    this.#followers = new Map();
    this.#learner = undefined;
    for (const member of this.#otherMembers()) this.#track(member);
    this.#propose({ term: this.#term, body: null });
    this.#heartbeat();
    this.deps.changed();
  }

  #heartbeat(): void {
    const isResponsive = (member: MemberId) =>
      this.msSinceContact(member) < 2 * this.electionTimeoutMs;
    if (this.#learner !== undefined && !isResponsive(this.#learner)) this.#learner = undefined;
    for (const member of this.#followers.keys())
      if (member !== this.#learner && !this.members.includes(member))
        this.#followers.delete(member);
    if (!this.#isMajority(isResponsive)) return this.#stepDown(this.#term);
    for (const member of this.#followers.keys()) this.#replicate(member);
    this.#timer?.();
    this.#timer = this.deps.clock.after(heartbeatMs, () => this.#heartbeat());
  }

  #track(member: MemberId): void {
    this.#followers.set(member, {
      matchIndex: -1,
      nextIndex: this.last.index + 1,
      lastContactAt: this.deps.clock.now(),
      inFlight: false,
      isProbed: false,
    });
  }

  /**
   * The leader writes while its followers do, and counts itself only afterwards (thesis, §10.2.1).
   */
  #propose(entry: RaftEntry<T>): number {
    assert(this.isLeader, 'only the leader proposes entries');
    this.#transferTarget = undefined;
    this.#log.push(entry);
    this.#persist();
    for (const member of this.#otherMembers())
      if (!this.#followers.has(member)) this.#track(member);
    for (const [member, { inFlight }] of this.#followers) if (!inFlight) this.#replicate(member);
    return this.last.index;
  }

  #replicate(member: MemberId): void {
    const progress = this.#followers.get(member)!;
    const previous = progress.nextIndex - 1;
    progress.inFlight = true;
    progress.isProbed = previous >= this.last.index;
    if (previous < this.snapshot.index)
      return this.deps.send(member, {
        t: 'install-snapshot',
        term: this.#term,
        snapshot: this.snapshot,
      });
    const entries = this.#log.slice(previous, previous + entriesPerMessageMax);
    const after = { index: previous, term: this.#log.termAt(previous)! };
    return this.deps.send(member, {
      t: 'append-entries',
      term: this.#term,
      after,
      entries,
      leaderCommit: this.#commitIndex,
    });
  }

  #onAppend(from: MemberId, message: AppendEntries<T> | InstallSnapshot<S>): void {
    const term = this.#term;
    const respond = (success: boolean, matchIndex: number) =>
      this.deps.send(from, { t: 'append-response', term, success, matchIndex });
    if (message.term < term) return respond(false, 0);
    this.#lastContactAt = this.deps.clock.now();
    this.#role = 'follower';
    this.#resetElectionTimer();
    if (this.#leader !== from) {
      this.#leader = from;
      this.deps.changed();
    }
    if (
      message.t === 'append-entries' &&
      message.after.index >= this.snapshot.index &&
      this.#log.termAt(message.after.index) !== message.after.term
    )
      return respond(false, Math.min(this.last.index, message.after.index - 1));
    const wasWriting = this.#isWriting;
    const matchIndex =
      message.t === 'install-snapshot'
        ? this.#installSnapshot(message.snapshot)
        : this.#appendEntries(message);
    // A slow disk must not look like a dead member, so entries that are already stable are
    // acknowledged immediately.
    if (wasWriting && this.#stable.term === term)
      respond(true, Math.min(matchIndex, this.#stable.index));
    this.#whenStable(() => this.#term === term && respond(true, matchIndex));
    if (message.t === 'install-snapshot') return undefined;
    this.#commitUpTo(Math.min(message.leaderCommit, matchIndex));
    if (this.#joining && matchIndex >= message.leaderCommit) {
      [this.#joining, this.#votedFor] = [false, from];
      this.#persist();
      this.deps.changed();
    }
    return undefined;
  }

  #installSnapshot(snapshot: RaftSnapshot<S>): number {
    if (snapshot.index <= this.#commitIndex) return this.#commitIndex;
    if (this.#log.termAt(snapshot.index) !== snapshot.term)
      this.#invalidateAfter(this.#commitIndex);
    this.#log.install(snapshot);
    this.#commitIndex = snapshot.index;
    this.#persist();
    this.deps.installed(snapshot);
    return snapshot.index;
  }

  /** Returns the new match index. */
  #appendEntries({ after, entries }: AppendEntries<T>): number {
    for (const [offset, entry] of entries.entries()) {
      const index = after.index + 1 + offset;
      if (index <= this.#commitIndex || this.#log.termAt(index) === entry.term) continue;
      this.#log.truncateAfter(index - 1);
      this.#invalidateAfter(index - 1);
      this.#log.push(entry);
      this.#persist();
      if (entry.members !== undefined) this.deps.changed();
    }
    return after.index + entries.length;
  }

  #onAppendResponse(from: MemberId, { term, success, matchIndex }: AppendResponse): void {
    const progress = this.#followers.get(from);
    if (!this.isLeader || term !== this.#term || progress === undefined) return;
    progress.lastContactAt = this.deps.clock.now();
    const { nextIndex } = progress;
    if (success) progress.matchIndex = Math.max(progress.matchIndex, matchIndex);
    progress.nextIndex = Math.max(progress.matchIndex + 1, success ? nextIndex : matchIndex + 1);
    if (success) this.#advanceLeaderCommit();
    if (progress.nextIndex > this.last.index) progress.inFlight = false;
    // A response without progress sends nothing. Otherwise every heartbeat would add another stream
    // of the same entries.
    else if (progress.nextIndex !== nextIndex || (success && progress.isProbed))
      this.#replicate(from);
    if (from === this.#transferTarget) this.transferLeadership(from);
  }

  #advanceLeaderCommit(): void {
    const { members } = this;
    const matches = members
      .map((member) =>
        member === this.deps.self ? this.#stable.index : this.#followers.get(member)!.matchIndex,
      )
      .toSorted((a, b) => b - a);
    const byMajority = matches[Math.floor(members.length / 2)]!;
    // Entries of earlier terms are committed only with one of this term (§5.4.2).
    if (byMajority > this.#commitIndex && this.#log.termAt(byMajority) === this.#term)
      this.#commitUpTo(byMajority);
  }

  #commitUpTo(target: number): void {
    while (this.#commitIndex < target) {
      const index = ++this.#commitIndex;
      const [entry] = this.#log.slice(index - 1, index);
      assert(entry !== undefined, 'only entries in the log are committed');
      this.deps.committed(entry, index);
    }
  }

  #stepDown(term: number): void {
    const wasLeader = this.isLeader;
    if (term > this.#term) {
      [this.#term, this.#votedFor] = [term, undefined];
      this.#persist();
    }
    this.#role = 'follower';
    this.#leader = undefined;
    this.#resetElectionTimer();
    if (wasLeader) this.deps.changed();
  }

  #resetElectionTimer(): void {
    const { clock, random } = this.deps;
    this.#timer?.();
    this.#timer = clock.after(this.electionTimeoutMs * (1 + random.fraction()), () =>
      // A slow disk must not abort this member's own election, and a failing one must not disrupt
      // the others.
      this.#mayCampaign() && !this.#isWriting
        ? this.#campaign('pre-candidate')
        : this.#resetElectionTimer(),
    );
  }

  #mayCampaign(): boolean {
    return !this.#joining && this.members.includes(this.deps.self);
  }

  #isMajority(counts: (member: MemberId) => boolean): boolean {
    const { members } = this;
    return members.filter(counts).length * 2 > members.length;
  }

  #otherMembers(): readonly MemberId[] {
    return this.members.filter((member) => member !== this.deps.self);
  }
}
