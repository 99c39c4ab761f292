// The signaling server's own group placement and tracker, on the virtual clock and without sockets.
// A test can force merges and splits, and take the server down.
import {
  GroupRegistry,
  type DirectoryMember,
  type GroupJoinRequest,
  type Regrouping,
} from '../../../signaling/directory/group-registry.ts';
import { chooseHalf } from '../../../signaling/directory/regrouping.ts';
import { Tracker, type TrackerHost } from '../../../signaling/directory/tracker.ts';
import { defaultServerLimits } from '../../../signaling/limits.ts';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { groupId, type GroupId, type PeerId } from '../../lib/ids.ts';
import type {
  Clock,
  Directory,
  DirectoryEntry,
  DirectoryJoin,
  DirectoryListener,
  Random,
  Signer,
  TrackerListener,
} from '../../platform/ports.ts';
import type { TrackerFrame, TrackerRequest } from '../../protocol/signaling/tracker.ts';
import { seededRandom } from './seeded-random.ts';

export interface MemoryDirectoryOptions {
  readonly groupPeersMax?: number;
  /** One way. Default 1. */
  readonly delayMs?: number;
  readonly trackerLimits?: TrackerHost['limits'];
  /** Checks the proof of identity; accepts every proof when absent. */
  readonly verify?: Signer['verify'];
}

type JoinRequest = GroupJoinRequest & { readonly t: 'join'; readonly usesTracker: boolean };

/** What reaches the server from a tab. */
export type DirectoryRequest =
  | JoinRequest
  | { readonly t: 'leave'; readonly peer: PeerId }
  | { readonly t: 'track'; readonly peer: PeerId; readonly request: TrackerRequest };

interface Session {
  readonly join: DirectoryJoin;
  readonly listener: DirectoryListener;
  readonly rank: number;
  readonly tracker: () => TrackerListener | undefined;
  lastGroup: GroupId | null;
  state: 'joining' | 'up' | 'down';
  /** The frames that wait for a suspended machine. */
  held?: (() => void)[] | undefined;
}

/** Two missed pings. */
const socketDropMs = 25_000;

export class MemoryDirectory {
  readonly tracker: Tracker;
  /** Sees every frame that the tracker sends. */
  onTrackerFrame?: (peer: PeerId, frame: TrackerFrame) => void;
  protected readonly delayMs: number;
  #registry: GroupRegistry;
  readonly #placed = new Set<PeerId>();
  readonly #sessions = new Map<PeerId, Session>();
  /** The neighbourhood last sent to each group, as JSON. */
  readonly #lastSent = new Map<GroupId, string>();
  #up = true;

  constructor(
    protected readonly clock: Clock,
    private readonly random: Random,
    private readonly options: MemoryDirectoryOptions = {},
  ) {
    this.delayMs = options.delayMs ?? 1;
    this.#registry = this.#newRegistry();
    this.tracker = new Tracker({
      clock,
      // Every thread of a run must draw the same samples.
      random: seededRandom('tracker'),
      limits: options.trackerLimits ?? defaultServerLimits,
      roster: {
        groupsOf: (network) => this.#registry.groupsOf(network),
        membersOf: (network, group) => this.#registry.membersOf(network, group),
        successorOf: (network, group) => this.#registry.successorOf(network, group),
      },
      send: (peer, frame) => {
        this.onTrackerFrame?.(peer, frame);
        this.#notify([{ peer }], ({ tracker }) => tracker()?.frame(frame));
      },
    });
    this.#regroup();
  }

  /** One tab's port. In a threaded run, `rank` orders simultaneous requests. */
  directory(rank = 0): Directory {
    let session: Session | undefined;
    let tracker: TrackerListener | undefined;
    return {
      tracker: {
        listen: (listener) => void (tracker = listener),
        send: (request) => {
          if (session?.state === 'up')
            this.submit({ t: 'track', peer: session.join.peer, request }, rank);
        },
      },
      start: (join, listener) => {
        if (session !== undefined) return;
        const { lastGroup } = join;
        session = { join, listener, rank, lastGroup, tracker: () => tracker, state: 'down' };
        this.#sessions.set(join.peer, session);
        this.#connect(session);
      },
      stop: () => {
        if (session === undefined || !this.#isOpen(session)) return;
        this.crash(session.join.peer);
        session = undefined;
        tracker?.state(false);
      },
    };
  }

  /** Takes the server down. Unless `forget` is false, it loses its state. */
  down({ forget = true } = {}): void {
    if (!this.#up) return;
    this.#up = false;
    for (const member of this.placed()) this.#remove(member);
    if (forget) this.#registry = this.#newRegistry();
    for (const session of this.#sessions.values()) this.#disconnect(session);
  }

  /** Brings the server back: tabs reconnect and rejoin their groups. */
  up(): void {
    if (this.#up) return;
    this.#up = true;
    for (const session of this.#sessions.values()) this.#connect(session);
  }

  /** Closes a tab's socket for good. Its group is notified. */
  crash(peer: PeerId): void {
    const session = this.#sessions.get(peer);
    if (session === undefined) return;
    session.state = 'down';
    this.#sessions.delete(peer);
    this.submit({ t: 'leave', peer }, session.rank);
  }

  /** Holds a tab's frames until `resume`. The server drops a socket that stays silent. */
  suspend(peer: PeerId): void {
    const session = this.#sessions.get(peer);
    if (session === undefined) return;
    const held = (session.held ??= []);
    this.clock.after(socketDropMs, () => {
      if (session.held !== held) return;
      this.submit({ t: 'leave', peer }, session.rank);
      this.#disconnect(session);
    });
  }

  resume(peer: PeerId): void {
    const session = this.#sessions.get(peer);
    if (session?.held === undefined) return;
    for (const deliver of session.held) deliver();
    session.held = undefined;
    if (session.state === 'down') this.#connect(session);
  }

  placed(): DirectoryMember[] {
    return Array.from(this.#placed, (peer) => this.#registry.memberAt(peer)!);
  }

  /** How many groups there are. */
  get groups(): number {
    return this.#registry.counts().groups;
  }

  membersByGroup(): ReadonlyMap<GroupId, readonly PeerId[]> {
    const groups = new Map<GroupId, PeerId[]>();
    for (const { group, peer } of this.placed())
      groups.set(group, [...(groups.get(group) ?? []), peer]);
    return groups;
  }

  groupOf(peer: PeerId): GroupId | undefined {
    return this.#registry.memberAt(peer)?.group;
  }

  /** The members of `group`, or of the group that has absorbed it. */
  membersOf(network: string, group: GroupId): PeerId[] {
    const current = this.#registry.successorOf(network, group) ?? group;
    return this.#registry.membersOf(network, current).map(({ peer }) => peer);
  }

  /** Moves all members of `from` into `into`. */
  merge(from: GroupId, into: GroupId): void {
    this.#force('merged', from, into);
  }

  /** Moves half of `group` into a new group. */
  split(group: GroupId): GroupId {
    const into = groupId(hexOf(this.random.bytes(16)));
    this.#force('split', group, into);
    return into;
  }

  /** Carries a request to the server. */
  protected submit(request: DirectoryRequest, _rank: number): void {
    this.clock.after(this.delayMs, () => this.receive(request));
  }

  protected receive(request: DirectoryRequest): void {
    const { peer } = request;
    const member = this.#registry.memberAt(peer);
    if (member === undefined) {
      if (request.t === 'join' && this.#up) this.#join(request);
    } else if (request.t === 'track') this.tracker.receive(peer, request.request);
    else if (request.t === 'leave')
      this.#notify(this.#remove(member), ({ listener }) => listener.left(peer));
  }

  #newRegistry(): GroupRegistry {
    const { groupPeersMax = defaultServerLimits.groupPeersMax } = this.options;
    return new GroupRegistry({
      ...defaultServerLimits,
      groupPeersMax,
      groupsPerNetworkMax: Infinity,
    });
  }

  #connect(session: Session): void {
    if (!this.#up) return this.#disconnect(session);
    session.state = 'joining';
    this.#notify([session.join], () => void this.#authenticate(session));
  }

  async #authenticate(session: Session): Promise<void> {
    const { join, lastGroup, rank } = session;
    const { network, peer, identity, store } = join;
    const challenge = this.random.bytes(32);
    const proof = await join.prove(challenge);
    const usesTracker = session.tracker() !== undefined;
    if ((await this.options.verify?.(identity, challenge, proof)) === false)
      this.#notify([join], ({ listener }) => listener.state('refused', 'The proof is invalid.'));
    else if (session.state === 'joining')
      this.submit({ t: 'join', network, peer, identity, store, lastGroup, usesTracker }, rank);
  }

  #disconnect(session: Session): void {
    session.state = 'down';
    this.#notify([session.join], ({ listener, tracker }) => {
      listener.state('down', 'The signaling server is unreachable; work continues.');
      tracker()?.state(false);
    });
  }

  #join(request: JoinRequest): void {
    const placement = this.#registry.join(request, this.clock.now());
    if (placement.kind !== 'placed') throw new Error(`There is no place: ${placement.kind}.`);
    const { member, others } = placement;
    const around = this.#registry.neighbourhoodOf(member.network, member.group);
    this.#placed.add(member.peer);
    if (others.length === 0) this.#lastSent.set(member.group, JSON.stringify(around));
    this.#notify([member], (session) => {
      if (session.state === 'joining') session.state = 'up';
      session.lastGroup = member.group;
      session.listener.state('up', '');
      session.listener.welcome(member.group, others.map(entryOf), 'test', around);
      session.tracker()?.state(true);
    });
    if (request.usesTracker) this.tracker.connect(member, member.identity);
    this.#notify(others, ({ listener }) => listener.joined(entryOf(member)));
  }

  /** Returns the rest of its group. */
  #remove(member: DirectoryMember): readonly DirectoryMember[] {
    this.#placed.delete(member.peer);
    this.tracker.disconnect(member.peer);
    return this.#registry.leave(member, this.clock.now());
  }

  #force(kind: Regrouping['kind'], from: GroupId, into: GroupId): void {
    const members = this.placed().filter(({ group }) => group === from);
    const peers = (kind === 'split' ? chooseHalf(from, members) : members).map(({ peer }) => peer);
    const plan = { network: members[0]!.network, kind, from, into, peers };
    this.#announce(this.#registry.applyPlan(plan, this.clock.now()));
  }

  #regroup(): void {
    for (const regrouping of this.#registry.regroup(this.clock.now())) this.#announce(regrouping);
    for (const { network, group } of this.#registry.takeChanged()) {
      const around = this.#registry.neighbourhoodOf(network, group);
      const text = JSON.stringify(around);
      if (this.#lastSent.get(group) === text) continue;
      this.#lastSent.set(group, text);
      const members = this.#registry.membersOf(network, group);
      this.#notify(members, ({ listener }) => listener.around(around));
    }
    this.clock.after(defaultServerLimits.regroupEveryMs, () => this.#regroup());
  }

  #announce({ network, from, into, moved }: Regrouping): void {
    const all = this.#registry.membersOf(network, into);
    const there = all.filter((member) => !moved.includes(member));
    const behind = this.#registry.membersOf(network, from);
    const around = this.#registry.neighbourhoodOf(network, into);
    for (const member of moved) {
      this.#notify([member], (session) => {
        session.lastGroup = into;
        session.listener.moved(into, all.filter((other) => other !== member).map(entryOf), around);
      });
      this.tracker.move(member.peer, into);
      this.#notify(there, ({ listener }) => listener.joined(entryOf(member)));
      this.#notify(behind, ({ listener }) => listener.left(member.peer));
    }
  }

  #isOpen(session: Session): boolean {
    return this.#sessions.get(session.join.peer) === session;
  }

  /** Delivers to each tab in order, unless it is gone by then. */
  #notify(tabs: readonly { readonly peer: PeerId }[], deliver: (to: Session) => void): void {
    for (const session of tabs.flatMap(({ peer }) => this.#sessions.get(peer) ?? []))
      this.clock.after(this.delayMs, () => {
        if (session.held !== undefined) session.held.push(() => deliver(session));
        else if (this.#isOpen(session)) deliver(session);
      });
  }
}

const entryOf = ({ peer, store }: DirectoryMember): DirectoryEntry => ({ peer, store });
