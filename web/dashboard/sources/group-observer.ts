// Turns successive views of this tab's group and its neighbours into events of the network history.
// Nobody announces a split or a merge: they show in who turns up where.
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { GroupId, IdentityId, PeerId } from '../../lib/ids.ts';
import {
  groupMembersMax,
  neighboursMax,
  type GroupsView,
} from '../../protocol/contracts/groups.ts';
import { type GroupView, type Member } from '../../protocol/contracts/membership.ts';
import { suspectAfterMs } from '../../protocol/limits.ts';
import {
  withEvent,
  type NetworkChange,
  type NetworkEvent,
  type NetworkHistory,
} from './network-history.ts';

/** How far apart the signs of one split or merge may be. */
const regroupingMs = 30_000;
const groupsRememberedMax = 2 * neighboursMax;

interface KnownGroup {
  readonly firstSeenAt: number;
  isCutOff: boolean;
  wasReached: boolean;
  isSplitOff: boolean;
}

export class GroupObserver {
  /** Undefined while this tab is in no group. */
  #view: GroupView | undefined;
  #groups: GroupsView | undefined;
  /** Until then, members that appear were there before this tab. */
  #isSettled = false;
  /** Neighbours, and the group that this tab was in before. */
  readonly #known = new Map<GroupId, KnownGroup>();
  /** Peers of neighbours, which arrive here only by a merge. */
  readonly #outsiders = new Set<PeerId>();
  #suspectedAt = new Map<PeerId, number>();
  readonly #departures = new Map<PeerId, { readonly identity: IdentityId; readonly at: number }>();

  constructor(
    private readonly update: (change: (history: NetworkHistory) => NetworkHistory) => void,
    /** Resolves when this tab has contacted the members of the group that it has joined. */
    private readonly awaitContacts: () => Promise<unknown>,
  ) {}

  onView(view: GroupView): void {
    const before = this.#view;
    if (view.signaling === 'dormant') return before && this.#onDormant();
    if (before === undefined && view.signaling === 'joining') return;
    this.#view = view;
    if (before === undefined) {
      this.#isSettled = false;
      void this.awaitContacts().then(() => (this.#isSettled = true));
    } else this.#compareMembers(before.members, view.members);
    if (before?.group === view.group) return this.#detectSplit();
    this.#add({ kind: 'entered', group: view.group });
    this.#known.delete(view.group);
    // The group that this tab has left becomes a neighbour, or an alias.
    if (before !== undefined) this.#remember(before.group);
  }

  onGroups(groups: GroupsView): void {
    if (this.#view === undefined) return;
    this.#groups = groups;
    for (const other of groups.answersFor.slice(1)) {
      if (!this.#known.delete(other)) continue;
      // A group stops responding when it is merged.
      this.#retract((event) => event.kind === 'cut' && [other, groups.group].includes(event.other));
      this.#add({ kind: 'merged', group: groups.group, other });
    }
    for (const { group, up, members } of groups.neighbours) {
      if (groups.answersFor.includes(group)) continue;
      const known = this.#remember(group);
      const isCutOff = known.wasReached && !up;
      if (isCutOff !== known.isCutOff)
        this.#add({ kind: up ? 'reconnected' : 'cut', other: group });
      known.isCutOff = isCutOff;
      known.wasReached ||= up;
      for (const { peer } of members) this.#outsiders.add(peer);
    }
    evictOldest(this.#outsiders, groupsRememberedMax * groupMembersMax);
    this.#detectSplit();
  }

  #onDormant(): void {
    this.#view = this.#groups = undefined;
    for (const memory of [this.#known, this.#outsiders, this.#departures]) memory.clear();
    this.#add({ kind: 'dormant' });
  }

  /** By identity, because a browser's further tabs are the same machine. */
  #compareMembers(before: readonly Member[], after: readonly Member[]): void {
    const seen = new Set(before.map(({ identity }) => identity));
    const present = new Set(after.map(({ identity }) => identity));
    for (const { peer, identity } of after) {
      if (seen.has(identity)) continue;
      seen.add(identity);
      if (this.#isSettled && !this.#outsiders.delete(peer)) this.#add({ kind: 'joined', identity });
    }
    for (const { peer, identity } of before) {
      if (present.has(identity)) continue;
      present.add(identity);
      this.#departures.set(peer, { identity, at: Date.now() });
      const silentSince = this.#suspectedAt.get(peer);
      // The server's notice of a departure raises a brief suspicion if it overtakes the goodbye.
      const isLost = silentSince !== undefined && Date.now() - silentSince >= suspectAfterMs;
      this.#add({ kind: isLost ? 'lost' : 'left', identity }, silentSince);
    }
    this.#suspectedAt = new Map(
      after
        .filter(({ status }) => status === 'suspect')
        .map(({ peer }) => [peer, this.#suspectedAt.get(peer) ?? Date.now()]),
    );
    evictOldest(this.#departures, groupMembersMax);
  }

  /** Members that turn up in a new neighbour have not left: the group was split. */
  #detectSplit(): void {
    if (this.#groups === undefined || this.#departures.size === 0) return;
    for (const { group: other, members } of this.#groups.neighbours) {
      const known = this.#known.get(other);
      for (const { peer } of members) {
        const departure = this.#departures.get(peer);
        if (known === undefined || departure === undefined) continue;
        this.#departures.delete(peer);
        if (Math.abs(known.firstSeenAt - departure.at) > regroupingMs) continue;
        this.#retract(
          (event) =>
            (event.kind === 'left' || event.kind === 'lost') &&
            event.identity === departure.identity,
        );
        if (!known.isSplitOff) this.#add({ kind: 'split', group: this.#groups.group, other });
        known.isSplitOff = true;
      }
    }
  }

  #remember(group: GroupId): KnownGroup {
    const known = this.#known.get(group) ?? {
      firstSeenAt: Date.now(),
      isCutOff: false,
      wasReached: false,
      isSplitOff: false,
    };
    this.#known.delete(group);
    evictOldest(this.#known.set(group, known), groupsRememberedMax);
    return known;
  }

  #add(change: NetworkChange, at = Date.now()): void {
    this.update((history) => withEvent(history, { ...change, at }));
  }

  /** Removes recent events that have turned out to be part of a split or merge. */
  #retract(matches: (event: NetworkEvent) => boolean): void {
    const since = Date.now() - regroupingMs;
    this.update((history) => history.filter((event) => event.at < since || !matches(event)));
  }
}
