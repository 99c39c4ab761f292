// The group directory. It tells each tab which group it belongs to, who in that group is online and which groups are neighbours. Its
// sockets also carry the tracker's frames, for clients that ask for them.
//
//   socket: challenged --valid join--> member --close--> removed (the group is notified immediately)
//               \--anything else, or joinMs--> refused
import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import * as v from 'valibot';
import {
  directoryBeatEveryMs,
  directoryJoinSchema,
  directoryVersion,
  joinProofBytes,
  type DirectoryFrame,
  type DirectoryJoinMessage,
  type DirectoryRefusal,
} from '../web/kernel/protocol/directory.ts';
import { trackerQueryString, trackerRequestSchema } from '../web/kernel/protocol/tracker.ts';
import { forgetOldest } from '../web/kernel/lib/forget-oldest.ts';
import { peerBelongsTo, type GroupId, type PeerId } from '../web/kernel/lib/ids.ts';
import { Groups, type Member, type Regrouping } from './groups.ts';
import type { GuardedSocket } from './guarded-socket.ts';
import type { OtherServers, SharedAnnouncement, SharedMember, SharedPast, SharedRegrouping } from './other-servers.ts';
import { provenBy } from './identity-proof.ts';
import type { Limits } from './limits.ts';
import type { Metrics } from './metrics.ts';
import type { SocketDoor } from './socket-gate.ts';
import { Tracker } from './tracker.ts';

const sentences: Readonly<Record<DirectoryRefusal, string>> = {
  version: 'This page and the server use different protocol versions. Reload the page.',
  malformed: 'The server received an invalid message from this page. Reload the page.',
  forged: 'This tab could not prove who it is.',
  taken: 'Another user already has this peer ID. Reload the page.',
  overloaded: 'The server has no capacity for another group. Lull will retry automatically.',
  'too-late': 'This tab timed out while joining. Lull will retry automatically.',
};

const trackerTextSchema = v.pipe(v.string(), v.parseJson(), trackerRequestSchema);

/** Which server a member is connected to. */
interface Seat {
  /** undefined if the member is connected to another server. */
  readonly socket: GuardedSocket | undefined;
  /** The id of the other server. */
  readonly server: string | undefined;
  /** See `ClusterMember`. */
  readonly since: number;
}

export class GroupDirectory implements SocketDoor {
  readonly endpoint = 'directory';
  readonly tracker: Tracker;
  readonly #groups: Groups;
  readonly #seats = new Map<PeerId, Seat>();
  /** The last `neighbours` frame sent to each group, as JSON, keyed by group and network. */
  readonly #told = new Map<string, string>();
  readonly #beats: NodeJS.Timeout;
  readonly #regroups: NodeJS.Timeout;

  constructor(
    private readonly limits: Limits,
    private readonly metrics: Metrics,
    private readonly siteVersion: string,
    private readonly nowMs: () => number,
    /** The REGION setting. */
    private readonly region = '',
    /** undefined if the site has only this server. */
    private readonly others?: OtherServers,
  ) {
    this.#groups = new Groups(limits);
    this.tracker = new Tracker({
      clock: { now: nowMs, after },
      random: { fraction: Math.random },
      limits,
      roster: this.#groups,
      send: (peer, frame) => {
        if (frame.type === 'rejected') metrics.refused('tracker-keys');
        // Deferred, because sending can cut a slow socket, which would re-enter the tracker in the middle of an update.
        const socket = this.#seats.get(peer)?.socket;
        queueMicrotask(() => socket?.send(JSON.stringify(frame)));
      },
      replicate: (peer, change) => others?.say({ kind: 'announced', peer, change }),
    });
    this.#beats = setInterval(() => this.#beat(), directoryBeatEveryMs);
    this.#beats.unref();
    this.#regroups = setInterval(() => this.#regroup(), limits.regroupEveryMs);
    this.#regroups.unref();
  }

  counts(): { networks: number; groups: number; peers: number } {
    return this.#groups.counts();
  }

  close(): void {
    clearInterval(this.#beats);
    clearInterval(this.#regroups);
  }

  accept(socket: GuardedSocket, request: IncomingMessage, address: string): void {
    const usesTracker = request.url?.endsWith(trackerQueryString) === true;
    const nonce = randomBytes(32).toString('hex');
    let member: PeerId | undefined;
    const late = setTimeout(() => this.#refuse(socket, 'too-late'), this.limits.joinMs);
    late.unref();
    socket.listen(
      (text) => {
        if (member !== undefined) return this.#track(member, text);
        const join = parseJoin(text);
        const joined = typeof join === 'string' ? this.#refuse(socket, join) : this.#join(socket, join, nonce);
        if (joined === undefined) return;
        member = joined.peer;
        clearTimeout(late);
        if (!usesTracker) return;
        this.tracker.connect(joined, address);
        this.others?.say({ kind: 'announced', peer: member, change: {}, reset: true });
      },
      () => {
        clearTimeout(late);
        if (member !== undefined) this.#left(member, socket);
      },
    );
    socket.ping();
    say(socket, { type: 'challenge', nonce, siteVersion: this.siteVersion });
    if (usesTracker) socket.send(JSON.stringify({ type: 'tracker' }));
  }

  /** Anything but a tracker request counts towards the socket's rate and is ignored: it may come from a newer release. */
  #track(peer: PeerId, text: string): void {
    const request = v.safeParse(trackerTextSchema, text);
    if (!request.success) return;
    this.metrics.count('lull_tracker_requests_total', { type: request.output.type });
    this.tracker.receive(peer, request.output);
  }

  #join(socket: GuardedSocket, join: DirectoryJoinMessage, nonce: string): Member | undefined {
    if (!peerBelongsTo(join.peer, join.identity) || !provenBy(join.identity, joinProofBytes(nonce, join), join.signature)) {
      return this.#refuse(socket, 'forged');
    }
    const placement = this.#groups.join({ ...join, place: { region: this.region, ms: socket.roundTripMs } }, this.nowMs());
    if (placement.kind === 'taken') return this.#refuse(socket, 'taken');
    if (placement.kind === 'full') return this.#refuse(socket, 'overloaded');
    const { member, others, replaced } = placement;
    const before = this.#seats.get(member.peer);
    this.tracker.disconnect(member.peer);
    if (replaced !== undefined) this.#replace(replaced, member);
    const seat: Seat = { socket, server: undefined, since: Math.max(Date.now(), (before?.since ?? 0) + 1) };
    this.#seats.set(member.peer, seat);
    this.others?.say({ kind: 'joined', member: { ...member, since: seat.since } });
    this.metrics.count('lull_joins_total');
    const { network, group } = member;
    const around = this.#groups.aroundOf(network, group);
    // The welcome already gives a group's first member its neighbours, so no `neighbours` frame is needed.
    if (others.length === 0) this.#told.set(toldKey(network, group), JSON.stringify({ type: 'neighbours', ...around }));
    say(socket, { type: 'welcome', group, members: others.map(entryOf), siteVersion: this.siteVersion, ...around });
    this.#tellJoined(member, others, replaced);
    return member;
  }

  #tellJoined(member: Member, others: readonly Member[], replaced: Member | undefined): void {
    // Skip this if the others already have exactly this entry.
    if (replaced?.group !== member.group || replaced.store !== member.store) this.#tell(others, { type: 'joined', ...entryOf(member) });
  }

  /** The same peer joined again before its old socket was seen to close. */
  #replace(replaced: Member, member: Member): void {
    const socket = this.#seats.get(replaced.peer)?.socket;
    this.#seats.delete(replaced.peer);
    socket?.close(4001, 'the same peer joined again');
    if (replaced.group !== member.group)
      this.#tell(this.#groups.membersOf(replaced.network, replaced.group), { type: 'left', peer: replaced.peer });
  }

  #left(peer: PeerId, socket: GuardedSocket): void {
    if (this.#seats.get(peer)?.socket !== socket) return;
    this.#leave(peer);
    this.others?.say({ kind: 'left', peer });
  }

  #leave(peer: PeerId): void {
    this.#seats.delete(peer);
    this.tracker.disconnect(peer);
    const member = this.#groups.memberAt(peer);
    if (member !== undefined) this.#tell(this.#groups.leave(member, this.nowMs()), { type: 'left', peer });
  }

  /** The members connected to this server, for the cluster's snapshot. */
  mine(): SharedMember[] {
    return [...this.#seats].flatMap(([peer, { socket, since }]) => {
      const member = socket === undefined ? undefined : this.#groups.memberAt(peer);
      return member === undefined ? [] : [{ ...member, since }];
    });
  }

  past(): SharedPast {
    return this.#groups.past();
  }

  learn(past: SharedPast): void {
    for (const regrouping of this.#groups.learn(past, this.nowMs())) this.#tellMoved(regrouping);
  }

  joinedElsewhere({ since, group, ...wish }: SharedMember, server: string): void {
    const seat = this.#seats.get(wish.peer);
    const known = this.#groups.memberAt(wish.peer);
    if (seat !== undefined && seat.since > since) return;
    const isKnown = known?.group === group && known.store === wish.store && known.place.ms === wish.place.ms;
    if (seat?.server === server && isKnown) return;
    const { member, others, replaced } = this.#groups.joinedElsewhere(wish, group, this.nowMs());
    if (replaced !== undefined) this.#replace(replaced, member);
    this.#seats.set(member.peer, { socket: undefined, server, since });
    if (seat?.server === server) this.tracker.move(member.peer, member.group);
    else this.tracker.disconnect(member.peer);
    this.#tellJoined(member, others, replaced);
  }

  announcedElsewhere({ peer, change, reset }: SharedAnnouncement, server: string): void {
    const member = this.#groups.memberAt(peer);
    if (member === undefined || this.#seats.get(peer)?.server !== server) return;
    if (reset) this.tracker.connect(member);
    this.tracker.apply(peer, change);
  }

  leftElsewhere(peer: PeerId, server: string): void {
    if (this.#seats.get(peer)?.server === server) this.#leave(peer);
  }

  regroupedElsewhere(regrouping: SharedRegrouping): void {
    this.#tellMoved(this.#groups.carryOut(regrouping, this.nowMs()));
  }

  /** Applies merges and splits that are due, then notifies each group whose neighbourhood has changed. */
  #regroup(): void {
    for (const regrouping of this.others?.decides === false ? [] : this.#groups.regroup(this.nowMs())) {
      const { moved, ...rest } = regrouping;
      this.others?.say({ kind: 'regrouped', regrouping: { ...rest, peers: moved.map(({ peer }) => peer) } });
      this.metrics.count(regrouping.kind === 'merged' ? 'lull_merges_total' : 'lull_splits_total');
      this.#tellMoved(regrouping);
    }
    for (const { network, group } of this.#groups.takeChanged()) {
      const frame = { type: 'neighbours', ...this.#groups.aroundOf(network, group) } as const;
      const key = toldKey(network, group);
      const text = JSON.stringify(frame);
      if (this.#told.get(key) === text) continue;
      this.#told.set(key, text);
      this.#tell(this.#groups.membersOf(network, group), frame);
    }
    const live = this.#groups.counts().groups;
    forgetOldest(this.#told, 2 * live);
  }

  #tellMoved({ network, from, into, moved }: Regrouping): void {
    const all = this.#groups.membersOf(network, into);
    const around = this.#groups.aroundOf(network, into);
    for (const member of moved) {
      const members = all.filter(({ peer }) => peer !== member.peer).map(entryOf);
      this.#tell([member], { type: 'moved', group: into, members, ...around });
      this.tracker.move(member.peer, into);
    }
    const those = new Set(moved.map(({ peer }) => peer));
    const there = all.filter(({ peer }) => !those.has(peer));
    const behind = this.#groups.membersOf(network, from);
    for (const member of moved) {
      this.#tell(there, { type: 'joined', ...entryOf(member) });
      this.#tell(behind, { type: 'left', peer: member.peer });
    }
  }

  #tell(members: readonly Member[], frame: DirectoryFrame): void {
    const text = JSON.stringify(frame);
    for (const { peer } of members) this.#seats.get(peer)?.socket?.send(text);
  }

  #refuse(socket: GuardedSocket, code: DirectoryRefusal): undefined {
    this.metrics.refused(code);
    say(socket, { type: 'refused', code, message: sentences[code] });
    socket.close(4000, code);
  }

  #beat(): void {
    for (const [peer, { socket, since }] of this.#seats) {
      if (socket === undefined) continue;
      say(socket, { type: 'beat' });
      const nearer = this.#groups.isNearer(peer, socket.roundTripMs);
      if (nearer !== undefined) this.others?.say({ kind: 'joined', member: { ...nearer, since } });
    }
  }
}

const entryOf = ({ peer, store }: Member) => ({ peer, store });
const toldKey = (network: string, group: GroupId) => `${group}/${network}`;
const say = (socket: GuardedSocket, frame: DirectoryFrame) => socket.send(JSON.stringify(frame));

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
  const version: unknown = typeof value === 'object' && value !== null && 'v' in value ? value.v : undefined;
  return typeof version === 'number' && version !== directoryVersion ? 'version' : 'malformed';
}
