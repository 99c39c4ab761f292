// What this tab knows of the neighbouring groups: from the directory, from its own talks with their members, and from the bridges of its
// own group. Pure: events come in with their time, and a view is read out.
//
// Anybody may lie. So a source stays the source for as long as it speaks, this tab's own talks outrank what bridges tell, and only members
// whose turn it may be are believed as bridges. A liar who comes first costs dials that lead nowhere, and nothing else.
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

/** Besides the elected bridges, those that may stand in for them are believed. */
const believedRanks = bridgesPerNeighbour + 2;
/** How long a bridge's news counts: until two more messages should have come. */
const tellingLastsMs = 2.5 * neighbourNewsEveryMs;
/** How many versions of a neighbour's details are kept, the current one included, to tell others only what has changed. */
const versionsKept = 4;
/** How many groups are taken in at once that the directory does not name. */
const unlistedMax = 2;
/** When too few of the groups that the directory named were within reach for this long, others are taken in. */
export const adoptAfterMs = 5_000;
/** If nobody reaches such a group in this time, another gets its place. */
const adoptedForMs = 20_000;

/** A peer of another group that this tab exchanges news with. */
export interface Talk {
  readonly group: GroupId;
  readonly sinceWall: number;
  heardAt: number;
  /** The version of this group's details that the peer has. */
  has: string | null;
}

interface Telling {
  /** The peers that the bridge reaches there, each with when this was first told, by this tab's wall clock. */
  readonly there: Map<PeerId, number>;
  readonly at: number;
}

export interface Entry {
  readonly group: GroupId;
  readonly knownAt: number;
  /** Whether the directory names it. */
  listed: boolean;
  contacts: readonly PeerId[];
  details: GroupDetails | undefined;
  /** The members in `details`. */
  peers: readonly PeerId[];
  version: string | null;
  /** The last versions of the details, oldest first; each with what has changed since, once that was asked for. */
  readonly versions: Map<string, { readonly details: GroupDetails; change?: DetailsChange }>;
  /** Who told the details. */
  source: PeerId | undefined;
  load: GroupLoad;
  /** What each of `details.members` is doing, by the same source. */
  states: string;
  /** -Infinity if it was never heard. */
  heardAt: number;
  /** By the bridge of this group that told it. */
  readonly tellings: Map<PeerId, Telling>;
  readonly expectations: Expectations;
  /** The order of all members here, of those that answer, and of the members there. */
  readonly orders: { readonly here: KeptOrder; readonly alive: KeptOrder; readonly there: KeptOrder };
}

/** Remembers a bridge order, because it is asked for many times before the members change. */
class KeptOrder {
  #pair = '';
  #of: readonly PeerId[] | undefined;
  #order: readonly PeerId[] = [];

  /** `members` must be another array whenever the members have changed. */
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
  /** Those of them that answer. */
  #alive: readonly PeerId[] = [];
  /**
   * Peers that this tab has a link of its own to. One reached through a common neighbour is no bridge: it would be lost with that
   * neighbour.
   */
  #open: ReadonlySet<PeerId> = new Set();
  #lackingSince: number | undefined;

  constructor(
    private readonly self: PeerId,
    group: GroupId,
  ) {
    this.#group = group;
  }

  /** Sets this tab's group, its members, and those of them that answer. False if nothing has changed. */
  within(group: GroupId, members: ReadonlySet<PeerId>, alive: readonly PeerId[]): boolean {
    const list = [...members];
    if (group === this.#group && sameList(list, this.#memberList) && sameList(alive, this.#alive)) return false;
    if (group !== this.#group) for (const entry of this.entries.values()) entry.tellings.clear();
    this.#group = group;
    this.#members = members;
    this.#memberList = list;
    this.#alive = alive;
    this.entries.delete(group);
    for (const [peer, talk] of this.talks) if (talk.group === group || members.has(peer)) this.talks.delete(peer);
    for (const entry of this.entries.values())
      for (const peer of entry.tellings.keys()) if (!members.has(peer)) entry.tellings.delete(peer);
    return true;
  }

  /** Takes the directory's list. */
  listed(neighbours: readonly { readonly group: GroupId; readonly contacts: readonly PeerId[] }[], now: number): void {
    // Those no longer named come first, because they give up their places to new ones.
    const named = new Set(neighbours.map(({ group }) => group));
    for (const entry of this.entries.values()) entry.listed &&= named.has(entry.group);
    for (const { group, contacts } of neighbours) {
      const entry = this.#take(group, now, true);
      if (entry === undefined) continue;
      entry.listed = true;
      entry.contacts = contacts;
    }
  }

  /** `peer`, of another group, has spoken to this tab. False if there is no room for its group. */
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

  /** `here`, a member of this group, has told of the neighbours that it is a bridge to. */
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
      const before = entry.tellings.get(here)?.there;
      entry.tellings.set(here, { there: new Map(there.map((peer) => [peer, before?.get(peer) ?? wall])), at: now });
      if (there.length === 0) continue;
      const heardAt = now - heardMsAgo;
      if (heardAt > entry.heardAt) entry.load = load;
      entry.heardAt = Math.max(entry.heardAt, heardAt);
      // If this tab lacks the version that the change starts from, its answer says so, and it is told everything.
      const whole =
        details ??
        (change !== null && entry.details !== undefined && entry.version === change.of ? changedBy(change, entry.details) : null);
      this.#accept(entry, here, version, whole ?? null, now);
      // States are in the order of the members of the version that they come with.
      if (entry.source === here && entry.version === version) entry.states = states;
    }
  }

  /** What to tell of `group`, at version `to`, to somebody who has version `has`. Undefined if everything has to be told. */
  changeSince(group: GroupId, has: string | undefined, to: string): DetailsChange | undefined {
    const { versions, version, details } = this.entries.get(group) ?? {};
    const kept = has === undefined ? undefined : versions?.get(has);
    // The details may have changed again since the news was put together.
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

  /** Only bridges tell others of it, so only they keep old versions. */
  #keepVersion({ group, versions }: Entry, version: string, details: GroupDetails): void {
    if (![...this.talks.values()].some((talk) => talk.group === group)) return versions.clear();
    versions.delete(version);
    for (const kept of versions.values()) delete kept.change;
    versions.set(version, { details });
    forgetOldest(versions, versionsKept);
  }

  /** Whether somebody other than `source` is believed and still speaks. A peer that this tab talks to itself outranks a bridge. */
  #keepsToAnother(entry: Entry, source: PeerId, now: number): boolean {
    const current = entry.source;
    if (current === undefined || current === source || !this.#speaks(entry, current, now)) return false;
    return this.talks.has(current) || !this.talks.has(source);
  }

  /**
   * The versions of details that this tab has, of the groups that `here` has just told of; `detailsOfAnother` if it believes another
   * source.
   */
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
    const telling = entry.tellings.get(here);
    return telling !== undefined && telling.there.size > 0 && now - telling.at < tellingLastsMs && this.#alive.includes(here);
  }

  /** Sets the peers that this tab has links of its own to. */
  links(open: ReadonlySet<PeerId>): void {
    this.#open = open;
    for (const peer of this.talks.keys()) if (!open.has(peer)) this.talks.delete(peer);
  }

  /** The peers of `group` that this tab hears. */
  heardThere(group: GroupId, now: number): PeerId[] {
    return [...this.talks].filter(([peer, talk]) => talk.group === group && this.hears(peer, now)).map(([peer]) => peer);
  }

  /** Whether it was heard lately, over a link of this tab's own. */
  hears(peer: PeerId, now: number): boolean {
    const talk = this.talks.get(peer);
    return talk !== undefined && now - talk.heardAt < bridgeLostMs && this.#open.has(peer);
  }

  bridges(entry: Entry, now: number): BridgeLink[] {
    const own = this.heardThere(entry.group, now).map((there) => ({ here: this.self, there, since: this.talks.get(there)!.sinceWall }));
    const others = [...entry.tellings].filter(([here]) => this.#works(entry, here, now));
    return [...own, ...others.flatMap(([here, { there }]) => [...there].map(([peer, since]) => ({ here, there: peer, since })))];
  }

  isUp(entry: Entry, now: number): boolean {
    return this.heardThere(entry.group, now).length > 0 || [...entry.tellings.keys()].some((here) => this.#works(entry, here, now));
  }

  /** This tab's rank among the bridges to it, 0 the first. Undefined if it should not be one. */
  rank(entry: Entry, now: number): number | undefined {
    const order = entry.orders.alive.get(this.#group, entry.group, this.#alive);
    const elected = entry.expectations.elects(this.self, order, (here) => this.#works(entry, here, now), now);
    return elected && this.isWanted(entry, now) ? order.indexOf(this.self) : undefined;
  }

  /** A group that the directory does not name is kept only while too few others are within reach. */
  isWanted(entry: Entry, now: number): boolean {
    if (entry.listed) return true;
    const before = [...this.entries.values()].filter((other) => other !== entry && (other.listed || other.group < entry.group));
    return before.filter((other) => this.isUp(other, now)).length < neighboursMin;
  }

  /** Members of the neighbour, those to dial first at the front. */
  far(entry: Entry): PeerId[] {
    const order = entry.orders.there.get(this.#group, entry.group, entry.peers);
    // Newcomers are known only to the directory.
    return [...order, ...entry.contacts.filter((peer) => !entry.peers.includes(peer))];
  }

  /** Forgets groups that nobody names or hears, and takes in neighbours of neighbours while too few are within reach. */
  tick(now: number): void {
    for (const [peer, { heardAt }] of this.talks) if (now - heardAt >= neighbourForgottenMs) this.talks.delete(peer);
    const all = [...this.entries.values()];
    const up = all.filter((entry) => this.isUp(entry, now)).length;
    for (const entry of all) {
      const silent = now - Math.max(entry.heardAt, entry.knownAt);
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

  /** Short text that changes whenever what is known of the neighbours does, apart from times and exact loads. */
  gist(now: number): string {
    const entries = [...this.entries.values()].map((entry) => [
      `${entry.group} ${entry.version} ${roughly(entry.load).join(' ')} ${this.heardThere(entry.group, now).join(' ')}`,
      ...[...entry.tellings]
        .filter(([here]) => this.#works(entry, here, now))
        .map(([here, { there }]) => `${here} ${[...there.keys()].join(' ')}`),
    ]);
    return entries.flat().join('|');
  }

  /** Leaves out former neighbours whose bridges were given up on purpose, which would seem cut off. */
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

  /** The entry of `group`, made if there is room. A group that the directory names may take the place of one that it does not. */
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
      knownAt: now,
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
      tellings: new Map(),
      expectations: new Expectations(),
      orders: { here: new KeptOrder(), alive: new KeptOrder(), there: new KeptOrder() },
    };
    this.entries.set(group, entry);
    return entry;
  }
}

const sameList = (a: readonly PeerId[], b: readonly PeerId[]) => a.length === b.length && a.every((peer, i) => peer === b[i]);
