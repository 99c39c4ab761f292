// Replicates state between the servers of one site. Each server publishes its connected tabs
// through a broker, so every server knows every tab. Only merges and splits need one decider: the
// longest-running server is the leader.
//
//   server silent for `serverSilentMs` while the broker is up: presumed stopped; its tabs are removed unless they have reconnected elsewhere
//   broker down: each server continues with the tabs it knows, and all exchange snapshots when the broker is back
import { randomBytes } from 'node:crypto';
import * as v from 'valibot';
import type { PeerId } from '../../web/lib/ids.ts';
import {
  groupIdSchema,
  identityIdSchema,
  peerIdSchema,
  storeIdSchema,
} from '../../web/protocol/schemas.ts';
import { announcementSchema } from '../../web/protocol/signaling/tracker.ts';
import type { ServerMetrics } from '../metrics.ts';

/**
 * Pub/sub between servers, ordered per sender. Messages published while the broker is down are
 * lost.
 */
export interface ClusterBroker {
  /** `up` and `down` may be called several times in a row. */
  start(
    self: string,
    on: { message(text: string): void; up(): void; down(reason: string): void },
  ): void;
  /** To all servers including the sender, or only to server `to`. */
  publish(text: string, to?: string): void;
  close(): void;
}

const memberSchema = v.object({
  network: v.string(),
  peer: peerIdSchema,
  identity: identityIdSchema,
  store: v.nullable(storeIdSchema),
  group: groupIdSchema,
  place: v.object({ region: v.string(), ms: v.number() }),
  /** In ms since 1970, and later than for any earlier socket of this peer: the latest wins. */
  since: v.number(),
});
export type ClusterMember = v.InferOutput<typeof memberSchema>;

const regroupingSchema = v.object({
  network: v.string(),
  kind: v.picklist(['merged', 'split']),
  from: groupIdSchema,
  into: groupIdSchema,
  peers: v.array(peerIdSchema),
});
export type ClusterRegrouping = v.InferOutput<typeof regroupingSchema>;

const pairs = v.array(v.tuple([v.string(), groupIdSchema, groupIdSchema]));
/**
 * Which groups have been absorbed by which, and which are halves of one: [network, group, group].
 */
const historySchema = v.object({ absorbed: pairs, halves: pairs });
export type ClusterHistory = v.InferOutput<typeof historySchema>;

/** With `reset`, the change replaces everything that the peer announced before. */
const announcedSchema = v.object({
  peer: peerIdSchema,
  change: announcementSchema,
  reset: v.optional(v.boolean()),
});
export type ClusterAnnouncement = v.InferOutput<typeof announcedSchema>;

const snapshotSchema = v.object({
  members: v.array(memberSchema),
  reachable: v.array(peerIdSchema),
  past: historySchema,
  /** Absent from servers that have no tracker. */
  announced: v.optional(v.array(announcedSchema), []),
});
/** A snapshot of one server's own state. */
export type ServerSnapshot = v.InferOutput<typeof snapshotSchema>;

const changeSchema = v.variant('kind', [
  v.object({ kind: v.literal('joined'), member: memberSchema }),
  v.object({ kind: v.literal('left'), peer: peerIdSchema }),
  /** The peer's socket for introductions is open, or closed. */
  v.object({ kind: v.literal('reachable'), peer: peerIdSchema }),
  v.object({ kind: v.literal('unreachable'), peer: peerIdSchema }),
  v.object({ kind: v.literal('regrouped'), regrouping: regroupingSchema }),
  v.object({ kind: v.literal('announced'), ...announcedSchema.entries }),
  v.object({ kind: v.literal('all'), all: snapshotSchema }),
  v.object({ kind: v.literal('beat') }),
  /** A signaling frame for a peer connected to the receiving server. */
  v.object({ kind: v.literal('frame'), to: peerIdSchema, text: v.string() }),
  /** The same for a frame of the relay. */
  v.object({ kind: v.literal('relay'), to: peerIdSchema, base64: v.string() }),
]);
type Change = v.InferOutput<typeof changeSchema>;

const messageSchema = v.object({
  from: v.string(),
  name: v.string(),
  /** How many changes the sender has broadcast so far. A gap means that some were lost. */
  count: v.number(),
  /** Requests a snapshot from the named server, or from all ('*'). */
  asks: v.optional(v.string()),
  change: changeSchema,
});

/** Receives the events of other servers. `server` is an id, not a name. */
export interface ClusterListener {
  snapshot(): ServerSnapshot;
  joined(member: ClusterMember, server: string): void;
  left(peer: PeerId, server: string): void;
  reachable(peer: PeerId, server: string): void;
  unreachable(peer: PeerId, server: string): void;
  regrouped(regrouping: ClusterRegrouping): void;
  announced(announcement: ClusterAnnouncement, server: string): void;
  past(past: ClusterHistory): void;
  frame(to: PeerId, text: string): void;
  relayFrame(to: PeerId, bytes: Uint8Array): void;
}

interface RemoteServer {
  readonly name: string;
  lastSeenAt: number;
  count: number;
  /** False until its first snapshot has arrived. */
  hasSnapshot: boolean;
  readonly members: Set<PeerId>;
  readonly reachable: Set<PeerId>;
}

export interface ServerClusterOptions {
  readonly broker: ClusterBroker;
  /** Identifies this server in the logs of the others. */
  readonly name: () => string;
  readonly nowMs: () => number;
  readonly wallMs: () => number;
  readonly serverSilentMs: number;
  readonly metrics: ServerMetrics;
  readonly report: (message: string) => void;
}

export class ServerCluster {
  /** Ids sort by when the servers started. */
  readonly #self: string;
  readonly #servers = new Map<string, RemoteServer>();
  #listener: ClusterListener | undefined;
  #count = 0;
  #state: 'new' | 'up' | 'down' | 'closed' = 'new';
  #upSince = 0;
  #heartbeatTimer: NodeJS.Timeout | undefined;

  constructor(private readonly options: ServerClusterOptions) {
    this.#self = `${options.wallMs().toString(16).padStart(12, '0')}-${randomBytes(4).toString('hex')}`;
  }

  start(listener: ClusterListener): void {
    this.#listener = listener;
    this.#heartbeatTimer = setInterval(() => this.#heartbeat(), this.options.serverSilentMs / 5);
    this.#heartbeatTimer.unref();
    this.options.broker.start(this.#self, {
      message: (text) => this.#onMessage(text),
      up: () => this.#onBrokerUp(),
      down: (reason) => this.#onBrokerDown(reason),
    });
  }

  get up(): boolean {
    return this.#state === 'up';
  }

  get count(): number {
    return this.#servers.size;
  }

  /** Whether this server merges and splits groups. While the broker is down, no server does. */
  get isLeader(): boolean {
    return this.up && [...this.#servers.keys()].every((other) => this.#self < other);
  }

  broadcast(change: Exclude<Change, { kind: 'frame' | 'relay' | 'all' | 'beat' }>): void {
    this.#count++;
    this.#publish(change);
  }

  /** False if the broker is down. */
  forwardFrame(to: PeerId, text: string, server: string): boolean {
    if (!this.up) return false;
    this.#publish({ kind: 'frame', to, text }, {}, server);
    return true;
  }

  /** False if the broker is down. */
  forwardRelayFrame(to: PeerId, bytes: Uint8Array, server: string): boolean {
    this.#publish({ kind: 'relay', to, base64: Buffer.from(bytes).toString('base64') }, {}, server);
    return this.up;
  }

  /**
   * Sends no goodbye, so the other servers retain this one's tabs while they reconnect elsewhere.
   */
  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    clearInterval(this.#heartbeatTimer);
    this.options.broker.close();
  }

  #publish(change: Change, more: { asks?: string } = {}, to?: string): void {
    if (!this.up) return;
    this.options.broker.publish(
      JSON.stringify({
        from: this.#self,
        name: this.options.name(),
        count: this.#count,
        ...more,
        change,
      }),
      to,
    );
  }

  #onBrokerUp(): void {
    if (this.#state === 'closed' || this.#state === 'up') return;
    if (this.#state === 'down')
      this.options.report('Reconnected to the broker: resynchronizing with the other servers.');
    this.#state = 'up';
    this.#upSince = this.options.nowMs();
    this.#publishSnapshot('*');
  }

  #onBrokerDown(reason: string): void {
    if (this.#state === 'closed' || this.#state === 'down') return;
    this.#state = 'down';
    this.options.metrics.count('lull_broker_losses_total');
    this.options.report(
      `The broker (REDIS_URL) is unreachable: ${reason}. This server continues with the tabs it knows and keeps retrying.`,
    );
  }

  #publishSnapshot(asks?: string): void {
    if (this.#listener !== undefined)
      this.#publish(
        { kind: 'all', all: this.#listener.snapshot() },
        asks === undefined ? {} : { asks },
      );
  }

  #onMessage(text: string): void {
    if (this.#state === 'closed') return;
    const message = parseMessage(text);
    // A newer release may send unknown messages. The next heartbeat reveals the gap, and a snapshot
    // is requested.
    if (message === undefined || message.from === this.#self) return;
    const { from, name, count, asks, change } = message;
    if (change.kind === 'frame') return this.#listener?.frame(change.to, change.text);
    if (change.kind === 'relay')
      return this.#listener?.relayFrame(change.to, Buffer.from(change.base64, 'base64'));
    let other = this.#servers.get(from);
    if (other === undefined) {
      other = {
        name,
        lastSeenAt: 0,
        count: 0,
        hasSnapshot: false,
        members: new Set(),
        reachable: new Set(),
      };
      this.#servers.set(from, other);
      this.options.report(`Server ${name} has joined this site.`);
    }
    other.lastSeenAt = this.options.nowMs();
    if (asks === this.#self || asks === '*') this.#publishSnapshot();
    if (change.kind === 'all') {
      other.hasSnapshot = true;
      this.#applySnapshot(other, from, change.all);
    } else {
      const expected = change.kind === 'beat' ? other.count : other.count + 1;
      if (other.hasSnapshot && count === expected) this.#apply(other, from, change);
      else if (change.kind === 'beat') this.#publish({ kind: 'beat' }, { asks: from });
      else return;
    }
    other.count = count;
  }

  #applySnapshot(other: RemoteServer, server: string, all: ServerSnapshot): void {
    const members = new Set(all.members.map(({ peer }) => peer));
    const reachable = new Set(all.reachable);
    this.#listener?.past(all.past);
    for (const peer of other.members)
      if (!members.has(peer)) this.#apply(other, server, { kind: 'left', peer });
    for (const peer of other.reachable)
      if (!reachable.has(peer)) this.#apply(other, server, { kind: 'unreachable', peer });
    for (const member of all.members) this.#apply(other, server, { kind: 'joined', member });
    for (const peer of reachable) this.#apply(other, server, { kind: 'reachable', peer });
    for (const announcement of all.announced)
      this.#apply(other, server, { kind: 'announced', ...announcement, reset: true });
  }

  #apply(
    other: RemoteServer,
    server: string,
    change: Exclude<Change, { kind: 'all' | 'frame' | 'relay' }>,
  ): void {
    const listener = this.#listener!;
    switch (change.kind) {
      case 'joined':
        other.members.add(change.member.peer);
        return listener.joined(change.member, server);
      case 'left':
        other.members.delete(change.peer);
        return listener.left(change.peer, server);
      case 'reachable':
        other.reachable.add(change.peer);
        return listener.reachable(change.peer, server);
      case 'unreachable':
        other.reachable.delete(change.peer);
        return listener.unreachable(change.peer, server);
      case 'regrouped':
        return listener.regrouped(change.regrouping);
      case 'announced':
        return listener.announced(change, server);
      case 'beat':
        return;
    }
  }

  #heartbeat(): void {
    this.#publish({ kind: 'beat' });
    if (!this.up) return;
    const now = this.options.nowMs();
    for (const [server, other] of this.#servers) {
      // Silence during a broker outage does not count.
      if (now - Math.max(other.lastSeenAt, this.#upSince) < this.options.serverSilentMs) continue;
      this.#servers.delete(server);
      this.options.report(`Server ${other.name} has stopped.`);
      for (const peer of other.reachable) this.#listener?.unreachable(peer, server);
      for (const peer of other.members) this.#listener?.left(peer, server);
    }
  }
}

function parseMessage(text: string): v.InferOutput<typeof messageSchema> | undefined {
  try {
    const message = v.safeParse(messageSchema, JSON.parse(text));
    return message.success ? message.output : undefined;
  } catch {
    return undefined;
  }
}
