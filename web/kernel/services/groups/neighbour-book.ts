// The table of neighbouring groups, fed by the directory, by this tab's own bridge sessions and by reports from the group's other bridges. Pure: callers pass in the time.
//
// Any peer may lie. So a source is kept while it is live, own sessions outrank reports, and only members that could be elected are trusted as bridges. A liar who comes first only causes wasted dials.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import { bridgeOrder } from '../../lib/group-rings.ts';
import type { GroupId, PeerId } from '../../lib/ids.ts';
import { groupNameOf } from '../../lib/names.ts';
import { hash53, rankByRendezvous } from '../../lib/rendezvous.ts';
import { bridgeLostMs, bridgesPerNeighbour, neighbourForgottenMs, neighbourNewsEveryMs, neighboursMin } from '../../limits.ts';
import {
  detailsOfAnother,
  neighboursMax,
  type BridgeLink,
  type BridgeWords,
  type DetailsChange,
  type GroupDetails,
  type GroupLoad,
  type Neighbour,
  type NeighbourNews,
} from '../../protocol/contracts/groups.ts';
import { Expectations } from './bridges.ts';
import { changedBy, changeOf } from './details-change.ts';
import { roughly, statesOf } from './load.ts';

/** The elected bridges and their next substitutes are trusted. */
const believedRanks = bridgesPerNeighbour + 2;
/** A bridge's report expires after two missed updates. */
const tellingLastsMs = 2.5 * neighbourNewsEveryMs;
/** How many versions of a neighbour's details are cached for computing deltas, including the current one. */
const versionsKept = 4;
/** Limit on neighbours that the directory does not list. */
const unlistedMax = 2;
/** Unlisted groups are adopted when too few listed ones have been reachable for this long. */
export const adoptAfterMs = 5_000;
/** An adopted group that is not reached within this time is evicted. */
const adoptedForMs = 20_000;

/** A session with a peer of another group. */
export interface Talk {
  readonly group: GroupId;
  readonly sinceWall: number;
  heardAt: number;
  /** The version of this group's details that the peer has. */
  has: string | null;
}

interface Telling {
  /** The remote peers that the bridge reaches, each with the local wall time of its first report. */
  readonly there: Map<PeerId, number>;
  readonly at: number;
}

export interface Entry {
  readonly group: GroupId;
  readonly addedAt: number;
  /** Whether the directory lists the group. */
  listed: boolean;
  contacts: readonly PeerId[];
  details: GroupDetails | undefined;
  /** The members in `details`. */
  peers: readonly PeerId[];
  version: string | null;
  /** Recent versions of the details, oldest first, each with a lazily computed delta to the current one. */
  readonly versions: Map<string, { readonly details: GroupDetails; change?: DetailsChange }>;
  /** The peer that supplied the details. */
  source: PeerId | undefined;
  load: GroupLoad;
  /** The encoded state of each of `details.members`, from the same source. */
  states: string;
  /** -Infinity if the group was never reached. */
  heardAt: number;
  /** Keyed by the local bridge that sent the report. */
  readonly reports: Map<PeerId, Telling>;
  readonly election: Expectations;
  /** Bridge orders of all local members, the alive local members, and the neighbour's members. */
  readonly orders: { readonly here: KeptOrder; readonly alive: KeptOrder; readonly there: KeptOrder };
}

/** Memoises a bridge order, which is read many times between membership changes. */
class KeptOrder {
  #pair = '';
  #of: readonly PeerId[] | undefined;
  #order: readonly PeerId[] = [];

  /** `members` is compared by reference. */
  get(a: GroupId, b: GroupId, members: readonly PeerId[]): readonly PeerId[] {
    const pair = a + b;
    if (this.#of !== members || this.#pair !== pair) this.#order = bridgeOrder(a, b, members);
    this.#of = members;
    this.#pair = pair;
    return this.#order;
  }
}

export const versionOf = (details: GroupDetails) => hash53(JSON.stringify(details)).toString(16);

export class NeighbourBook {
  readonly entries = new Map<GroupId, Entry>();
  readonly talks = new Map<PeerId, Talk>();
  #group: GroupId;
  /** Members of this group that are not gone, this tab included. */
  #members: ReadonlySet<PeerId> = new Set();
  #memberList: readonly PeerId[] = [];
  /** The members that are not suspected. */
  #alive: readonly PeerId[] = [];
  /** Peers with a direct link to this tab. A peer reached through a relay is no bridge: it would be lost with the relay. */
  #open: ReadonlySet<PeerId> = new Set();
  #lackingSince: number | undefined;

  constructor(
    private readonly self: PeerId,
    group: GroupId,
  ) {
    this.#group = group;
  }

  /** Returns false if nothing has changed. */
  within(group: GroupId, members: ReadonlySet<PeerId>, alive: readonly PeerId[]): boolean {
    const list = [...members];
    if (group === this.#group && sameList(list, this.#memberList) && sameList(alive, this.#alive)) return false;
    if (group !== this.#group) for (const entry of this.entries.values()) entry.reports.clear();
    this.#group = group;
    this.#members = members;
    this.#memberList = list;
    this.#alive = alive;
    this.entries.delete(group);
    for (const [peer, talk] of this.talks) if (talk.group === group || members.has(peer)) this.talks.delete(peer);
    for (const entry of this.entries.values()) for (const peer of entry.reports.keys()) if (!members.has(peer)) entry.reports.delete(peer);
    return true;
  }

  listed(neighbours: readonly { readonly group: GroupId; readonly contacts: readonly PeerId[] }[], now: number): void {
    // Unlist first, so that new groups can replace those that were dropped.
    const named = new Set(neighbours.map(({ group }) => group));
    for (const entry of this.entries.values()) entry.listed &&= named.has(entry.group);
    for (const { group, contacts } of neighbours) {
      const entry = this.#take(group, now, true);
      if (entry === undefined) continue;
      entry.listed = true;
      entry.contacts = contacts;
    }
  }

  /** Handles a message from a peer of another group. False if the table has no capacity for that group. */
  spoke(peer: PeerId, { group, load, states, version, details, have }: BridgeWords, now: number, wall: number): boolean {
    const entry = group === this.#group ? undefined : this.#take(group, now, false);
    if (entry === undefined) return false;
    const talk = this.talks.get(peer);
    if (talk === undefined || talk.group !== group) this.talks.set(peer, { group, sinceWall: wall, heardAt: now, has: have });
    else {
      talk.heardAt = now;
      talk.has = have;
    }
    entry.heardAt = now;
    entry.load = load;
    this.#accept(entry, peer, version, details, now);
    if (entry.source === peer) entry.states = states;
    return true;
  }

  /** Handles a report from `here`, a member of this group, about the neighbours that it bridges to. */
  told(here: PeerId, news: readonly NeighbourNews[], now: number, wall: number): void {
    if (!this.#members.has(here) || here === this.self) return;
    for (const { group, there, heardMsAgo, load, states, version, details, change } of news) {
      if (group === this.#group) continue;
      const known = this.entries.get(group);
      const order = known?.orders.here.get(this.#group, group, this.#memberList) ?? bridgeOrder(this.#group, group, this.#memberList);
      const rank = order.indexOf(here);
      if (rank < 0 || rank >= believedRanks) continue;
      const entry = this.#take(group, now, false);
      if (entry === undefined) continue;
      const before = entry.reports.get(here)?.there;
      entry.reports.set(here, { there: new Map(there.map((peer) => [peer, before?.get(peer) ?? wall])), at: now });
      if (there.length === 0) continue;
      const heardAt = now - heardMsAgo;
      if (heardAt > entry.heardAt) entry.load = load;
      entry.heardAt = Math.max(entry.heardAt, heardAt);
      // If this tab lacks the delta's base version, its reply says so and the bridge sends the full details.
      const whole =
        details ??
        (change !== null && entry.details !== undefined && entry.version === change.of ? changedBy(change, entry.details) : null);
      this.#accept(entry, here, version, whole ?? null, now);
      // States are in the order of the members of the version that they come with.
      if (entry.source === here && entry.version === version) entry.states = states;
    }
  }

  /** The delta of `group` from version `has` to version `to`. Undefined if the full details must be sent. */
  changeSince(group: GroupId, has: string | undefined, to: string): DetailsChange | undefined {
    const { versions, version, details } = this.entries.get(group) ?? {};
    const kept = has === undefined ? undefined : versions?.get(has);
    // The details may have changed since the report was built.
    if (kept === undefined || details === undefined || version !== to) return undefined;
    return (kept.change ??= changeOf(has!, kept.details, details));
  }

  #accept(entry: Entry, source: PeerId, version: string, details: GroupDetails | null, now: number): void {
    if (details === null || this.#keepsToAnother(entry, source, now)) return;
    entry.source = source;
    entry.version = version;
    entry.details = details;
    entry.peers = details.members.map(({ peer }) => peer);
    this.#keepVersion(entry, version, details);
  }

  /** Only bridges send deltas, so only they cache old versions. */
  #keepVersion({ group, versions }: Entry, version: string, details: GroupDetails): void {
    if (![...this.talks.values()].some((talk) => talk.group === group)) return versions.clear();
    versions.delete(version);
    for (const kept of versions.values()) delete kept.change;
    versions.set(version, { details });
    forgetOldest(versions, versionsKept);
  }

  /** Whether a live source other than `source` takes precedence. A direct session outranks a bridge's report. */
  #keepsToAnother(entry: Entry, source: PeerId, now: number): boolean {
    const current = entry.source;
    if (current === undefined || current === source || !this.#speaks(entry, current, now)) return false;
    return this.talks.has(current) || !this.talks.has(source);
  }

  /** This tab's details version for each group in a report from `here`; `detailsOfAnother` where it uses another source. */
  versionsHere(here: PeerId, news: readonly NeighbourNews[], now: number): { readonly group: GroupId; readonly version: string }[] {
    return news.flatMap(({ group }) => {
      const entry = this.entries.get(group);
      if (entry === undefined) return [];
      const has = this.#keepsToAnother(entry, here, now) ? detailsOfAnother : entry.version;
      return has === null ? [] : [{ group, version: has }];
    });
  }

  #speaks(entry: Entry, source: PeerId, now: number): boolean {
    const talk = this.talks.get(source);
    if (talk?.group === entry.group) return now - talk.heardAt < bridgeLostMs;
    return this.#works(entry, source, now);
  }

  #works(entry: Entry, here: PeerId, now: number): boolean {
    const telling = entry.reports.get(here);
    return telling !== undefined && telling.there.size > 0 && now - telling.at < tellingLastsMs && this.#alive.includes(here);
  }

  /** Sets the peers that this tab has direct links to. */
  links(open: ReadonlySet<PeerId>): void {
    this.#open = open;
    for (const peer of this.talks.keys()) if (!open.has(peer)) this.talks.delete(peer);
  }

  heardThere(group: GroupId, now: number): PeerId[] {
    return [...this.talks].filter(([peer, talk]) => talk.group === group && this.hears(peer, now)).map(([peer]) => peer);
  }

  /** Whether the peer has recently sent a message and has a direct link. */
  hears(peer: PeerId, now: number): boolean {
    const talk = this.talks.get(peer);
    return talk !== undefined && now - talk.heardAt < bridgeLostMs && this.#open.has(peer);
  }

  bridges(entry: Entry, now: number): BridgeLink[] {
    const own = this.heardThere(entry.group, now).map((there) => ({ here: this.self, there, since: this.talks.get(there)!.sinceWall }));
    const others = [...entry.reports].filter(([here]) => this.#works(entry, here, now));
    return [...own, ...others.flatMap(([here, { there }]) => [...there].map(([peer, since]) => ({ here, there: peer, since })))];
  }

  isUp(entry: Entry, now: number): boolean {
    return this.heardThere(entry.group, now).length > 0 || [...entry.reports.keys()].some((here) => this.#works(entry, here, now));
  }

  /** This tab's rank among the bridges to the neighbour, from 0. Undefined if it is not elected. */
  rank(entry: Entry, now: number): number | undefined {
    const order = entry.orders.alive.get(this.#group, entry.group, this.#alive);
    const elected = entry.election.elects(this.self, order, (here) => this.#works(entry, here, now), now);
    return elected && this.isWanted(entry, now) ? order.indexOf(this.self) : undefined;
  }

  /** An unlisted group is needed only while too few others are reachable. */
  isWanted(entry: Entry, now: number): boolean {
    if (entry.listed) return true;
    const before = [...this.entries.values()].filter((other) => other !== entry && (other.listed || other.group < entry.group));
    return before.filter((other) => this.isUp(other, now)).length < neighboursMin;
  }

  /** The neighbour's members, in the order in which to dial them. */
  far(entry: Entry): PeerId[] {
    const order = entry.orders.there.get(this.#group, entry.group, entry.peers);
    // Newcomers are known only to the directory.
    return [...order, ...entry.contacts.filter((peer) => !entry.peers.includes(peer))];
  }

  /** Evicts silent unlisted groups, and adopts neighbours of neighbours while too few are reachable. */
  tick(now: number): void {
    for (const [peer, { heardAt }] of this.talks) if (now - heardAt >= neighbourForgottenMs) this.talks.delete(peer);
    const all = [...this.entries.values()];
    const up = all.filter((entry) => this.isUp(entry, now)).length;
    for (const entry of all) {
      const silent = now - Math.max(entry.heardAt, entry.addedAt);
      if (!entry.listed && silent >= (entry.heardAt === -Infinity ? adoptedForMs : neighbourForgottenMs)) this.entries.delete(entry.group);
    }
    if (up >= neighboursMin) this.#lackingSince = undefined;
    else this.#lackingSince ??= now;
    if (this.#lackingSince === undefined || now - this.#lackingSince < adoptAfterMs) return;
    const candidates = new Map(all.flatMap(({ details }) => details?.neighbours.map((it) => [it.group, it.contacts] as const) ?? []));
    for (const group of rankByRendezvous(this.#group, [...candidates.keys()])) {
      if (group === this.#group || this.entries.has(group) || candidates.get(group)!.length === 0) continue;
      const entry = this.#take(group, now, false);
      if (entry === undefined) return;
      entry.contacts = candidates.get(group)!;
    }
  }

  /** Changes whenever the table does, ignoring times and exact loads. */
  gist(now: number): string {
    const entries = [...this.entries.values()].map((entry) => [
      `${entry.group} ${entry.version} ${roughly(entry.load).join(' ')} ${this.heardThere(entry.group, now).join(' ')}`,
      ...[...entry.reports]
        .filter(([here]) => this.#works(entry, here, now))
        .map(([here, { there }]) => `${here} ${[...there.keys()].join(' ')}`),
    ]);
    return entries.flat().join('|');
  }

  /** Omits former neighbours whose bridges were closed on purpose, which would look unreachable. */
  view(now: number): Neighbour[] {
    return [...this.entries.values()]
      .filter((entry) => this.isUp(entry, now) || this.isWanted(entry, now))
      .toSorted((a, b) => (a.group < b.group ? -1 : 1))
      .map((entry) => {
        const bridges = this.bridges(entry, now).slice(0, 64);
        const members = [...(entry.details?.members ?? [])];
        return {
          group: entry.group,
          name: groupNameOf(entry.group),
          answersFor: [...(entry.details?.answersFor ?? [entry.group])],
          members,
          states: entry.states.length === members.length ? statesOf(entry.states) : [],
          bridges,
          up: bridges.length > 0,
          heardMsAgo: entry.heardAt === -Infinity ? null : now - entry.heardAt,
          ...entry.load,
        };
      });
  }

  /** Undefined if the table is full. A listed group may evict an unlisted one. */
  #take(group: GroupId, now: number, listed: boolean): Entry | undefined {
    const known = this.entries.get(group);
    if (known !== undefined || group === this.#group) return known;
    const unlisted = [...this.entries.values()].filter((entry) => !entry.listed);
    if (!listed && (unlisted.length >= unlistedMax || this.entries.size >= neighboursMax)) return undefined;
    if (this.entries.size >= neighboursMax) {
      const [first] = unlisted;
      if (first === undefined) return undefined;
      this.entries.delete(first.group);
    }
    const entry: Entry = {
      group,
      addedAt: now,
      listed,
      contacts: [],
      details: undefined,
      peers: [],
      version: null,
      versions: new Map(),
      source: undefined,
      load: { spareWorkers: 0, waitingFunctions: 0 },
      states: '',
      heardAt: -Infinity,
      reports: new Map(),
      election: new Expectations(),
      orders: { here: new KeptOrder(), alive: new KeptOrder(), there: new KeptOrder() },
    };
    this.entries.set(group, entry);
    return entry;
  }
}

const sameList = (a: readonly PeerId[], b: readonly PeerId[]) => a.length === b.length && a.every((peer, i) => peer === b[i]);
