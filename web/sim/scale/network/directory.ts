// Runs the signaling server's real group placement on the virtual clock. A joining tab learns its
// group, members and neighbours; once a second groups are merged, split and sent their neighbours.
// Every shard holds a full replica: joins and leaves are broadcast, and applied at the same time in
// the same order.
import { defaultServerLimits } from '../../../../signaling/limits.ts';
import {
  GroupRegistry,
  type GroupJoinRequest,
  type DirectoryMember,
} from '../../../../signaling/directory/group-registry.ts';
import { Tracker } from '../../../../signaling/directory/tracker.ts';
import type { GroupId, PeerId, StoreId } from '../../../kernel/lib/ids.ts';
import type {
  Clock,
  Directory,
  DirectoryEntry,
  DirectoryJoin,
  DirectoryListener,
  Random,
  Signer,
  TrackerListener,
} from '../../../kernel/platform.ts';
import type { TrackerRequest } from '../../../kernel/protocol/signaling/tracker.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';

export interface ScaleDirectoryOptions {
  readonly groupPeersMax: number;
  /** One way. */
  readonly delayMs: number;
  readonly verify: Signer['verify'];
}

/** An authenticated tab joins, leaves or calls the tracker, at time `at` of the shared clock. */
export type DirectoryChange = { readonly at: number; readonly rank: number } & (
  | { readonly t: 'join'; readonly wish: GroupJoinRequest }
  | { readonly t: 'leave'; readonly peer: PeerId }
  | { readonly t: 'track'; readonly peer: PeerId; readonly request: TrackerRequest }
);

interface Session {
  readonly join: DirectoryJoin;
  readonly listener: DirectoryListener;
  readonly rank: number;
  tracker: TrackerListener | undefined;
  proven: boolean;
  over: boolean;
}

export class ScaleDirectory {
  readonly #groups: GroupRegistry;
  readonly #tracker: Tracker;
  /** All tabs that are in a group. */
  readonly #members = new Map<PeerId, DirectoryMember>();
  /** By due time. */
  readonly #changes = new Map<number, DirectoryChange[]>();
  #outbox: DirectoryChange[] = [];
  /** Only this shard's tabs. */
  readonly #sessions = new Map<PeerId, Session>();
  readonly #sentNeighbours = new Map<GroupId, string>();
  merges = 0;
  splits = 0;

  constructor(
    private readonly clock: Clock,
    private readonly random: Random,
    private readonly options: ScaleDirectoryOptions,
    /** Whether other shards receive each change before it is due; see `takeChanges`. */
    private readonly shared = false,
  ) {
    this.#groups = new GroupRegistry({
      ...defaultServerLimits,
      groupPeersMax: options.groupPeersMax,
      groupsPerNetworkMax: Infinity,
    });
    this.#tracker = new Tracker({
      clock,
      // Every shard of a run must draw the same samples.
      random: seededRandom('tracker'),
      limits: defaultServerLimits,
      roster: this.#groups,
      send: (peer, frame) => {
        const session = this.#sessions.get(peer);
        if (session !== undefined) this.#deliverLater(session, () => session.tracker?.frame(frame));
      },
    });
    this.#regroupLater();
  }

  /** Among changes in the same millisecond, the lower `rank` goes first. */
  directory(rank: number): Directory {
    let session: Session | undefined;
    let tracker: TrackerListener | undefined;
    return {
      tracker: {
        listen: (listener) => {
          tracker = listener;
          if (session !== undefined) session.tracker = listener;
        },
        send: (request) => {
          if (session?.over === false)
            this.#submit({
              t: 'track',
              at: this.clock.now(),
              rank,
              peer: session.join.peer,
              request,
            });
        },
      },
      start: (join, listener) => {
        if (session !== undefined) return;
        session = { join, listener, tracker, rank, proven: false, over: false };
        this.#sessions.set(join.peer, session);
        this.#challenge(session);
      },
      stop: () => {
        if (session !== undefined) this.#end(session);
      },
    };
  }

  /** The tab's process dies: its socket closes. */
  crash(peer: PeerId): void {
    const session = this.#sessions.get(peer);
    if (session !== undefined) this.#end(session);
  }

  get groups(): number {
    return this.#groups.counts().groups;
  }

  groupOf(peer: PeerId): GroupId | undefined {
    return this.#members.get(peer)?.group;
  }

  membersOf(network: string, group: GroupId): readonly PeerId[] {
    return this.#groups.membersOf(network, group).map(({ peer }) => peer);
  }

  /** Every placed tab with its group. */
  *placed(): Generator<readonly [PeerId, GroupId]> {
    for (const [peer, { group }] of this.#members) yield [peer, group];
  }

  /** Drains the changes to broadcast to all shards, including this one. */
  takeChanges(): readonly DirectoryChange[] {
    const outbox = this.#outbox;
    this.#outbox = [];
    return outbox;
  }

  /** Schedules the changes received from one shard. */
  receiveChanges(changes: readonly DirectoryChange[]): void {
    for (const change of changes) {
      const due = this.#changes.get(change.at);
      if (due !== undefined) {
        due.push(change);
        continue;
      }
      this.#changes.set(change.at, [change]);
      this.clock.after(change.at - this.clock.now(), () => this.#applyDue(change.at));
    }
  }

  #challenge(session: Session): void {
    const { join } = session;
    const challenge = this.random.bytes(32);
    this.#deliverLater(session, () => {
      void join.prove(challenge).then(async (proof) => {
        const proven = await this.options.verify(join.identity, challenge, proof);
        if (session.over) return;
        if (!proven) {
          this.#deliverLater(session, () =>
            session.listener.state('refused', 'The proof of identity does not fit.'),
          );
          return;
        }
        session.proven = true;
        const { network, peer, identity, store, lastGroup } = join;
        this.#submit({
          t: 'join',
          at: this.clock.now(),
          rank: session.rank,
          wish: { network, peer, identity, store, lastGroup },
        });
      });
    });
  }

  #end(session: Session): void {
    if (session.over) return;
    session.over = true;
    const { join, rank, proven } = session;
    this.#sessions.delete(join.peer);
    if (proven) this.#submit({ t: 'leave', at: this.clock.now(), rank, peer: join.peer });
  }

  /** Sends a change to the server. The other shards receive it during its network delay. */
  #submit(change: DirectoryChange): void {
    const later = { ...change, at: change.at + this.options.delayMs };
    if (this.shared) this.#outbox.push(later);
    else this.receiveChanges([later]);
  }

  /** Applies all changes due now, in an order independent of their arrival. */
  #applyDue(at: number): void {
    const due = this.#changes.get(at)!;
    this.#changes.delete(at);
    for (const change of due.toSorted((a, b) => a.rank - b.rank)) {
      if (change.t === 'join') this.#join(change.wish);
      else if (change.t === 'track') this.#tracker.receive(change.peer, change.request);
      else this.#leave(change.peer);
    }
  }

  #join(wish: GroupJoinRequest): void {
    const session = this.#sessions.get(wish.peer);
    const placement = this.#groups.join(wish, this.clock.now());
    if (placement.kind !== 'placed') {
      if (session !== undefined)
        this.#deliverLater(session, () =>
          session.listener.state('refused', `There is no place: ${placement.kind}.`),
        );
      return;
    }
    const { member, others } = placement;
    this.#members.set(wish.peer, member);
    if (others.length === 0)
      this.#sentNeighbours.set(
        member.group,
        JSON.stringify(this.#groups.neighbourhoodOf(wish.network, member.group)),
      );
    if (session !== undefined) {
      const around = this.#groups.neighbourhoodOf(wish.network, member.group);
      const entries = others.map(entryOf);
      this.#deliverLater(session, () => {
        session.listener.state('up', '');
        session.listener.welcome(member.group, entries, 'sim', around);
        session.tracker?.state(true);
      });
    }
    this.#tracker.connect(member, wish.identity);
    this.#notify(others, (listener) => listener.joined(entryOf(member)));
  }

  #leave(peer: PeerId): void {
    const member = this.#members.get(peer);
    if (member === undefined) return;
    this.#members.delete(peer);
    this.#tracker.disconnect(peer);
    this.#notify(this.#groups.leave(member, this.clock.now()), (listener) => listener.left(peer));
  }

  #regroupLater(): void {
    this.clock.after(defaultServerLimits.regroupEveryMs, () => {
      this.#regroup();
      this.#regroupLater();
    });
  }

  #regroup(): void {
    for (const { network, kind, from, into, moved } of this.#groups.regroup(this.clock.now())) {
      if (kind === 'merged') this.merges++;
      else this.splits++;
      const all = this.#groups.membersOf(network, into);
      const around = this.#groups.neighbourhoodOf(network, into);
      const those = new Set(moved.map(({ peer }) => peer));
      for (const member of moved) {
        this.#members.set(member.peer, member);
        const entries = all.filter(({ peer }) => peer !== member.peer).map(entryOf);
        this.#notify([member], (listener) => listener.moved(into, entries, around));
        this.#tracker.move(member.peer, into);
      }
      const there = all.filter(({ peer }) => !those.has(peer));
      const behind = this.#groups.membersOf(network, from);
      for (const member of moved) {
        this.#notify(there, (listener) => listener.joined(entryOf(member)));
        this.#notify(behind, (listener) => listener.left(member.peer));
      }
    }
    for (const { network, group } of this.#groups.takeChanged()) {
      const around = this.#groups.neighbourhoodOf(network, group);
      const text = JSON.stringify(around);
      if (this.#sentNeighbours.get(group) === text) continue;
      this.#sentNeighbours.set(group, text);
      this.#notify(this.#groups.membersOf(network, group), (listener) => listener.around(around));
    }
  }

  #notify(
    members: readonly DirectoryMember[],
    deliver: (listener: DirectoryListener) => void,
  ): void {
    for (const { peer } of members) {
      const session = this.#sessions.get(peer);
      if (session !== undefined) this.#deliverLater(session, () => deliver(session.listener));
    }
  }

  /** Delivers to a tab in order, unless it is gone by then. */
  #deliverLater(session: Session, run: () => void): void {
    this.clock.after(this.options.delayMs, () => {
      if (!session.over) run();
    });
  }
}

const entryOf = ({ peer, store }: { peer: PeerId; store: StoreId | null }): DirectoryEntry => ({
  peer,
  store,
});
