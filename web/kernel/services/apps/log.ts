// One member's copy of an app's numbered log: Raft (Ongaro and Ousterhout, 2014), with a trial before each vote, so that whoever was cut off
// disturbs nobody when it is back. A member is one page load and never comes back once it is gone, so nothing of this has to be on a disk.
//
//   the primary appends an entry --append--> members: is what is before it the same here? --appended--> a majority has it: it is committed
//   nobody has heard of a primary for a while: a member whose log has all that is committed is voted in, with a higher term
import type { PeerId } from '../../lib/ids.ts';
import type { Cancel, Clock, Random } from '../../platform.ts';

export const beatMs = 150;
/** Without a sign of the primary for so long, and up to twice as long by chance, a member stands for it. */
export const silenceMs = 600;
const entriesPerMessageMax = 16;

/** Where an entry stands. Two logs with the same entry here have the same ones before it. */
export interface Place {
  readonly term: number;
  readonly index: number;
}

export interface Entry<T> {
  readonly term: number;
  /** null: the first entry of a term, which commits what is before it. */
  readonly body: T | null;
  /** Who keeps the log from this entry on. */
  readonly members?: readonly PeerId[] | undefined;
}

/** What stands for the entries that have been cut off. */
export interface Base<S> extends Place {
  readonly members: readonly PeerId[];
  readonly state: S;
}

export type LogMessage<T, S> =
  | { readonly t: 'ask'; readonly term: number; readonly last: Place; readonly trial: boolean; readonly handed: boolean }
  | { readonly t: 'vote'; readonly term: number; readonly trial: boolean; readonly yes: boolean }
  | {
      readonly t: 'append';
      readonly term: number;
      readonly after: Place;
      readonly entries: readonly Entry<T>[];
      readonly committed: number;
    }
  | { readonly t: 'base'; readonly term: number; readonly base: Base<S> }
  /** `upTo`: the log is the same up to here; where it is not, the primary tries again from here. */
  | { readonly t: 'appended'; readonly term: number; readonly yes: boolean; readonly upTo: number }
  /** The primary leaves: stand for it at once. */
  | { readonly t: 'lead'; readonly term: number };

export interface LogNeeds<T, S> {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly random: Random;
  send(to: PeerId, message: LogMessage<T, S>): void;
  /** Called once for each entry, in order. */
  committed(entry: Entry<T>, index: number): void;
  /** What this copy lacks has been cut off everywhere: go on from there. */
  restored(base: Base<S>): void;
  /** Who leads has changed, or who the members are. */
  changed(): void;
}

interface Follower {
  /** The log there is the same up to here. */
  match: number;
  next: number;
  heardAt: number;
  waiting: boolean;
  /** The last message had no entries, so none are on their way. */
  isProbed: boolean;
}

export class ReplicatedLog<T, S> {
  #term: number;
  #votedFor: PeerId | undefined;
  #role: 'follower' | 'candidate' | 'primary' = 'follower';
  #primary: PeerId | undefined;
  #base: Base<S>;
  /** The first is at #base.index + 1. */
  #entries: Entry<T>[] = [];
  #committed: number;
  #heardAt = -Infinity;
  #votes = new Set<PeerId>();
  #followers = new Map<PeerId, Follower>();
  #invited: PeerId | undefined;
  /** Who is to lead as soon as it has the whole log. */
  #heir: PeerId | undefined;
  #joining: boolean;
  #onTrial = false;
  /** Entries after the base that name other members. */
  #changes: { readonly index: number; readonly members: readonly PeerId[] }[] = [];
  #timer: Cancel | undefined;

  /** `joining`: it comes later. It may have been a member before and forgotten that, so it has no vote until it has caught up. */
  constructor(
    private readonly needs: LogNeeds<T, S>,
    base: Base<S>,
    joining = false,
  ) {
    this.#joining = joining;
    this.#base = base;
    this.#term = base.term;
    this.#committed = base.index;
    this.#rest();
  }

  get term(): number {
    return this.#term;
  }

  /** Who leads, as far as this member knows. */
  get primary(): PeerId | undefined {
    return this.#primary;
  }

  get leads(): boolean {
    return this.#role === 'primary';
  }

  /** Whether this member leads and knows all that was committed before it did. */
  get isSettled(): boolean {
    return this.#role === 'primary' && this.#termAt(this.#committed) === this.#term;
  }

  get joining(): boolean {
    return this.#joining;
  }

  /** Whether the last change of members is committed, so that the next may follow. */
  get mayChange(): boolean {
    return this.isSettled && this.members === this.#membersAt(this.#committed);
  }

  /** Whether `peer` gets the log from here, as a member or invited. */
  sendsTo(peer: PeerId): boolean {
    return this.#followers.has(peer);
  }

  /** For how long the primary has not heard from `peer`. */
  silenceOf(peer: PeerId): number {
    const now = this.needs.clock.now();
    return now - (this.#followers.get(peer)?.heardAt ?? now);
  }

  get committed(): number {
    return this.#committed;
  }

  get last(): number {
    return this.#base.index + this.#entries.length;
  }

  get base(): Base<S> {
    return this.#base;
  }

  get members(): readonly PeerId[] {
    return this.#membersAt(this.last);
  }

  /** Entries after `index`, up to the last committed one. */
  after(index: number): readonly Entry<T>[] {
    return this.#entries.slice(index - this.#base.index, this.#committed - this.#base.index);
  }

  /** Entries of this copy that another primary may still replace. */
  get uncommitted(): readonly Entry<T>[] {
    return this.#entries.slice(this.#committed - this.#base.index);
  }

  stop(): void {
    this.#timer?.();
    this.#timer = undefined;
    this.#role = 'follower';
  }

  /** Its index; undefined where this member does not lead. It counts once it is committed. */
  append(body: T): number | undefined {
    return this.#role === 'primary' ? this.#add({ term: this.#term, body }) : undefined;
  }

  /** Sends the log to somebody who may become a member, instead of whoever was invited before. */
  invite(peer: PeerId | undefined): void {
    if (this.#role !== 'primary') return;
    this.#invited = peer;
    if (peer === undefined || this.#followers.has(peer)) return;
    this.#follow(peer);
    this.#send(peer);
  }

  /** Whether `peer` has what is committed. */
  hasCaughtUp(peer: PeerId): boolean {
    return (this.#followers.get(peer)?.match ?? -1) >= this.#committed;
  }

  /**
   * Names other members: one more, or one less, so that any majority of before and any of after have somebody in common. False where that cannot
   * be now, because the last change is not committed yet, or nothing of this term is.
   */
  change(members: readonly PeerId[]): boolean {
    const before = this.members;
    const differ = members.filter((peer) => !before.includes(peer)).length + before.filter((peer) => !members.includes(peer)).length;
    if (differ !== 1 || members.length === 0 || !this.mayChange) return false;
    this.#invited = undefined;
    this.#add({ term: this.#term, body: null, members });
    this.needs.changed();
    return true;
  }

  /** Has `peer` stand for primary as soon as it has the whole log, unless more is appended before. */
  handOver(peer: PeerId): void {
    if (this.#role !== 'primary') return;
    const hasAll = this.#followers.get(peer)?.match === this.last;
    this.#heir = hasAll ? undefined : peer;
    if (hasAll) this.needs.send(peer, { t: 'lead', term: this.#term });
  }

  /** Cuts off what is up to `index`, for which `state` stands. */
  cut(index: number, state: S): void {
    if (index <= this.#base.index || index > this.#committed) return;
    const base = { index, term: this.#termAt(index)!, members: this.#membersAt(index), state };
    this.#entries = this.#entries.slice(index - this.#base.index);
    this.#changes = this.#changes.filter((change) => change.index > index);
    this.#base = base;
  }

  receive(from: PeerId, message: LogMessage<T, S>): void {
    if (this.#timer === undefined) return;
    if (message.t === 'ask') return this.#answer(from, message);
    const isNext = message.t === 'vote' && message.trial && message.yes;
    if (message.term > this.#term && !isNext) this.#yieldTo(message.term);
    switch (message.t) {
      case 'vote':
        return this.#count(from, message);
      case 'append':
      case 'base':
        return this.#take(from, message);
      case 'appended':
        return this.#heard(from, message);
      case 'lead':
        if (message.term === this.#term && this.#mayStand()) this.#stand(true);
    }
  }

  #answer(from: PeerId, { term, last, trial, handed }: Extract<LogMessage<T, S>, { t: 'ask' }>): void {
    const { clock, send } = this.needs;
    const hasPrimary = this.#role === 'primary' || clock.now() - this.#heardAt < silenceMs;
    // Whoever does not hear the primary must not end it for those who do.
    if (this.#joining || (hasPrimary && !handed)) return send(from, { t: 'vote', term: this.#term, trial, yes: false });
    const own = this.#lastPlace();
    const hasAll = last.term > own.term || (last.term === own.term && last.index >= own.index);
    if (trial) {
      const yes = hasAll && term > this.#term;
      return send(from, { t: 'vote', term: yes ? term : this.#term, trial, yes });
    }
    if (term > this.#term) this.#yieldTo(term);
    const yes = hasAll && term === this.#term && (this.#votedFor === undefined || this.#votedFor === from);
    if (yes) {
      this.#votedFor = from;
      this.#rest();
    }
    send(from, { t: 'vote', term: this.#term, trial, yes });
  }

  /** A trial asks who would vote for the next term, without beginning it. */
  #stand(handed: boolean, trial = !handed): void {
    const { self, send } = this.needs;
    this.#role = 'candidate';
    this.#primary = undefined;
    this.#votes = new Set([self]);
    if (!trial) {
      this.#term++;
      this.#votedFor = self;
    }
    this.#rest();
    const term = trial ? this.#term + 1 : this.#term;
    this.#onTrial = trial;
    for (const peer of this.#others()) send(peer, { t: 'ask', term, last: this.#lastPlace(), trial, handed });
    this.#elect();
  }

  #count(from: PeerId, { term, trial, yes }: Extract<LogMessage<T, S>, { t: 'vote' }>): void {
    if (this.#role !== 'candidate' || trial !== this.#onTrial || !yes || term !== this.#term + (trial ? 1 : 0)) return;
    this.#votes.add(from);
    this.#elect();
  }

  #elect(): void {
    if (this.#isMajority((peer) => this.#votes.has(peer))) {
      if (this.#onTrial) this.#stand(false, false);
      else this.#lead();
    }
  }

  #lead(): void {
    this.#role = 'primary';
    this.#primary = this.needs.self;
    this.#followers = new Map();
    this.#invited = undefined;
    for (const peer of this.#others()) this.#follow(peer);
    this.#add({ term: this.#term, body: null });
    this.#beat();
    this.needs.changed();
  }

  #beat(): void {
    const { clock } = this.needs;
    if (this.#invited !== undefined && this.silenceOf(this.#invited) >= 2 * silenceMs) this.#invited = undefined;
    for (const peer of this.#followers.keys()) if (peer !== this.#invited && !this.members.includes(peer)) this.#followers.delete(peer);
    // A primary that no majority answers does not know what the others decide.
    if (!this.#isMajority((peer) => this.silenceOf(peer) < 2 * silenceMs)) return this.#yieldTo(this.#term);
    for (const peer of this.#followers.keys()) this.#send(peer);
    this.#timer?.();
    this.#timer = clock.after(beatMs, () => this.#beat());
  }

  #follow(peer: PeerId): void {
    this.#followers.set(peer, { match: -1, next: this.last + 1, heardAt: this.needs.clock.now(), waiting: false, isProbed: false });
  }

  #add(entry: Entry<T>): number {
    this.#heir = undefined;
    this.#put(entry, this.last + 1);
    for (const peer of this.#others()) if (!this.#followers.has(peer)) this.#follow(peer);
    for (const [peer, { waiting }] of this.#followers) if (!waiting) this.#send(peer);
    this.#commit();
    return this.last;
  }

  #put(entry: Entry<T>, index: number): void {
    this.#entries.push(entry);
    if ((this.#changes.at(-1)?.index ?? -1) >= index) this.#changes = this.#changes.filter((change) => change.index < index);
    if (entry.members !== undefined) this.#changes.push({ index, members: entry.members });
  }

  #send(peer: PeerId): void {
    const follower = this.#followers.get(peer)!;
    follower.waiting = true;
    const { next } = follower;
    follower.isProbed = next > this.last;
    if (next <= this.#base.index) return this.needs.send(peer, { t: 'base', term: this.#term, base: this.#base });
    const from = next - this.#base.index - 1;
    const entries = this.#entries.slice(from, from + entriesPerMessageMax);
    const after = { index: next - 1, term: this.#termAt(next - 1)! };
    return this.needs.send(peer, { t: 'append', term: this.#term, after, entries, committed: this.#committed });
  }

  #take(from: PeerId, message: Extract<LogMessage<T, S>, { t: 'append' | 'base' }>): void {
    const { send, clock } = this.needs;
    if (message.term < this.#term) return send(from, { t: 'appended', term: this.#term, yes: false, upTo: 0 });
    this.#heardAt = clock.now();
    this.#role = 'follower';
    this.#rest();
    if (this.#primary !== from) {
      this.#primary = from;
      this.needs.changed();
    }
    const upTo = message.t === 'base' ? this.#restore(message.base) : this.#join(message.after, message.entries);
    if (upTo === undefined)
      return send(from, {
        t: 'appended',
        term: this.#term,
        yes: false,
        upTo: Math.min(this.last, (message as { after: Place }).after.index - 1),
      });
    if (message.t === 'append') this.#advance(Math.min(message.committed, upTo));
    if (this.#joining && message.t === 'append' && upTo >= message.committed) {
      this.#joining = false;
      this.#votedFor = from;
      this.needs.changed();
    }
    return send(from, { t: 'appended', term: this.#term, yes: true, upTo });
  }

  #restore(base: Base<S>): number {
    if (base.index <= this.#committed) return this.#committed;
    this.#base = base;
    this.#entries = [];
    this.#changes = [];
    this.#committed = base.index;
    this.needs.restored(base);
    return base.index;
  }

  /** How far the log is now the same as the primary's; undefined where it is not up to `after`. */
  #join(after: Place, entries: readonly Entry<T>[]): number | undefined {
    // What is committed is the same everywhere.
    const known = Math.max(0, this.#base.index - after.index);
    if (known === 0 && this.#termAt(after.index) !== after.term) return undefined;
    entries.slice(known).forEach((entry, i) => {
      const at = after.index + known + i - this.#base.index;
      if (this.#entries[at]?.term === entry.term) return;
      this.#entries.length = at;
      this.#put(entry, this.#base.index + at + 1);
      if (entry.members !== undefined) this.needs.changed();
    });
    return after.index + entries.length;
  }

  #heard(from: PeerId, { term, yes, upTo }: Extract<LogMessage<T, S>, { t: 'appended' }>): void {
    const follower = this.#followers.get(from);
    if (this.#role !== 'primary' || term !== this.#term || follower === undefined) return;
    follower.heardAt = this.needs.clock.now();
    const { next } = follower;
    if (yes) follower.match = Math.max(follower.match, upTo);
    follower.next = yes ? follower.match + 1 : Math.max(follower.match + 1, upTo + 1);
    if (yes) this.#commit();
    if (follower.next > this.last) follower.waiting = false;
    // A reply that brings nothing new starts nothing: else every beat would add one more stream of the same entries.
    else if (follower.next !== next || (yes && follower.isProbed)) this.#send(from);
    if (from === this.#heir) this.handOver(from);
  }

  #commit(): void {
    const { members } = this;
    const reached = members
      .map((peer) => (peer === this.needs.self ? this.last : this.#followers.get(peer)!.match))
      .toSorted((a, b) => b - a);
    const byMajority = reached[Math.floor(members.length / 2)]!;
    // Only an entry of its own term tells a primary that nobody can displace what is before it.
    if (byMajority > this.#committed && this.#termAt(byMajority) === this.#term) this.#advance(byMajority);
  }

  #advance(to: number): void {
    while (this.#committed < to) {
      const index = ++this.#committed;
      this.needs.committed(this.#entries[index - this.#base.index - 1]!, index);
    }
  }

  #yieldTo(term: number): void {
    const led = this.#role === 'primary';
    if (term > this.#term) this.#votedFor = undefined;
    this.#term = term;
    this.#role = 'follower';
    this.#primary = undefined;
    this.#rest();
    if (led) this.needs.changed();
  }

  /** Stands for primary unless it hears of one. */
  #rest(): void {
    const { clock, random } = this.needs;
    this.#timer?.();
    this.#timer = clock.after(silenceMs * (1 + random.fraction()), () => (this.#mayStand() ? this.#stand(false) : this.#rest()));
  }

  #mayStand(): boolean {
    return !this.#joining && this.members.includes(this.needs.self);
  }

  #isMajority(has: (peer: PeerId) => boolean): boolean {
    const { members } = this;
    return members.filter(has).length * 2 > members.length;
  }

  #others(): readonly PeerId[] {
    return this.members.filter((peer) => peer !== this.needs.self);
  }

  #lastPlace(): Place {
    return { index: this.last, term: this.#termAt(this.last)! };
  }

  #termAt(index: number): number | undefined {
    return index === this.#base.index ? this.#base.term : this.#entries[index - this.#base.index - 1]?.term;
  }

  #membersAt(index: number): readonly PeerId[] {
    return this.#changes.findLast((change) => change.index <= index)?.members ?? this.#base.members;
  }
}
