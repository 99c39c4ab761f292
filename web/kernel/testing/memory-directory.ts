// The signaling server's group directory in memory, driven by the clock. It places tabs in groups,
// returns a store to its group, and reports members and neighbours. A test can merge and split
// groups, and take the server down.
import { defaultServerLimits } from '../../../signaling/limits.ts';
import { Tracker, type TrackerHost } from '../../../signaling/directory/tracker.ts';
import { hexOf } from '../lib/bytes/bytes.ts';
import { bridgeOrder, GroupRings } from '../lib/distributed/group-rings.ts';
import { groupId, type GroupId, type PeerId, type StoreId } from '../lib/ids.ts';
import { groupPeersMax } from '../limits.ts';
import { contactsMax } from '../protocol/contracts/groups.ts';
import type {
  Clock,
  Directory,
  DirectoryEntry,
  DirectoryJoin,
  DirectoryListener,
  Neighbourhood,
  Random,
  TrackerListener,
} from '../platform.ts';
import { seededRandom } from './seeded-random.ts';

export interface MemoryDirectoryOptions {
  readonly groupPeersMax?: number;
  /** One way. Default 1. */
  readonly delayMs?: number;
  readonly siteVersion?: string;
  /** How long neighbourhood changes are batched. Default 1 000. */
  readonly neighboursEveryMs?: number;
  readonly trackerLimits?: TrackerHost['limits'];
  /** Checks the proof of identity; accepts every proof when absent. */
  readonly verify?: (
    join: DirectoryJoin,
    challenge: Uint8Array,
    proof: Uint8Array,
  ) => Promise<boolean>;
}

interface DirectorySession {
  readonly join: DirectoryJoin;
  readonly listener: DirectoryListener;
  tracker: TrackerListener | undefined;
  /** The tab's last group, to which it asks to return. */
  group: GroupId | null;
  state: 'waiting' | 'up' | 'down' | 'stopped' | 'crashed';
}

interface Group {
  readonly network: string;
  readonly members: Map<PeerId, DirectorySession>;
  readonly absorbed: GroupId[];
}

export class MemoryDirectory {
  readonly tracker: Tracker;
  readonly #tracked = new Map<PeerId, DirectorySession>();
  readonly #options: Required<Omit<MemoryDirectoryOptions, 'verify'>> &
    Pick<MemoryDirectoryOptions, 'verify'>;
  readonly #groups = new Map<GroupId, Group>();
  readonly #groupOfStore = new Map<StoreId, GroupId>();
  readonly #sessions = new Set<DirectorySession>();
  readonly #rings = new Map<string, GroupRings>();
  /** The neighbourhood last sent to each group, as JSON. */
  readonly #lastSent = new Map<GroupId, string>();
  #broadcastPending = false;
  #up = true;

  constructor(
    private readonly clock: Clock,
    private readonly random: Random,
    options: MemoryDirectoryOptions = {},
  ) {
    this.#options = {
      groupPeersMax,
      delayMs: 1,
      siteVersion: 'test',
      neighboursEveryMs: 1_000,
      trackerLimits: defaultServerLimits,
      ...options,
    };
    const groupsOf = (network: string) =>
      [...this.groups().keys()].filter((id) => this.#groups.get(id)!.network === network);
    this.tracker = new Tracker({
      clock,
      random: seededRandom('tracker'),
      limits: this.#options.trackerLimits,
      roster: {
        groupsOf,
        membersOf: (network, id) => {
          const group = this.#groups.get(id);
          return group?.network === network ? Array.from(group.members.values(), entryOf) : [];
        },
        successorOf: (network, id) =>
          [...this.#groups].find(
            ([, group]) => group.network === network && group.absorbed.includes(id),
          )?.[0],
      },
      send: (peer, frame) => {
        const session = this.#tracked.get(peer)!;
        this.#later(session, () => session.tracker?.frame(frame));
      },
    });
  }

  /** One tab's port. */
  directory(): Directory {
    let session: DirectorySession | undefined;
    let tracker: TrackerListener | undefined;
    return {
      tracker: {
        listen: (listener) => {
          tracker = listener;
          if (session !== undefined) session.tracker = listener;
        },
        send: (request) => {
          if (session?.state !== 'up') return;
          const { peer } = session.join;
          this.#later(session, () => this.tracker.receive(peer, request));
        },
      },
      start: (join, listener) => {
        if (session !== undefined) return;
        session = { join, listener, tracker, group: join.lastGroup, state: 'waiting' };
        this.#sessions.add(session);
        this.#connect(session);
      },
      stop: () => {
        if (session === undefined || session.state === 'stopped') return;
        this.#leave(session);
        session.state = 'stopped';
        this.#sessions.delete(session);
      },
    };
  }

  /**
   * Takes the server down. Every tab is notified, but gets no membership events. With `forget` the
   * server loses its state.
   */
  down(options: { readonly forget?: boolean } = {}): void {
    if (!this.#up) return;
    this.#up = false;
    for (const group of this.#groups.values()) group.members.clear();
    for (const peer of this.#tracked.keys()) this.tracker.disconnect(peer);
    this.#tracked.clear();
    this.#rings.clear();
    this.#lastSent.clear();
    if (options.forget ?? true) {
      this.#groups.clear();
      this.#groupOfStore.clear();
    }
    for (const session of this.#sessions) {
      if (session.state !== 'waiting' && session.state !== 'up') continue;
      session.state = 'down';
      this.#reportDown(session, 'The signaling server is unreachable; work continues.');
    }
  }

  /** Brings the server back: tabs reconnect and rejoin their groups. */
  up(): void {
    if (this.#up) return;
    this.#up = true;
    for (const session of this.#sessions) {
      if (session.state !== 'down') continue;
      session.state = 'waiting';
      this.#connect(session);
    }
  }

  /** Kills a tab: its socket closes immediately, and its group is notified. */
  crash(peer: PeerId): void {
    for (const session of this.#sessions) {
      if (session.join.peer !== peer) continue;
      this.#leave(session);
      session.state = 'crashed';
      this.#sessions.delete(session);
    }
  }

  /** Who is in which group now. */
  groups(): ReadonlyMap<GroupId, readonly PeerId[]> {
    return new Map(
      [...this.#groups]
        .filter(([, { members }]) => members.size > 0)
        .map(([id, { members }]) => [id, [...members.keys()]]),
    );
  }

  /** Moves all members of `from` into `into`. */
  merge(from: GroupId, into: GroupId): void {
    const target = this.#groups.get(into)!;
    const { absorbed, members } = this.#groups.get(from)!;
    target.absorbed.push(...absorbed, from);
    this.#move([...members.values()], from, into);
    this.#groups.delete(from);
    for (const [store, group] of this.#groupOfStore)
      if (group === from) this.#groupOfStore.set(store, into);
  }

  /** Moves the upper half of `group`, by peer id, into a new group. */
  split(group: GroupId): GroupId {
    const { network, members } = this.#groups.get(group)!;
    const into = this.#open(groupId(hexOf(this.random.bytes(16))), network);
    const going = [...members.values()]
      .toSorted((a, b) => (a.join.peer < b.join.peer ? -1 : 1))
      .slice(Math.ceil(members.size / 2));
    this.#move(going, group, into);
    return into;
  }

  #move(going: readonly DirectorySession[], from: GroupId, into: GroupId): void {
    const [source, target] = [this.#groups.get(from)!, this.#groups.get(into)!];
    const there = [...target.members.values()];
    for (const session of going) {
      source.members.delete(session.join.peer);
      target.members.set(session.join.peer, session);
      session.group = into;
      if (session.join.store !== null) this.#groupOfStore.set(session.join.store, into);
    }
    this.#changed(from);
    this.#changed(into);
    const around = this.#neighbourhoodOf(into);
    for (const session of going) {
      const members = [...target.members.values()]
        .filter((other) => other !== session)
        .map(entryOf);
      this.#later(session, () => session.listener.moved(into, members, around));
      this.tracker.move(session.join.peer, into);
      for (const other of there) this.#later(other, () => other.listener.joined(entryOf(session)));
      for (const other of source.members.values())
        this.#later(other, () => other.listener.left(session.join.peer));
    }
  }

  #neighbourhoodOf(id: GroupId): Neighbourhood {
    const group = this.#groups.get(id)!;
    const near = this.#rings.get(group.network)?.neighboursOf(id) ?? [];
    return {
      absorbed: [...group.absorbed],
      neighbours: near.map((other) => ({
        group: other,
        contacts: bridgeOrder(id, other, [...this.#groups.get(other)!.members.keys()]).slice(
          0,
          contactsMax,
        ),
      })),
    };
  }

  /** Call when a member has joined or left the group. */
  #changed(id: GroupId): void {
    const { network, members } = this.#groups.get(id)!;
    let rings = this.#rings.get(network);
    if (rings === undefined) this.#rings.set(network, (rings = new GroupRings()));
    if (members.size > 0) rings.add(id);
    else rings.remove(id);
    if (this.#broadcastPending) return;
    this.#broadcastPending = true;
    this.clock.after(this.#options.neighboursEveryMs, () => {
      this.#broadcastPending = false;
      if (this.#up) this.#broadcastNeighbours();
    });
  }

  #broadcastNeighbours(): void {
    for (const [id, group] of this.#groups) {
      if (group.members.size === 0) continue;
      const around = this.#neighbourhoodOf(id);
      const text = JSON.stringify(around);
      if (this.#lastSent.get(id) === text) continue;
      this.#lastSent.set(id, text);
      for (const session of group.members.values())
        this.#later(session, () => session.listener.around(around));
    }
  }

  #connect(session: DirectorySession): void {
    if (!this.#up) {
      session.state = 'down';
      this.#reportDown(session, 'The signaling server is unreachable.');
      return;
    }
    const challenge = this.random.bytes(32);
    const { join } = session;
    this.#later(session, () => {
      void join.prove(challenge).then(async (proof) => {
        const proven =
          this.#options.verify === undefined ||
          (await this.#options.verify(join, challenge, proof));
        this.#later(session, () => {
          if (session.state !== 'waiting') return;
          if (proven) this.#welcome(session);
          else session.listener.state('refused', 'The proof of identity does not fit.');
        });
      });
    });
  }

  #reportDown(session: DirectorySession, reason: string): void {
    this.#later(session, () => {
      session.listener.state('down', reason);
      session.tracker?.state(false);
    });
  }

  #welcome(session: DirectorySession): void {
    const { join } = session;
    const id = this.#place(session);
    const group = this.#groups.get(id)!;
    const others = [...group.members.values()];
    group.members.set(join.peer, session);
    if (join.store !== null) this.#groupOfStore.set(join.store, id);
    session.group = id;
    session.state = 'up';
    this.#changed(id);
    const around = this.#neighbourhoodOf(id);
    this.#later(session, () => {
      session.listener.state('up', '');
      session.listener.welcome(id, others.map(entryOf), this.#options.siteVersion, around);
      session.tracker?.state(true);
    });
    if (session.tracker !== undefined) {
      this.#tracked.set(join.peer, session);
      this.tracker.connect({ peer: join.peer, network: join.network, group: id }, join.identity);
    }
    for (const other of others) this.#later(other, () => other.listener.joined(entryOf(session)));
  }

  /**
   * The store's last group, else the one that the tab claims, else the fullest with capacity, else
   * a new one.
   */
  #place({ join, group }: DirectorySession): GroupId {
    const hasCapacity = (id: GroupId | null | undefined): id is GroupId => {
      const found = id === null || id === undefined ? undefined : this.#groups.get(id);
      return (
        found !== undefined &&
        found.network === join.network &&
        found.members.size < this.#options.groupPeersMax
      );
    };
    const known = join.store === null ? undefined : this.#groupOfStore.get(join.store);
    if (hasCapacity(known)) return known;
    if (group !== null && !this.#groups.has(group)) return this.#open(group, join.network);
    if (hasCapacity(group)) return group;
    const fullest = [...this.#groups]
      .filter(([id]) => hasCapacity(id))
      .toSorted(([, a], [, b]) => b.members.size - a.members.size)[0];
    return fullest?.[0] ?? this.#open(groupId(hexOf(this.random.bytes(16))), join.network);
  }

  #open(id: GroupId, network: string): GroupId {
    this.#groups.set(id, { network, members: new Map(), absorbed: [] });
    return id;
  }

  #leave(session: DirectorySession): void {
    for (const [id, group] of this.#groups) {
      if (group.members.get(session.join.peer) !== session) continue;
      group.members.delete(session.join.peer);
      this.tracker.disconnect(session.join.peer);
      this.#tracked.delete(session.join.peer);
      this.#changed(id);
      for (const other of group.members.values())
        this.#later(other, () => other.listener.left(session.join.peer));
    }
  }

  /** Delivers to a tab in order, unless the tab is gone by then. */
  #later(session: DirectorySession, run: () => void): void {
    this.clock.after(this.#options.delayMs, () => {
      if (session.state !== 'stopped' && session.state !== 'crashed') run();
    });
  }
}

const entryOf = ({ join }: DirectorySession): DirectoryEntry => ({
  peer: join.peer,
  store: join.store,
});
