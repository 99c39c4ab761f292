// The group directory. It tells each tab which group it belongs to, who in that group is online and
// which groups are neighbours. Its sockets also carry the tracker's frames, for clients that ask
// for them, and the relay's.
//
//   socket: challenged --valid join--> member --close--> removed (the group is notified immediately)
//               \--anything else, or joinMs--> refused
import { randomBytes } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import * as v from 'valibot';
import {
  directoryBeatEveryMs,
  directoryJoinSchema,
  joinProofBytes,
  type DirectoryFrame,
  type DirectoryJoinMessage,
  type DirectoryRefusal,
} from '../../web/protocol/signaling/directory.ts';
import { trackerQueryString, trackerRequestSchema } from '../../web/protocol/signaling/tracker.ts';
import { evictOldest } from '../../web/lib/collections/evict-oldest.ts';
import { privateSiteMessage } from '../../web/lib/identity/invite-link.ts';
import { peerBelongsTo, type GroupId, type IdentityId, type PeerId } from '../../web/lib/ids.ts';
import { wireVersion } from '../../web/protocol/limits.ts';
import { GroupRegistry, type DirectoryMember, type Regrouping } from './group-registry.ts';
import type { GuardedSocket } from '../http/guarded-socket.ts';
import type {
  ServerCluster,
  ClusterAnnouncement,
  ClusterMember,
  ClusterHistory,
  ClusterRegrouping,
} from '../cluster/server-cluster.ts';
import { isSignedBy } from '../verify-signature.ts';
import type { ServerLimits } from '../limits.ts';
import type { ServerMetrics } from '../metrics.ts';
import type { SocketHandler } from '../http/socket-gate.ts';
import { Relay } from '../relay/relay.ts';
import { Tracker } from './tracker.ts';

const refusalMessages: Readonly<Record<DirectoryRefusal, string>> = {
  version: 'This page and the server use different protocol versions. Reload the page.',
  malformed: 'The server received an invalid message from this page. Reload the page.',
  forged: 'This tab could not prove who it is.',
  taken: 'Another user already has this peer ID. Reload the page.',
  overloaded: 'The server has no capacity for another group. Lull will retry automatically.',
  'too-late': 'This tab timed out while joining. Lull will retry automatically.',
  private: privateSiteMessage,
};

const outdatedReportEveryMs = 600_000;

const trackerTextSchema = v.pipe(v.string(), v.parseJson(), trackerRequestSchema);

/** Which server a member is connected to. */
interface MemberConnection {
  /** undefined if the member is connected to another server. */
  readonly socket: GuardedSocket | undefined;
  /** The id of the other server. */
  readonly server: string | undefined;
  /** See `ClusterMember`. */
  readonly since: number;
}

/** A peer that has joined through this server. */
export interface Visitor {
  readonly identity: IdentityId;
  /** The headers of the visitor's WebSocket request. Only browsers send an `origin`. */
  readonly headers: IncomingMessage['headers'];
}

export interface DirectoryDoor {
  admitsNetwork(network: string): boolean;
  /** Returns what to call when the visitor's socket closes. */
  readonly onVisit?: ((visitor: Visitor) => () => void) | undefined;
}

export class GroupDirectory implements SocketHandler {
  readonly endpoint = 'directory';
  readonly tracker: Tracker;
  readonly relay: Relay;
  readonly #groups: GroupRegistry;
  readonly #connections = new Map<PeerId, MemberConnection>();
  /** The last `neighbours` frame sent to each group, as JSON, keyed by group and network. */
  readonly #lastNeighbourFrames = new Map<string, string>();
  /** Emits the id of each peer that joins, at any server. */
  readonly #joins = new EventEmitter().setMaxListeners(0);
  readonly #heartbeatTimer: NodeJS.Timeout;
  readonly #regroupTimer: NodeJS.Timeout;
  #nextOutdatedReportAt = -Infinity;

  constructor(
    private readonly limits: ServerLimits,
    private readonly metrics: ServerMetrics,
    private readonly siteVersion: string,
    private readonly nowMs: () => number,
    private readonly report: (message: string) => void,
    /** The REGION setting. */
    private readonly region = '',
    /** undefined if the site has only this server. */
    private readonly others?: ServerCluster,
    private readonly door: DirectoryDoor = { admitsNetwork: () => true },
  ) {
    this.#groups = new GroupRegistry(limits);
    this.tracker = new Tracker({
      clock: { now: nowMs, after },
      random: { fraction: Math.random },
      limits,
      roster: this.#groups,
      send: (peer, frame) => {
        if (frame.type === 'rejected') metrics.refused('tracker-keys');
        // Deferred, because sending can cut a slow socket, which would re-enter the tracker in the
        // middle of an update.
        const socket = this.#connections.get(peer)?.socket;
        queueMicrotask(() => socket?.send(JSON.stringify(frame)));
      },
      replicate: (peer, change) => others?.broadcast({ kind: 'announced', peer, change }),
    });
    this.relay = new Relay({
      limits,
      metrics,
      nowMs,
      report,
      cluster: others,
      locate: (peer) => {
        const [member, connection] = [this.#groups.memberAt(peer), this.#connections.get(peer)];
        return member && connection && { network: member.network, server: connection.server };
      },
    });
    this.#heartbeatTimer = setInterval(() => this.#sendHeartbeats(), directoryBeatEveryMs);
    this.#heartbeatTimer.unref();
    this.#regroupTimer = setInterval(() => this.#regroup(), limits.regroupEveryMs);
    this.#regroupTimer.unref();
  }

  counts(): { networks: number; groups: number; peers: number } {
    return this.#groups.counts();
  }

  /** Waits for as long as a socket may take to join. */
  async hasJoined(peer: PeerId): Promise<boolean> {
    if (!this.#connections.has(peer))
      await once(this.#joins, peer, { signal: AbortSignal.timeout(this.limits.joinMs) }).catch(
        () => undefined,
      );
    return this.#connections.has(peer);
  }

  close(): void {
    clearInterval(this.#heartbeatTimer);
    clearInterval(this.#regroupTimer);
  }

  accept(socket: GuardedSocket, request: IncomingMessage, address: string): void {
    const usesTracker = request.url?.endsWith(trackerQueryString) === true;
    const nonce = randomBytes(32).toString('hex');
    let member: PeerId | undefined;
    let endVisit: (() => void) | undefined;
    const joinTimeout = setTimeout(() => this.#refuse(socket, 'too-late'), this.limits.joinMs);
    joinTimeout.unref();
    socket.listen(
      (text) => {
        if (member !== undefined) return this.#onTrackerFrame(member, text);
        const join = parseJoin(text);
        if (typeof join === 'string') return this.#refuse(socket, join);
        const joined = this.#join(socket, join, nonce);
        if (joined === undefined) return;
        member = joined.peer;
        endVisit = this.door.onVisit?.({ identity: join.identity, headers: request.headers });
        if (join.v < wireVersion) this.#reportOutdated(request);
        clearTimeout(joinTimeout);
        this.relay.connect(member, socket, address);
        if (!usesTracker) return;
        this.tracker.connect(joined, address);
        this.others?.broadcast({ kind: 'announced', peer: member, change: {}, reset: true });
      },
      () => {
        clearTimeout(joinTimeout);
        endVisit?.();
        if (member !== undefined) this.#onSocketClosed(member, socket);
      },
    );
    socket.ping();
    sendFrame(socket, { type: 'challenge', nonce, siteVersion: this.siteVersion });
    if (usesTracker) socket.send(JSON.stringify({ type: 'tracker' }));
  }

  /** Tabs reload after an upgrade, but programs need a person. They send no origin. */
  #reportOutdated({ headers }: IncomingMessage): void {
    if (headers.origin !== undefined || this.nowMs() < this.#nextOutdatedReportAt) return;
    this.#nextOutdatedReportAt = this.nowMs() + outdatedReportEveryMs;
    this.report(
      'A store node, gateway or command of an earlier version is still running, and will be left without donors. Upgrade the store nodes, and have users restart the others.',
    );
  }

  /**
   * Anything but a tracker request counts towards the socket's rate and is ignored: it may come
   * from a newer release.
   */
  #onTrackerFrame(peer: PeerId, text: string): void {
    const request = v.safeParse(trackerTextSchema, text);
    if (!request.success) return;
    this.metrics.count('lull_tracker_requests_total', { type: request.output.type });
    this.tracker.receive(peer, request.output);
  }

  #join(
    socket: GuardedSocket,
    join: DirectoryJoinMessage,
    nonce: string,
  ): DirectoryMember | undefined {
    if (
      !peerBelongsTo(join.peer, join.identity) ||
      !isSignedBy(join.identity, joinProofBytes(nonce, join), join.signature)
    ) {
      return this.#refuse(socket, 'forged');
    }
    if (!this.door.admitsNetwork(join.network)) return this.#refuse(socket, 'private');
    const placement = this.#groups.join(
      {
        ...join,
        network: registryNetworkOf(join),
        place: { region: this.region, ms: socket.roundTripMs },
      },
      this.nowMs(),
    );
    if (placement.kind === 'taken') return this.#refuse(socket, 'taken');
    if (placement.kind === 'full') return this.#refuse(socket, 'overloaded');
    const { member, others, replaced } = placement;
    const before = this.#connections.get(member.peer);
    this.tracker.disconnect(member.peer);
    if (replaced !== undefined) this.#replace(replaced, member, true);
    const connection: MemberConnection = {
      socket,
      server: undefined,
      since: Math.max(Date.now(), (before?.since ?? 0) + 1),
    };
    this.#connections.set(member.peer, connection);
    this.others?.broadcast({ kind: 'joined', member: { ...member, since: connection.since } });
    this.metrics.count('lull_joins_total');
    const { network, group } = member;
    const neighbourhood = this.#groups.neighbourhoodOf(network, group);
    // The welcome already gives a group's first member its neighbours, so no `neighbours` frame is
    // needed.
    if (others.length === 0)
      this.#lastNeighbourFrames.set(
        groupKey(network, group),
        JSON.stringify({ type: 'neighbours', ...neighbourhood }),
      );
    sendFrame(socket, {
      type: 'welcome',
      group,
      members: others.map(entryOf),
      siteVersion: this.siteVersion,
      ...neighbourhood,
    });
    this.#broadcastJoined(member, others, replaced);
    return member;
  }

  #broadcastJoined(
    member: DirectoryMember,
    others: readonly DirectoryMember[],
    replaced: DirectoryMember | undefined,
  ): void {
    this.#joins.emit(member.peer);
    // Skip this if the others already have exactly this entry.
    if (replaced?.group !== member.group || replaced.store !== member.store)
      this.#broadcast(others, { type: 'joined', ...entryOf(member) });
  }

  /** The same peer joined again before its old socket was seen to close. */
  #replace(replaced: DirectoryMember, member: DirectoryMember, isNewSocket: boolean): void {
    const socket = this.#connections.get(replaced.peer)?.socket;
    this.#connections.delete(replaced.peer);
    if (isNewSocket) this.relay.disconnect(replaced.peer);
    socket?.close(4001, 'the same peer joined again');
    if (replaced.group !== member.group)
      this.#broadcast(this.#groups.membersOf(replaced.network, replaced.group), {
        type: 'left',
        peer: replaced.peer,
      });
  }

  #onSocketClosed(peer: PeerId, socket: GuardedSocket): void {
    if (this.#connections.get(peer)?.socket !== socket) return;
    this.#leave(peer);
    this.others?.broadcast({ kind: 'left', peer });
  }

  #leave(peer: PeerId): void {
    this.#connections.delete(peer);
    this.tracker.disconnect(peer);
    this.relay.disconnect(peer);
    const member = this.#groups.memberAt(peer);
    if (member !== undefined)
      this.#broadcast(this.#groups.leave(member, this.nowMs()), { type: 'left', peer });
  }

  /** The members connected to this server, for the cluster's snapshot. */
  localMembers(): ClusterMember[] {
    return [...this.#connections].flatMap(([peer, { socket, since }]) => {
      const member = socket === undefined ? undefined : this.#groups.memberAt(peer);
      return member === undefined ? [] : [{ ...member, since }];
    });
  }

  regroupHistory(): ClusterHistory {
    return this.#groups.history();
  }

  mergeHistory(history: ClusterHistory): void {
    for (const regrouping of this.#groups.mergeHistory(history, this.nowMs()))
      this.#broadcastMoved(regrouping);
  }

  onRemoteJoin({ since, group, ...joinRequest }: ClusterMember, server: string): void {
    const connection = this.#connections.get(joinRequest.peer);
    const existing = this.#groups.memberAt(joinRequest.peer);
    if (connection !== undefined && connection.since > since) return;
    const isUnchanged =
      existing?.group === group &&
      existing.store === joinRequest.store &&
      existing.place.ms === joinRequest.place.ms;
    if (connection?.server === server && isUnchanged) return;
    const { member, others, replaced } = this.#groups.addRemoteMember(
      joinRequest,
      group,
      this.nowMs(),
    );
    if (replaced !== undefined) this.#replace(replaced, member, connection?.since !== since);
    this.#connections.set(member.peer, { socket: undefined, server, since });
    if (connection?.server === server) this.tracker.move(member.peer, member.group);
    else this.tracker.disconnect(member.peer);
    this.#broadcastJoined(member, others, replaced);
  }

  onRemoteAnnouncement({ peer, change, reset }: ClusterAnnouncement, server: string): void {
    const member = this.#groups.memberAt(peer);
    if (member === undefined || this.#connections.get(peer)?.server !== server) return;
    if (reset) this.tracker.connect(member);
    this.tracker.apply(peer, change);
  }

  onRemoteLeave(peer: PeerId, server: string): void {
    if (this.#connections.get(peer)?.server === server) this.#leave(peer);
  }

  onRemoteRegrouping(regrouping: ClusterRegrouping): void {
    this.#broadcastMoved(this.#groups.applyPlan(regrouping, this.nowMs()));
  }

  /**
   * Applies merges and splits that are due, then notifies each group whose neighbourhood has
   * changed.
   */
  #regroup(): void {
    for (const regrouping of this.others?.isLeader === false
      ? []
      : this.#groups.regroup(this.nowMs())) {
      const { moved, ...rest } = regrouping;
      this.others?.broadcast({
        kind: 'regrouped',
        regrouping: { ...rest, peers: moved.map(({ peer }) => peer) },
      });
      this.metrics.count(regrouping.kind === 'merged' ? 'lull_merges_total' : 'lull_splits_total');
      this.#broadcastMoved(regrouping);
    }
    for (const { network, group } of this.#groups.takeChanged()) {
      const frame = {
        type: 'neighbours',
        ...this.#groups.neighbourhoodOf(network, group),
      } as const;
      const key = groupKey(network, group);
      const text = JSON.stringify(frame);
      if (this.#lastNeighbourFrames.get(key) === text) continue;
      this.#lastNeighbourFrames.set(key, text);
      this.#broadcast(this.#groups.membersOf(network, group), frame);
    }
    const live = this.#groups.counts().groups;
    evictOldest(this.#lastNeighbourFrames, 2 * live);
  }

  #broadcastMoved({ network, from, into, moved }: Regrouping): void {
    const all = this.#groups.membersOf(network, into);
    const neighbourhood = this.#groups.neighbourhoodOf(network, into);
    for (const member of moved) {
      const members = all.filter(({ peer }) => peer !== member.peer).map(entryOf);
      this.#broadcast([member], { type: 'moved', group: into, members, ...neighbourhood });
      this.tracker.move(member.peer, into);
    }
    const movedPeers = new Set(moved.map(({ peer }) => peer));
    const existingMembers = all.filter(({ peer }) => !movedPeers.has(peer));
    const remainingMembers = this.#groups.membersOf(network, from);
    for (const member of moved) {
      this.#broadcast(existingMembers, { type: 'joined', ...entryOf(member) });
      this.#broadcast(remainingMembers, { type: 'left', peer: member.peer });
    }
  }

  #broadcast(members: readonly DirectoryMember[], frame: DirectoryFrame): void {
    const text = JSON.stringify(frame);
    for (const { peer } of members) this.#connections.get(peer)?.socket?.send(text);
  }

  #refuse(socket: GuardedSocket, code: DirectoryRefusal): undefined {
    this.metrics.refused(code);
    sendFrame(socket, { type: 'refused', code, message: refusalMessages[code] });
    socket.close(4000, code);
  }

  #sendHeartbeats(): void {
    for (const [peer, { socket, since }] of this.#connections) {
      if (socket === undefined) continue;
      sendFrame(socket, { type: 'beat' });
      const nearer = this.#groups.updateRoundTrip(peer, socket.roundTripMs);
      if (nearer !== undefined)
        this.others?.broadcast({ kind: 'joined', member: { ...nearer, since } });
    }
  }
}

/**
 * Tabs of an earlier wire version get groups of their own. They are not refused, because only a
 * welcome tells them of the newer site, and so makes an unattended donor reload.
 */
const registryNetworkOf = ({ v: version, network }: DirectoryJoinMessage): string =>
  version === wireVersion ? network : `wire ${version}/${network}`;

const entryOf = ({ peer, store }: DirectoryMember) => ({ peer, store });
const groupKey = (network: string, group: GroupId) => `${group}/${network}`;
const sendFrame = (socket: GuardedSocket, frame: DirectoryFrame) =>
  socket.send(JSON.stringify(frame));

function after(ms: number, run: () => void): () => void {
  const timer = setTimeout(run, ms).unref();
  return () => clearTimeout(timer);
}

/** The join message, or why it was refused. */
function parseJoin(text: string): DirectoryJoinMessage | 'version' | 'malformed' {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return 'malformed';
  }
  const join = v.safeParse(directoryJoinSchema, value);
  if (join.success) return join.output;
  const version: unknown =
    typeof value === 'object' && value !== null && 'v' in value ? value.v : undefined;
  return typeof version === 'number' && version > wireVersion ? 'version' : 'malformed';
}
