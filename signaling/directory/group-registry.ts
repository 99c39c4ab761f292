// Assigns peers to groups and decides which groups are neighbours. It has no sockets or clock of
// its own. Networks are isolated from each other.
import { createHash } from 'node:crypto';
import { evictOldest } from '../../web/lib/collections/evict-oldest.ts';
import { bridgeOrder, GroupRings } from '../../web/lib/distributed/group-rings.ts';
import type { GroupId, IdentityId, PeerId, StoreId } from '../../web/lib/ids.ts';
import { publicNetwork } from '../../web/lib/identity/network-key-derivation.ts';
import { groupAliasesMax, contactsMax } from '../../web/protocol/contracts/groups.ts';
import { isNear, unknownLocation, distantMembers, type NetworkLocation } from './proximity.ts';
import { chooseHalf, chooseMerge, SizeHistory } from './regrouping.ts';

export interface DirectoryMember {
  readonly peer: PeerId;
  readonly store: StoreId | null;
  readonly identity: IdentityId;
  readonly network: string;
  readonly group: GroupId;
  readonly place: NetworkLocation;
}

export interface GroupJoinRequest {
  readonly network: string;
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly store: StoreId | null;
  readonly lastGroup: GroupId | null;
  /** If absent, the peer counts as near every other peer. */
  readonly place?: NetworkLocation;
}

export interface GroupLimits {
  readonly groupPeersMax: number;
  readonly mergeAfterMs: number;
  readonly splitAfterMs: number;
  readonly farMs: number;
  readonly networksMax: number;
  readonly groupsPerNetworkMax: number;
  readonly storesRememberedMax: number;
}

export type GroupPlacement =
  | {
      readonly kind: 'placed';
      readonly member: DirectoryMember;
      readonly others: readonly DirectoryMember[];
      readonly replaced: DirectoryMember | undefined;
    }
  /** Another identity holds this peer id. */
  | { readonly kind: 'taken' }
  /** The limit on networks or groups is reached. */
  | { readonly kind: 'full' };

/** A completed merge or split: the members in `moved` have changed group. */
export interface Regrouping {
  readonly network: string;
  readonly kind: 'merged' | 'split';
  readonly from: GroupId;
  readonly into: GroupId;
  readonly moved: readonly DirectoryMember[];
}

/** A pending merge or split. `peers` are the members to move. */
export type RegroupingPlan = Omit<Regrouping, 'moved'> & { readonly peers: readonly PeerId[] };

/** [network, group, group]. */
type Pairs = [string, GroupId, GroupId][];
/** Past merges (which group absorbed which) and splits (which groups are halves of one). */
export interface RegroupHistory {
  readonly absorbed: Pairs;
  readonly halves: Pairs;
}

/** A group's neighbours and the groups it absorbed, as the directory's frames carry them. */
export interface GroupNeighbourhood {
  readonly absorbed: GroupId[];
  readonly neighbours: { group: GroupId; contacts: PeerId[] }[];
}

interface Group {
  readonly members: Map<PeerId, DirectoryMember>;
  readonly sizes: SizeHistory;
  /** Since when many of its members have been far from the rest. */
  mixedSince?: number | undefined;
}

interface Network {
  readonly groups: Map<GroupId, Group>;
  readonly rings: GroupRings;
}

/** How many absorbing groups are tracked, over all networks; the oldest are evicted. */
const absorbersMax = 4_096;
/** How many split halves are tracked, over all networks; the oldest are evicted. */
const halvesMax = 4_096;

/**
 * How large a group may grow through members who return to it. It is then split, rather than
 * scattering peers that belong together.
 */
export const groupPeersWithReturning = (groupPeersMax: number) =>
  Math.floor((groupPeersMax * 4) / 3);

/**
 * The groups of a network are numbered, and a group's id is computed from the network and the
 * number. So after a restart a newcomer lands in the group that earlier members are about to return
 * to, although nothing was written to disk.
 */
export function numberedGroupId(network: string, number: number): GroupId {
  return createHash('sha256')
    .update(JSON.stringify(['lull group v1', network, number]))
    .digest('hex')
    .slice(0, 32) as GroupId;
}

export class GroupRegistry {
  /** Empty groups and networks are removed. */
  readonly #networks = new Map<string, Network>();
  readonly #members = new Map<PeerId, DirectoryMember>();
  /** The last group of each store, least recently seen first. */
  readonly #lastGroupByStore = new Map<string, GroupId>();
  /** For each absorbed group, the group that absorbed it. The key is group and network. */
  readonly #absorbedBy = new Map<string, GroupId>();
  /** The reverse: for each group, the groups it absorbed and now stands in for, oldest first. */
  readonly #absorbed = new Map<string, GroupId[]>();
  /**
   * After a split, each half points to the other. Each has data that the other needs, so they stay
   * neighbours wherever the rings put them. The key is group and network.
   */
  readonly #halves = new Map<string, GroupId>();
  /** Groups whose neighbourhood may have changed since the last `takeChanged`. */
  readonly #changed = new Map<string, Set<GroupId>>();

  constructor(private readonly bounds: GroupLimits) {}

  counts(): { networks: number; groups: number; peers: number } {
    let groups = 0;
    for (const network of this.#networks.values()) groups += network.groups.size;
    return { networks: this.#networks.size, groups, peers: this.#members.size };
  }

  memberAt(peer: PeerId): DirectoryMember | undefined {
    return this.#members.get(peer);
  }

  membersOf(network: string, group: GroupId): readonly DirectoryMember[] {
    return [...(this.#networks.get(network)?.groups.get(group)?.members.values() ?? [])];
  }

  groupsOf(network: string): GroupId[] {
    return [...(this.#networks.get(network)?.groups.keys() ?? [])];
  }

  successorOf(network: string, group: GroupId): GroupId | undefined {
    return this.#absorbedBy.get(groupKey(network, group));
  }

  neighbourhoodOf(network: string, group: GroupId): GroupNeighbourhood {
    const near = this.#neighboursOf(network, group);
    return {
      absorbed: [...(this.#absorbed.get(groupKey(network, group)) ?? [])],
      neighbours: near.map((other) => {
        const peers = this.membersOf(network, other).map(({ peer }) => peer);
        return { group: other, contacts: bridgeOrder(group, other, peers).slice(0, contactsMax) };
      }),
    };
  }

  /** Returns and clears the groups whose neighbourhood may have changed. */
  takeChanged(): { network: string; group: GroupId }[] {
    const taken = [...this.#changed].flatMap(([network, groups]) =>
      [...groups].map((group) => ({ network, group })),
    );
    this.#changed.clear();
    return taken.filter(({ network, group }) => this.#networks.get(network)?.groups.has(group));
  }

  /**
   * Puts a peer into a group; its identity has been proven. A peer that joins again replaces
   * itself.
   */
  join(request: GroupJoinRequest, now: number): GroupPlacement {
    const before = this.#members.get(request.peer);
    if (before !== undefined && before.identity !== request.identity) return { kind: 'taken' };
    if (before !== undefined) this.leave(before, now);
    const group = this.#groupFor(
      request,
      before?.network === request.network ? before.group : null,
    );
    if (group === undefined) {
      if (before !== undefined) this.#insert(before, now);
      return { kind: 'full' };
    }
    return this.#place(request, group, before, now);
  }

  /**
   * Records a clearly lower round-trip time, since the first ping may have been delayed. Returns
   * the updated member, if any.
   */
  updateRoundTrip(peer: PeerId, ms: number): DirectoryMember | undefined {
    const member = this.#members.get(peer);
    // Ignore the jitter of a busy machine.
    if (member === undefined || member.place.ms - ms < this.bounds.farMs / 4) return undefined;
    const nearer = { ...member, place: { ...member.place, ms } };
    this.#members.set(peer, nearer);
    this.#networks.get(member.network)!.groups.get(member.group)!.members.set(peer, nearer);
    return nearer;
  }

  /** Puts a peer where another server has placed it. */
  addRemoteMember(
    request: Omit<GroupJoinRequest, 'lastGroup'>,
    group: GroupId,
    now: number,
  ): Extract<GroupPlacement, { kind: 'placed' }> {
    const before = this.#members.get(request.peer);
    if (before !== undefined) this.leave(before, now);
    return this.#place(
      request,
      this.#absorbedBy.get(groupKey(request.network, group)) ?? group,
      before,
      now,
    );
  }

  #place(
    request: Omit<GroupJoinRequest, 'lastGroup'>,
    group: GroupId,
    replaced: DirectoryMember | undefined,
    now: number,
  ): Extract<GroupPlacement, { kind: 'placed' }> {
    const { network, peer, identity, store, place = unknownLocation } = request;
    const member: DirectoryMember = { network, peer, identity, store, group, place };
    const others = this.membersOf(network, group);
    this.#insert(member, now);
    if (store !== null) this.#remember(network, identity, store, group);
    return { kind: 'placed', member, others, replaced };
  }

  /**
   * Returns the members who are left in the group. Does nothing for a member that has been
   * replaced.
   */
  leave(member: DirectoryMember, now: number): readonly DirectoryMember[] {
    const network = this.#networks.get(member.network);
    const group = network?.groups.get(member.group);
    if (network === undefined || group?.members.get(member.peer) !== member) return [];
    group.members.delete(member.peer);
    group.sizes.record(group.members.size, now);
    this.#members.delete(member.peer);
    this.#markChanged(member.network, member.group);
    if (group.members.size === 0) {
      network.groups.delete(member.group);
      network.rings.remove(member.group);
    }
    if (network.groups.size === 0) {
      this.#networks.delete(member.network);
      this.#changed.delete(member.network);
    }
    return [...group.members.values()];
  }

  /**
   * Splits groups that have been too large for long enough, and merges groups that could have been
   * one for long enough. In each network this does at most one split or one merge per call.
   */
  regroup(now: number): Regrouping[] {
    return [...this.#networks.keys()].flatMap((network) => {
      const plan = this.#planFor(network, now);
      return plan === undefined ? [] : [this.applyPlan(plan, now)];
    });
  }

  #planFor(name: string, now: number): RegroupingPlan | undefined {
    const { groups } = this.#networks.get(name)!;
    const peersOf = (members: readonly DirectoryMember[]) => members.map(({ peer }) => peer);
    const { groupPeersMax, splitAfterMs, farMs } = this.bounds;
    for (const [from, group] of groups) {
      const { sizes, members } = group;
      const far =
        members.size > (groupPeersMax * 2) / 3 ? distantMembers([...members.values()], farMs) : [];
      group.mixedSince = far.length < groupPeersMax / 3 ? undefined : (group.mixedSince ?? now);
      const isMixed = group.mixedSince !== undefined && now - group.mixedSince >= splitAfterMs;
      const leaving = isMixed
        ? far
        : sizes.isTooLarge(now)
          ? chooseHalf(from, this.membersOf(name, from))
          : [];
      const into = leaving.length === 0 ? undefined : this.#newGroup(name);
      if (into !== undefined)
        return { network: name, kind: 'split', from, into, peers: peersOf(leaving) };
    }
    if (groups.size < 2) return undefined;
    const sized = [...groups].flatMap(([group, { sizes }]) => {
      const peak = sizes.peak(now);
      return peak === undefined ? [] : [{ group, peak }];
    });
    const fits = (one: GroupId, other: GroupId) =>
      distantMembers([...this.membersOf(name, one), ...this.membersOf(name, other)], farMs).length <
      groupPeersMax / 6;
    const merge = chooseMerge(
      sized,
      (group) => this.#neighboursOf(name, group),
      groupPeersMax,
      fits,
    );
    return (
      merge && {
        network: name,
        kind: 'merged',
        ...merge,
        peers: peersOf(this.membersOf(name, merge.from)),
      }
    );
  }

  /** A merge moves all current members, including those that joined after it was planned. */
  applyPlan({ network, kind, from, into, peers }: RegroupingPlan, now: number): Regrouping {
    const current = this.membersOf(network, from);
    if (kind === 'split') {
      this.#pair(network, from, into);
      const leaving = new Set(peers);
      const moving = current.filter(({ peer }) => leaving.has(peer));
      return { network, kind, from, into, moved: this.#move(moving, into, now) };
    }
    this.#absorb(network, from, into);
    const other = this.#halves.get(groupKey(network, from));
    if (other !== undefined) this.#pair(network, into, other);
    return { network, kind, from, into, moved: this.#move(current, into, now) };
  }

  /** For a server that has just joined the cluster. */
  history(): RegroupHistory {
    const pairsOf = (from: ReadonlyMap<string, GroupId>): Pairs =>
      [...from].map(([key, group]) => [
        key.slice(key.indexOf('/') + 1),
        key.slice(0, key.indexOf('/')) as GroupId,
        group,
      ]);
    return { absorbed: pairsOf(this.#absorbedBy), halves: pairsOf(this.#halves) };
  }

  /**
   * Adopts the merges and splits that another server recorded and this one missed, and moves the
   * members of absorbed groups.
   */
  mergeHistory({ absorbed, halves }: RegroupHistory, now: number): Regrouping[] {
    const merged = absorbed
      .filter(
        ([network, from, into]) =>
          ![from, into].some((group) => this.#absorbedBy.has(groupKey(network, group))),
      )
      .map(([network, from, into]) =>
        this.applyPlan({ network, kind: 'merged', from, into, peers: [] }, now),
      );
    for (const [network, one, two] of halves) {
      if (![one, two].some((group) => this.#halves.has(groupKey(network, group))))
        this.#pair(network, one, two);
    }
    return merged.filter(({ moved }) => moved.length > 0);
  }

  /** Each group has only one other half, the latest. */
  #pair(network: string, one: GroupId, two: GroupId): void {
    this.#unpair(network, one);
    this.#unpair(network, two);
    if (one === two) return;
    this.#halves.set(groupKey(network, one), two).set(groupKey(network, two), one);
    evictOldest(this.#halves, halvesMax);
  }

  #unpair(network: string, group: GroupId): void {
    const other = this.#halves.get(groupKey(network, group));
    if (other === undefined) return;
    for (const one of [group, other]) {
      this.#halves.delete(groupKey(network, one));
      this.#markChanged(network, one);
    }
  }

  #neighboursOf(network: string, group: GroupId): readonly GroupId[] {
    const state = this.#networks.get(network);
    const near = state?.rings.neighboursOf(group) ?? [];
    const half = this.#halves.get(groupKey(network, group));
    // An empty half stays remembered, because its only tab may just be reloading.
    return half === undefined || state?.groups.has(half) !== true || near.includes(half)
      ? near
      : [...near, half];
  }

  #move(members: readonly DirectoryMember[], into: GroupId, now: number): DirectoryMember[] {
    return members.map((member) => {
      const moved = { ...member, group: into };
      this.leave(member, now);
      this.#insert(moved, now);
      if (moved.store !== null) this.#remember(moved.network, moved.identity, moved.store, into);
      return moved;
    });
  }

  /** The groups that `from` had absorbed move along with it; the oldest are evicted. */
  #absorb(network: string, from: GroupId, into: GroupId): void {
    const listOf = (group: GroupId) => this.#absorbed.get(groupKey(network, group)) ?? [];
    const all = [...listOf(into), ...listOf(from), from];
    this.#absorbed.delete(groupKey(network, from));
    this.#absorbed.delete(groupKey(network, into));
    this.#absorbed.set(groupKey(network, into), all.slice(-(groupAliasesMax - 1)));
    for (const group of all) this.#absorbedBy.set(groupKey(network, group), into);
    for (const evicted of all.slice(0, -(groupAliasesMax - 1)))
      this.#absorbedBy.delete(groupKey(network, evicted));
    for (const [oldest, groups] of this.#absorbed) {
      if (this.#absorbed.size <= absorbersMax) return;
      this.#absorbed.delete(oldest);
      for (const group of groups)
        this.#absorbedBy.delete(groupKey(oldest.slice(oldest.indexOf('/') + 1), group));
    }
  }

  /**
   * Tries in order: the peer's current group, its store's last group, the group it claims, the
   * non-full group with the most nearby members (the fullest on a tie), a new group.
   */
  #groupFor(request: GroupJoinRequest, current: GroupId | null): GroupId | undefined {
    const groups = this.#networks.get(request.network)?.groups;
    // Anyone can invent network names, so this limit never applies to the public network.
    if (
      groups === undefined &&
      request.network !== publicNetwork &&
      this.#networks.size >= this.bounds.networksMax
    )
      return undefined;
    const mayOpen = (groups?.size ?? 0) < this.bounds.groupsPerNetworkMax;
    const remembered =
      request.store === null
        ? undefined
        : this.#lastGroupByStore.get(storeKey(request.network, request.identity, request.store));
    const returningPeersMax = groupPeersWithReturning(this.bounds.groupPeersMax);
    for (const preferred of [current, remembered, request.lastGroup]) {
      if (preferred === undefined || preferred === null) continue;
      const target = this.#absorbedBy.get(groupKey(request.network, preferred)) ?? preferred;
      const size = groups?.get(target)?.members.size;
      if (size === undefined ? mayOpen : size < returningPeersMax) return target;
    }
    const { place = unknownLocation } = request;
    let best: { group: GroupId; near: number; size: number } | undefined;
    for (const [group, { members }] of groups ?? []) {
      const size = members.size;
      if (size >= this.bounds.groupPeersMax) continue;
      let near = 0;
      for (const member of members.values())
        if (isNear(member.place, place, this.bounds.farMs)) near++;
      if (best === undefined || near > best.near || (near === best.near && size > best.size))
        best = { group, near, size };
    }
    return best?.group ?? this.#newGroup(request.network);
  }

  /**
   * The group with the first number that is neither in use nor absorbed by another group; undefined
   * if the network has as many groups as allowed.
   */
  #newGroup(network: string): GroupId | undefined {
    const groups = this.#networks.get(network)?.groups;
    if ((groups?.size ?? 0) >= this.bounds.groupsPerNetworkMax) return undefined;
    for (let number = 0; ; number++) {
      const group = numberedGroupId(network, number);
      if (groups?.has(group) !== true && !this.#absorbedBy.has(groupKey(network, group)))
        return group;
    }
  }

  #insert(member: DirectoryMember, now: number): void {
    let network = this.#networks.get(member.network);
    if (network === undefined)
      this.#networks.set(
        member.network,
        (network = { groups: new Map(), rings: new GroupRings() }),
      );
    let group = network.groups.get(member.group);
    if (group === undefined) {
      network.groups.set(
        member.group,
        (group = { members: new Map(), sizes: new SizeHistory(this.bounds, now) }),
      );
      network.rings.add(member.group);
    }
    group.members.set(member.peer, member);
    group.sizes.record(group.members.size, now);
    this.#members.set(member.peer, member);
    this.#markChanged(member.network, member.group);
  }

  /**
   * A group that changes, appears or disappears also changes the neighbourhood of its neighbours.
   */
  #markChanged(network: string, group: GroupId): void {
    let changed = this.#changed.get(network);
    if (changed === undefined) this.#changed.set(network, (changed = new Set()));
    changed.add(group);
    for (const near of this.#neighboursOf(network, group)) changed.add(near);
  }

  /** The key includes the identity, so that nobody can move someone else's store by naming it. */
  #remember(network: string, identity: IdentityId, store: StoreId, group: GroupId): void {
    const key = storeKey(network, identity, store);
    this.#lastGroupByStore.delete(key);
    this.#lastGroupByStore.set(key, group);
    evictOldest(this.#lastGroupByStore, this.bounds.storesRememberedMax);
  }
}

const storeKey = (network: string, identity: IdentityId, store: StoreId) =>
  `${identity}/${store}/${network}`;
const groupKey = (network: string, group: GroupId) => `${group}/${network}`;
