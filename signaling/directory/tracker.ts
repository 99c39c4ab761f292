// The tracker: soft state that tells a tab which groups to contact. It has no sockets or clock of
// its own, so the simulators run it too. Entries belong to peers, not groups: they follow a peer
// through merges and splits, and end with its socket.
import type { GroupId, PeerId } from '../../web/lib/ids.ts';
import { sample } from '../../web/lib/collections/random-sample.ts';
import { TokenBucket, type Rate } from '../../web/lib/async/token-bucket.ts';
import { contactsMax, groupMembersMax } from '../../web/protocol/contracts/groups.ts';
import {
  censusOf,
  groupCountMax,
  sumOfStats,
  type Census,
  type GroupStats,
} from '../../web/protocol/contracts/census.ts';
import { sampledGroupsMax, type GroupContacts } from '../../web/protocol/contracts/tracker.ts';
import {
  dormantNetworkOf,
  isDormantNetwork,
  keysPerPeerMax,
  wokenMax,
  type Announcement,
  type TrackerQuery,
  type TrackerRequest,
  type TrackerResult,
} from '../../web/protocol/signaling/tracker.ts';
import type { MachineTab } from '../../web/protocol/donors/machines.ts';
import {
  listedTabsMax,
  type Listing,
  type ListingRequest,
} from '../../web/protocol/contracts/roster-listing.ts';
import { ReportBoard } from './report-board.ts';
import { selectGroups, surveyOf, type NetworkSurvey, type RosterGroup } from './roster-groups.ts';
import { DemandFeed, type DemandFeedHost } from './demand-feed.ts';
import type { ServerLimits } from '../limits.ts';

/**
 * Each server elects this many of its own clients in a group, so no agreement between servers is
 * needed.
 */
const announcersPerGroup = 3;
/** Enough holders of a key to span a full sample of groups. */
const holdersExaminedMax = (sampledGroupsMax + 1) * groupMembersMax;
/** A census is far larger than its request. */
const censusRate: Rate = { burst: 5, perSecond: 1 };
/** So is a listing. This counts its rows and entries, and `surveyCost` for each query of the roster. */
const listingRate: Rate = { burst: 16 * listedTabsMax, perSecond: 3 * listedTabsMax };
const surveyCost = listedTabsMax / 2;
/** Every open page asks for the totals, so those of a large network are shared for this long. */
const surveyReusedMs = 1_000;

/** The directory's groups, including the members that do not use the tracker. */
export interface GroupRoster {
  groupsOf(network: string): readonly GroupId[];
  membersOf(network: string, group: GroupId): readonly MachineTab[];
  /** The group that absorbed `group`, if that is still known. */
  successorOf(network: string, group: GroupId): GroupId | undefined;
}

export interface TrackerHost extends DemandFeedHost {
  readonly roster: GroupRoster;
  readonly limits: Pick<
    ServerLimits,
    'trackerKeysMax' | 'trackerKeysPerAddressMax' | 'trackerKeysGuaranteed'
  >;
  /** Receives each accepted change of this server's clients. */
  replicate?(peer: PeerId, change: Announcement): void;
}

interface PlacedPeer {
  readonly peer: PeerId;
  readonly network: string;
  readonly group: GroupId;
}

interface Network {
  readonly name: string;
  readonly holders: Map<string, Client[]>;
  readonly feed: DemandFeed;
  clients: number;
  survey?: NetworkSurvey & { readonly at: number };
}

interface Client {
  readonly peer: PeerId;
  readonly network: Network;
  /** undefined for a client of another server, which enforces its quotas. */
  readonly address: string | undefined;
  readonly keys: Set<string>;
  group: GroupId;
  elected: boolean;
  stats?: { readonly value: GroupStats; readonly at: number } | undefined;
  censusBucket?: TokenBucket;
  listingBucket?: TokenBucket;
}

export class Tracker {
  readonly #networks = new Map<string, Network>();
  readonly #clients = new Map<PeerId, Client>();
  readonly #keysByAddress = new Map<string, number>();
  readonly #reports = new ReportBoard(() => this.host.clock.now());
  #keyCount = 0;

  constructor(private readonly host: TrackerHost) {}

  /** The keys announced by this server's own clients. */
  get keyCount(): number {
    return this.#keyCount;
  }

  /**
   * Registers a peer that is already in the roster, replacing its earlier state. Omit `address` for
   * a client of another server.
   */
  connect({ peer, network: name, group }: PlacedPeer, address?: string): void {
    this.disconnect(peer);
    const network = this.#networks.get(name) ?? {
      name,
      holders: new Map(),
      feed: new DemandFeed(this.host),
      clients: 0,
    };
    this.#networks.set(name, network);
    network.clients++;
    this.#clients.set(peer, { peer, network, address, group, keys: new Set(), elected: false });
    this.#elect(network, group);
  }

  disconnect(peer: PeerId): void {
    const client = this.#clients.get(peer);
    if (client === undefined) return;
    const { network } = client;
    this.apply(peer, { remove: [...client.keys], demand: null });
    network.feed.unsubscribe(client);
    this.#clients.delete(peer);
    this.#reports.remove(peer);
    if (--network.clients === 0) this.#networks.delete(network.name);
    this.#elect(network, client.group);
  }

  /** Call after the roster has changed. */
  move(peer: PeerId, into: GroupId): void {
    const client = this.#clients.get(peer);
    if (client === undefined || client.group === into) return;
    for (const group of [client.group, into]) this.#elect(client.network, group);
    client.group = into;
    // A dormant tab's figures are its own, so they move with it.
    if (!isDormantNetwork(client.network.name)) client.stats = undefined;
    client.network.feed.refresh();
  }

  receive(peer: PeerId, request: TrackerRequest): void {
    const client = this.#clients.get(peer);
    if (client === undefined) return;
    switch (request.type) {
      case 'announce': {
        const { change } = request;
        this.apply(peer, change);
        const { add = [] } = change;
        this.host.replicate?.(peer, { ...change, add: add.filter((key) => client.keys.has(key)) });
        const rejected = add.filter((key) => !client.keys.has(key));
        if (rejected.length > 0) this.host.send(peer, { type: 'rejected', keys: rejected });
        return;
      }
      case 'subscribe':
        return request.subscribed
          ? client.network.feed.subscribe(client)
          : client.network.feed.unsubscribe(client);
      case 'query':
        return this.host.send(peer, {
          type: 'result',
          id: request.id,
          result: this.#query(client, request.query),
        });
    }
  }

  apply(peer: PeerId, change: Announcement): void {
    const { remove = [], add = [], demand, stats, report, watch, woken = [] } = change;
    const client = this.#clients.get(peer);
    if (client === undefined) return;
    for (const key of remove) this.#removeKey(client, key);
    for (const key of add) this.#addKey(client, key);
    if (demand !== undefined) client.network.feed.setDemand(client, demand);
    if (stats !== undefined) client.stats = { value: stats, at: this.host.clock.now() };
    if (report !== undefined) this.#reports.onReport(peer, report);
    for (const dormant of woken) this.host.send(dormant, { type: 'wake' });
    for (const watched of watch?.peers.filter((other) => this.#clients.has(other)) ?? []) {
      this.#reports.onAsked(watched);
      this.host.send(watched, { type: 'watched', everyMs: watch!.everyMs });
    }
  }

  /** The full state of this server's own clients. */
  snapshot(): { peer: PeerId; change: Announcement }[] {
    return [...this.#clients.values()]
      .filter(({ address }) => address !== undefined)
      .map((client) => ({
        peer: client.peer,
        change: {
          add: [...client.keys],
          demand: client.network.feed.demandOf(client),
          stats: client.stats?.value,
        },
      }));
  }

  #addKey(client: Client, key: string): void {
    if (client.keys.has(key) || !this.#hasQuota(client)) return;
    client.keys.add(key);
    const holders = client.network.holders.get(key);
    if (holders === undefined) client.network.holders.set(key, [client]);
    else holders.push(client);
    this.#charge(client, 1);
  }

  #removeKey(client: Client, key: string): void {
    if (!client.keys.delete(key)) return;
    const holders = client.network.holders.get(key)!;
    holders.splice(holders.indexOf(client), 1);
    if (holders.length === 0) client.network.holders.delete(key);
    this.#charge(client, -1);
  }

  #hasQuota({ address, keys }: Client): boolean {
    const { trackerKeysGuaranteed, trackerKeysMax, trackerKeysPerAddressMax } = this.host.limits;
    if (keys.size >= keysPerPeerMax) return false;
    if (address === undefined || keys.size < trackerKeysGuaranteed) return true;
    return (
      this.#keyCount < trackerKeysMax &&
      (this.#keysByAddress.get(address) ?? 0) < trackerKeysPerAddressMax
    );
  }

  #charge({ address }: Client, keys: number): void {
    if (address === undefined) return;
    this.#keyCount += keys;
    const count = (this.#keysByAddress.get(address) ?? 0) + keys;
    if (count === 0) this.#keysByAddress.delete(address);
    else this.#keysByAddress.set(address, count);
  }

  /**
   * Fills vacancies with the longest-standing members. Nobody is demoted, so a merge leaves no gap
   * in what is announced.
   */
  #elect(network: Network, group: GroupId): void {
    const local = this.#clientsIn(network, group).filter(({ address }) => address !== undefined);
    const candidates = local.filter(({ elected }) => !elected);
    const vacancies = announcersPerGroup - (local.length - candidates.length);
    for (const client of candidates.slice(0, Math.max(0, vacancies))) {
      client.elected = true;
      this.host.send(client.peer, { type: 'elected' });
    }
  }

  #clientsIn(network: Network, group: GroupId): Client[] {
    return this.host.roster
      .membersOf(network.name, group)
      .flatMap(({ peer }) => this.#clients.get(peer) ?? []);
  }

  #query(client: Client, query: TrackerQuery): TrackerResult {
    const { network } = client;
    switch (query.kind) {
      case 'lookup': {
        const groups = this.#groupsWith(network, query.key).filter(
          (group) => group !== client.group,
        );
        return {
          groups: sample(groups, sampledGroupsMax, this.host.random).map((group) =>
            this.#contacts(network, group, query.key),
          ),
        };
      }
      case 'contacts': {
        const { roster } = this.host;
        const successor = roster.successorOf(network.name, query.group) ?? query.group;
        const live =
          roster.membersOf(network.name, successor).length > 0
            ? successor
            : this.#groupsWith(network, query.successorKey)[0];
        return { groups: live === undefined ? [] : [this.#contacts(network, live)] };
      }
      case 'wake': {
        const holders = this.#networks.get(dormantNetworkOf(network.name))?.holders;
        const matches = new Set(
          query.keys.flatMap((key) => holders?.get(key)?.slice(0, holdersExaminedMax) ?? []),
        );
        const woken = sample(matches, wokenMax, this.host.random).map(({ peer }) => peer);
        this.apply(client.peer, { woken });
        if (woken.length > 0) this.host.replicate?.(client.peer, { woken });
        return { woken };
      }
      case 'census':
        client.censusBucket ??= new TokenBucket(censusRate, () => this.host.clock.now());
        return client.censusBucket.take() ? { census: this.#census(network) } : {};
      case 'totals':
      case 'listing':
        return this.#queryRoster(client, query);
    }
  }

  #groupsWith(network: Network, key: string): GroupId[] {
    return [
      ...new Set(
        sample(network.holders.get(key) ?? [], holdersExaminedMax, this.host.random).map(
          ({ group }) => group,
        ),
      ),
    ];
  }

  /**
   * Random members: first those that announce `key`, then other clients of the tracker, then older
   * tabs.
   */
  #contacts(network: Network, group: GroupId, key = ''): GroupContacts {
    const rank = (peer: PeerId) => {
      const client = this.#clients.get(peer);
      return client === undefined ? 2 : client.keys.has(key) ? 0 : 1;
    };
    const peers = this.host.roster.membersOf(network.name, group).map(({ peer }) => peer);
    const ranked = sample(peers, peers.length, this.host.random).toSorted(
      (a, b) => rank(a) - rank(b),
    );
    return { group, contacts: ranked.slice(0, contactsMax) };
  }

  #census({ name }: Network): Census {
    return censusOf(
      this.#activeGroups(name).map(({ group, tabs, stats }) => ({
        group,
        members: tabs.length,
        stats,
      })),
    );
  }

  /** Each has the figures of the member that reported last. */
  #activeGroups(network: string): RosterGroup[] {
    const { roster } = this.host;
    return roster.groupsOf(network).map((group) => {
      const tabs = roster.membersOf(network, group);
      const [latest] = tabs
        .flatMap(({ peer }) => this.#clients.get(peer)?.stats ?? [])
        .toSorted((a, b) => b.at - a.at);
      return { group, isDormant: false, tabs, stats: latest?.value ?? null };
    });
  }

  /** Only donors count. A visitor whose tab is dormant has left, as far as others can tell. */
  #dormantGroups(network: string): RosterGroup[] {
    const { roster } = this.host;
    const name = dormantNetworkOf(network);
    const statsOf = ({ peer }: MachineTab) => this.#clients.get(peer)?.stats?.value ?? null;
    return roster.groupsOf(name).flatMap((group) => {
      const tabs = roster
        .membersOf(name, group)
        .filter((tab) => statsOf(tab)?.donors === 1)
        .map((tab) => ({ ...tab, isDormant: true }));
      if (tabs.length === 0) return [];
      const { cores } = sumOfStats(tabs.map(statsOf));
      const stats = {
        donors: tabs.length,
        cores: Math.min(cores, groupCountMax),
        busy: 0,
        jobs: 0,
      };
      return { group, isDormant: true, tabs, stats };
    });
  }

  #survey(network: Network): NetworkSurvey {
    const { name, survey: last } = network;
    const at = this.host.clock.now();
    if (last !== undefined && !last.isListedWhole && at - last.at < surveyReusedMs) return last;
    const groups = [...this.#activeGroups(name), ...this.#dormantGroups(name)].filter(
      ({ tabs }) => tabs.length > 0,
    );
    network.survey = { ...surveyOf(groups), at };
    return network.survey;
  }

  /** The result is empty if the client has asked for too much. */
  #queryRoster(
    client: Client,
    query: Extract<TrackerQuery, { kind: 'totals' | 'listing' }>,
  ): TrackerResult {
    const bucket = (client.listingBucket ??= new TokenBucket(listingRate, () =>
      this.host.clock.now(),
    ));
    // Among dormant tabs, a listing would reveal the visitors that `#dormantGroups` leaves out.
    if (isDormantNetwork(client.network.name) || !bucket.take(surveyCost)) return {};
    const survey = this.#survey(client.network);
    if (query.kind === 'totals') return { totals: survey.totals };
    const listing = this.#listing(client, survey, query);
    bucket.reserve(listing.groups.length + listing.changed.length);
    return { listing };
  }

  #listing(client: Client, survey: NetworkSurvey, { opened, since }: ListingRequest): Listing {
    const { rows, tabs } = selectGroups(survey, [client.group, ...opened]);
    const watch = this.#reports.dueWatch(tabs);
    this.apply(client.peer, { watch });
    if (watch.peers.length > 0) this.host.replicate?.(client.peer, { watch });
    return { totals: survey.totals, groups: rows, ...this.#reports.read(tabs, since) };
  }
}
