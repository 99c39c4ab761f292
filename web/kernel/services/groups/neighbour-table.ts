// The table of neighbouring groups, fed by the directory, by this tab's own bridge sessions and by
// reports from the group's other bridges. Pure: callers pass in the time.
//
// Any peer may lie. So a source is kept while it is live, own sessions outrank reports, and only
// members that could be elected are trusted as bridges. A liar who comes first only causes wasted
// dials.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { bridgeOrder } from '../../../lib/distributed/group-rings.ts';
import type { GroupId, PeerId } from '../../../lib/ids.ts';
import { groupNameOf } from '../../../lib/identity/generated-names.ts';
import { hash53, rankByRendezvous } from '../../../lib/distributed/rendezvous-hashing.ts';
import {
  bridgeLostMs,
  bridgesPerNeighbour,
  neighbourEvictAfterMs,
  neighbourUpdateEveryMs,
  neighboursMin,
} from '../../../protocol/limits.ts';
import {
  detailsFromOtherBridge,
  neighboursMax,
  type BridgeLink,
  type BridgeReport,
  type DetailsChange,
  type GroupDetails,
  type GroupLoad,
  type Neighbour,
  type NeighbourUpdate,
} from '../../../protocol/contracts/groups.ts';
import { BridgeElection } from './bridge-election.ts';
import { applyDetailsChange, diffDetails } from './details-delta.ts';
import { loadMagnitudes, decodeMemberStates } from './group-load.ts';

/** The elected bridges and their next substitutes are trusted. */
const trustedRanks = bridgesPerNeighbour + 2;
/** A bridge's report expires after two missed updates. */
const reportTtlMs = 2.5 * neighbourUpdateEveryMs;
/**
 * How many versions of a neighbour's details are cached for computing deltas, including the current
 * one.
 */
const versionsMax = 4;
/** Limit on neighbours that the directory does not list. */
const unlistedMax = 2;
/** Unlisted groups are adopted when too few listed ones have been reachable for this long. */
export const adoptAfterMs = 5_000;
/** An adopted group that is not reached within this time is evicted. */
const adoptedForMs = 20_000;

/** A session with a peer of another group. */
export interface BridgeSession {
  readonly group: GroupId;
  readonly sinceWall: number;
  heardAt: number;
  /** The version of this group's details that the peer has. */
  has: string | null;
}

interface NeighbourReport {
  /**
   * The remote peers that the bridge reaches, each with the local wall time of its first report.
   */
  readonly there: Map<PeerId, number>;
  readonly at: number;
}

export interface NeighbourEntry {
  readonly group: GroupId;
  readonly addedAt: number;
  /** Whether the directory lists the group. */
  listed: boolean;
  contacts: readonly PeerId[];
  details: GroupDetails | undefined;
  /** The members in `details`. */
  peers: readonly PeerId[];
  version: string | null;
  /**
   * Recent versions of the details, oldest first, each with a lazily computed delta to the current
   * one.
   */
  readonly versions: Map<string, { readonly details: GroupDetails; change?: DetailsChange }>;
  /** The peer that supplied the details. */
  source: PeerId | undefined;
  load: GroupLoad;
  /** The encoded state of each of `details.members`, from the same source. */
  states: string;
  /** -Infinity if the group was never reached. */
  heardAt: number;
  /** Keyed by the local bridge that sent the report. */
  readonly reports: Map<PeerId, NeighbourReport>;
  readonly election: BridgeElection;
  /** Bridge orders of all local members, the alive local members, and the neighbour's members. */
  readonly orders: {
    readonly here: CachedBridgeOrder;
    readonly alive: CachedBridgeOrder;
    readonly there: CachedBridgeOrder;
  };
}

/** Memoises a bridge order, which is read many times between membership changes. */
class CachedBridgeOrder {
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

export const detailsVersionOf = (details: GroupDetails) =>
  hash53(JSON.stringify(details)).toString(16);

export class NeighbourTable {
  readonly entries = new Map<GroupId, NeighbourEntry>();
  readonly sessions = new Map<PeerId, BridgeSession>();
  #group: GroupId;
  /** Members of this group that are not gone, this tab included. */
  #members: ReadonlySet<PeerId> = new Set();
  #memberList: readonly PeerId[] = [];
  /** The members that are not suspected. */
  #alive: readonly PeerId[] = [];
  /**
   * Peers with a direct link to this tab. A peer reached through a relay is no bridge: it would be
   * lost with the relay.
   */
  #open: ReadonlySet<PeerId> = new Set();
  #lackingSince: number | undefined;

  constructor(
    private readonly self: PeerId,
    group: GroupId,
  ) {
    this.#group = group;
  }

  /** Returns false if nothing has changed. */
  setOwnGroup(group: GroupId, members: ReadonlySet<PeerId>, alive: readonly PeerId[]): boolean {
    const list = [...members];
    if (group === this.#group && sameList(list, this.#memberList) && sameList(alive, this.#alive))
      return false;
    if (group !== this.#group) for (const entry of this.entries.values()) entry.reports.clear();
    this.#group = group;
    this.#members = members;
    this.#memberList = list;
    this.#alive = alive;
    this.entries.delete(group);
    for (const [peer, session] of this.sessions)
      if (session.group === group || members.has(peer)) this.sessions.delete(peer);
    for (const entry of this.entries.values())
      for (const peer of entry.reports.keys()) if (!members.has(peer)) entry.reports.delete(peer);
    return true;
  }

  onDirectoryList(
    neighbours: readonly { readonly group: GroupId; readonly contacts: readonly PeerId[] }[],
    now: number,
  ): void {
    // Unlist first, so that new groups can replace those that were dropped.
    const named = new Set(neighbours.map(({ group }) => group));
    for (const entry of this.entries.values()) entry.listed &&= named.has(entry.group);
    for (const { group, contacts } of neighbours) {
      const entry = this.#getOrCreate(group, now, true);
      if (entry === undefined) continue;
      entry.listed = true;
      entry.contacts = contacts;
    }
  }

  /**
   * Handles a message from a peer of another group. False if the table has no capacity for that
   * group.
   */
  onBridgeMessage(
    peer: PeerId,
    { group, load, states, version, details, have }: BridgeReport,
    now: number,
    wall: number,
  ): boolean {
    const entry = group === this.#group ? undefined : this.#getOrCreate(group, now, false);
    if (entry === undefined) return false;
    const session = this.sessions.get(peer);
    if (session === undefined || session.group !== group)
      this.sessions.set(peer, { group, sinceWall: wall, heardAt: now, has: have });
    else {
      session.heardAt = now;
      session.has = have;
    }
    entry.heardAt = now;
    entry.load = load;
    this.#accept(entry, peer, version, details, now);
    if (entry.source === peer) entry.states = states;
    return true;
  }

  /**
   * Handles a report from `here`, a member of this group, about the neighbours that it bridges to.
   */
  onMemberReport(
    here: PeerId,
    updates: readonly NeighbourUpdate[],
    now: number,
    wall: number,
  ): void {
    if (!this.#members.has(here) || here === this.self) return;
    for (const { group, there, heardMsAgo, load, states, version, details, change } of updates) {
      if (group === this.#group) continue;
      const existing = this.entries.get(group);
      const order =
        existing?.orders.here.get(this.#group, group, this.#memberList) ??
        bridgeOrder(this.#group, group, this.#memberList);
      const rank = order.indexOf(here);
      if (rank < 0 || rank >= trustedRanks) continue;
      const entry = this.#getOrCreate(group, now, false);
      if (entry === undefined) continue;
      const before = entry.reports.get(here)?.there;
      entry.reports.set(here, {
        there: new Map(there.map((peer) => [peer, before?.get(peer) ?? wall])),
        at: now,
      });
      if (there.length === 0) continue;
      const heardAt = now - heardMsAgo;
      if (heardAt > entry.heardAt) entry.load = load;
      entry.heardAt = Math.max(entry.heardAt, heardAt);
      // If this tab lacks the delta's base version, its reply says so and the bridge sends the full
      // details.
      const complete =
        details ??
        (change !== null && entry.details !== undefined && entry.version === change.of
          ? applyDetailsChange(change, entry.details)
          : null);
      this.#accept(entry, here, version, complete ?? null, now);
      // States are in the order of the members of the version that they come with.
      if (entry.source === here && entry.version === version) entry.states = states;
    }
  }

  /**
   * The delta of `group` from version `has` to version `to`. Undefined if the full details must be
   * sent.
   */
  changeSince(group: GroupId, has: string | undefined, to: string): DetailsChange | undefined {
    const { versions, version, details } = this.entries.get(group) ?? {};
    const cached = has === undefined ? undefined : versions?.get(has);
    // The details may have changed since the report was built.
    if (cached === undefined || details === undefined || version !== to) return undefined;
    return (cached.change ??= diffDetails(has!, cached.details, details));
  }

  #accept(
    entry: NeighbourEntry,
    source: PeerId,
    version: string,
    details: GroupDetails | null,
    now: number,
  ): void {
    if (details === null || this.#prefersOtherSource(entry, source, now)) return;
    entry.source = source;
    entry.version = version;
    entry.details = details;
    entry.peers = details.members.map(({ peer }) => peer);
    this.#cacheVersion(entry, version, details);
  }

  /** Only bridges send deltas, so only they cache old versions. */
  #cacheVersion({ group, versions }: NeighbourEntry, version: string, details: GroupDetails): void {
    if (![...this.sessions.values()].some((session) => session.group === group))
      return versions.clear();
    versions.delete(version);
    for (const cached of versions.values()) delete cached.change;
    versions.set(version, { details });
    evictOldest(versions, versionsMax);
  }

  /**
   * Whether a live source other than `source` takes precedence. A direct session outranks a
   * bridge's report.
   */
  #prefersOtherSource(entry: NeighbourEntry, source: PeerId, now: number): boolean {
    const current = entry.source;
    if (current === undefined || current === source || !this.#isSourceLive(entry, current, now))
      return false;
    return this.sessions.has(current) || !this.sessions.has(source);
  }

  /**
   * This tab's details version for each group in a report from `here`; `detailsFromOtherBridge`
   * where it uses another source.
   */
  versionsFor(
    here: PeerId,
    updates: readonly NeighbourUpdate[],
    now: number,
  ): { readonly group: GroupId; readonly version: string }[] {
    return updates.flatMap(({ group }) => {
      const entry = this.entries.get(group);
      if (entry === undefined) return [];
      const has = this.#prefersOtherSource(entry, here, now)
        ? detailsFromOtherBridge
        : entry.version;
      return has === null ? [] : [{ group, version: has }];
    });
  }

  #isSourceLive(entry: NeighbourEntry, source: PeerId, now: number): boolean {
    const session = this.sessions.get(source);
    if (session?.group === entry.group) return now - session.heardAt < bridgeLostMs;
    return this.#isBridgeActive(entry, source, now);
  }

  #isBridgeActive(entry: NeighbourEntry, here: PeerId, now: number): boolean {
    const report = entry.reports.get(here);
    return (
      report !== undefined &&
      report.there.size > 0 &&
      now - report.at < reportTtlMs &&
      this.#alive.includes(here)
    );
  }

  /** Sets the peers that this tab has direct links to. */
  setLinks(open: ReadonlySet<PeerId>): void {
    this.#open = open;
    for (const peer of this.sessions.keys()) if (!open.has(peer)) this.sessions.delete(peer);
  }

  livePeersIn(group: GroupId, now: number): PeerId[] {
    return [...this.sessions]
      .filter(([peer, session]) => session.group === group && this.isLive(peer, now))
      .map(([peer]) => peer);
  }

  /** Whether the peer has recently sent a message and has a direct link. */
  isLive(peer: PeerId, now: number): boolean {
    const session = this.sessions.get(peer);
    return session !== undefined && now - session.heardAt < bridgeLostMs && this.#open.has(peer);
  }

  bridges(entry: NeighbourEntry, now: number): BridgeLink[] {
    const own = this.livePeersIn(entry.group, now).map((there) => ({
      here: this.self,
      there,
      since: this.sessions.get(there)!.sinceWall,
    }));
    const others = [...entry.reports].filter(([here]) => this.#isBridgeActive(entry, here, now));
    return [
      ...own,
      ...others.flatMap(([here, { there }]) =>
        [...there].map(([peer, since]) => ({ here, there: peer, since })),
      ),
    ];
  }

  isUp(entry: NeighbourEntry, now: number): boolean {
    return (
      this.livePeersIn(entry.group, now).length > 0 ||
      [...entry.reports.keys()].some((here) => this.#isBridgeActive(entry, here, now))
    );
  }

  /** This tab's rank among the bridges to the neighbour, from 0. Undefined if it is not elected. */
  rank(entry: NeighbourEntry, now: number): number | undefined {
    const order = entry.orders.alive.get(this.#group, entry.group, this.#alive);
    const elected = entry.election.elects(
      this.self,
      order,
      (here) => this.#isBridgeActive(entry, here, now),
      now,
    );
    return elected && this.isNeeded(entry, now) ? order.indexOf(this.self) : undefined;
  }

  /** An unlisted group is needed only while too few others are reachable. */
  isNeeded(entry: NeighbourEntry, now: number): boolean {
    if (entry.listed) return true;
    const before = [...this.entries.values()].filter(
      (other) => other !== entry && (other.listed || other.group < entry.group),
    );
    return before.filter((other) => this.isUp(other, now)).length < neighboursMin;
  }

  /** The neighbour's members, in the order in which to dial them. */
  dialOrder(entry: NeighbourEntry): PeerId[] {
    const order = entry.orders.there.get(this.#group, entry.group, entry.peers);
    // Newcomers are known only to the directory.
    return [...order, ...entry.contacts.filter((peer) => !entry.peers.includes(peer))];
  }

  /**
   * Evicts silent unlisted groups, and adopts neighbours of neighbours while too few are reachable.
   */
  tick(now: number): void {
    for (const [peer, { heardAt }] of this.sessions)
      if (now - heardAt >= neighbourEvictAfterMs) this.sessions.delete(peer);
    const all = [...this.entries.values()];
    const up = all.filter((entry) => this.isUp(entry, now)).length;
    for (const entry of all) {
      const silent = now - Math.max(entry.heardAt, entry.addedAt);
      if (
        !entry.listed &&
        silent >= (entry.heardAt === -Infinity ? adoptedForMs : neighbourEvictAfterMs)
      )
        this.entries.delete(entry.group);
    }
    if (up >= neighboursMin) this.#lackingSince = undefined;
    else this.#lackingSince ??= now;
    if (this.#lackingSince === undefined || now - this.#lackingSince < adoptAfterMs) return;
    const candidates = new Map(
      all.flatMap(
        ({ details }) => details?.neighbours.map((it) => [it.group, it.contacts] as const) ?? [],
      ),
    );
    for (const group of rankByRendezvous(this.#group, [...candidates.keys()])) {
      if (group === this.#group || this.entries.has(group) || candidates.get(group)!.length === 0)
        continue;
      const entry = this.#getOrCreate(group, now, false);
      if (entry === undefined) return;
      entry.contacts = candidates.get(group)!;
    }
  }

  /** Changes whenever the table does, ignoring times and exact loads. */
  fingerprint(now: number): string {
    const entries = [...this.entries.values()].map((entry) => [
      `${entry.group} ${entry.version} ${loadMagnitudes(entry.load).join(' ')} ${this.livePeersIn(entry.group, now).join(' ')}`,
      ...[...entry.reports]
        .filter(([here]) => this.#isBridgeActive(entry, here, now))
        .map(([here, { there }]) => `${here} ${[...there.keys()].join(' ')}`),
    ]);
    return entries.flat().join('|');
  }

  /** Omits former neighbours whose bridges were closed on purpose, which would look unreachable. */
  view(now: number): Neighbour[] {
    return [...this.entries.values()]
      .filter((entry) => this.isUp(entry, now) || this.isNeeded(entry, now))
      .toSorted((a, b) => (a.group < b.group ? -1 : 1))
      .map((entry) => {
        const bridges = this.bridges(entry, now).slice(0, 64);
        const members = [...(entry.details?.members ?? [])];
        return {
          group: entry.group,
          name: groupNameOf(entry.group),
          answersFor: [...(entry.details?.answersFor ?? [entry.group])],
          members,
          states: entry.states.length === members.length ? decodeMemberStates(entry.states) : [],
          bridges,
          up: bridges.length > 0,
          heardMsAgo: entry.heardAt === -Infinity ? null : now - entry.heardAt,
          ...entry.load,
        };
      });
  }

  /** Undefined if the table is full. A listed group may evict an unlisted one. */
  #getOrCreate(group: GroupId, now: number, listed: boolean): NeighbourEntry | undefined {
    const existing = this.entries.get(group);
    if (existing !== undefined || group === this.#group) return existing;
    const unlisted = [...this.entries.values()].filter((entry) => !entry.listed);
    if (!listed && (unlisted.length >= unlistedMax || this.entries.size >= neighboursMax))
      return undefined;
    if (this.entries.size >= neighboursMax) {
      const [first] = unlisted;
      if (first === undefined) return undefined;
      this.entries.delete(first.group);
    }
    const entry: NeighbourEntry = {
      group,
      addedAt: now,
      listed,
      contacts: [],
      details: undefined,
      peers: [],
      version: null,
      versions: new Map(),
      source: undefined,
      load: { spareWorkers: 0, waitingParts: 0 },
      states: '',
      heardAt: -Infinity,
      reports: new Map(),
      election: new BridgeElection(),
      orders: {
        here: new CachedBridgeOrder(),
        alive: new CachedBridgeOrder(),
        there: new CachedBridgeOrder(),
      },
    };
    this.entries.set(group, entry);
    return entry;
  }
}

const sameList = (a: readonly PeerId[], b: readonly PeerId[]) =>
  a.length === b.length && a.every((peer, i) => peer === b[i]);
