// Replicates state between the servers of one site. Each server publishes its connected tabs through a broker, so every server knows every tab. Only merges and splits need one decider: the longest-running server is the leader.
//
//   server silent for `serverSilentMs` while the broker is up: presumed stopped; its tabs are removed unless they have reconnected elsewhere
//   broker down: each server continues with the tabs it knows, and all exchange snapshots when the broker is back
import { randomBytes } from 'node:crypto';
import * as v from 'valibot';
import type { PeerId } from '../web/kernel/lib/ids.ts';
import { groupIdSchema, identityIdSchema, peerIdSchema, storeIdSchema } from '../web/kernel/protocol/schemas.ts';
import { announcementSchema } from '../web/kernel/protocol/tracker.ts';
import type { Metrics } from './metrics.ts';

/** Pub/sub between servers, ordered per sender. Messages published while the broker is down are lost. */
export interface Broker {
  /** `up` and `down` may be called several times in a row. */
  start(self: string, on: { message(text: string): void; up(): void; down(reason: string): void }): void;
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
export type SharedMember = v.InferOutput<typeof memberSchema>;

const regroupingSchema = v.object({
  network: v.string(),
  kind: v.picklist(['merged', 'split']),
  from: groupIdSchema,
  into: groupIdSchema,
  peers: v.array(peerIdSchema),
});
export type SharedRegrouping = v.InferOutput<typeof regroupingSchema>;

const pairs = v.array(v.tuple([v.string(), groupIdSchema, groupIdSchema]));
/** Which groups have been absorbed by which, and which are halves of one: [network, group, group]. */
const pastSchema = v.object({ absorbed: pairs, halves: pairs });
export type SharedPast = v.InferOutput<typeof pastSchema>;

/** With `reset`, the change replaces everything that the peer announced before. */
const announcedSchema = v.object({ peer: peerIdSchema, change: announcementSchema, reset: v.optional(v.boolean()) });
export type SharedAnnouncement = v.InferOutput<typeof announcedSchema>;

const allSchema = v.object({
  members: v.array(memberSchema),
  reachable: v.array(peerIdSchema),
  past: pastSchema,
  /** Absent from servers that have no tracker. */
  announced: v.optional(v.array(announcedSchema), []),
});
/** A snapshot of one server's own state. */
export type AllOfServer = v.InferOutput<typeof allSchema>;

const changeSchema = v.variant('kind', [
  v.object({ kind: v.literal('joined'), member: memberSchema }),
  v.object({ kind: v.literal('left'), peer: peerIdSchema }),
  /** The peer's socket for introductions is open, or closed. */
  v.object({ kind: v.literal('reachable'), peer: peerIdSchema }),
  v.object({ kind: v.literal('unreachable'), peer: peerIdSchema }),
  v.object({ kind: v.literal('regrouped'), regrouping: regroupingSchema }),
  v.object({ kind: v.literal('announced'), ...announcedSchema.entries }),
  v.object({ kind: v.literal('all'), all: allSchema }),
  v.object({ kind: v.literal('beat') }),
  /** A signaling frame for a peer connected to the receiving server. */
  v.object({ kind: v.literal('frame'), to: peerIdSchema, text: v.string() }),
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
export interface OthersListener {
  snapshot(): AllOfServer;
  joined(member: SharedMember, server: string): void;
  left(peer: PeerId, server: string): void;
  reachable(peer: PeerId, server: string): void;
  unreachable(peer: PeerId, server: string): void;
  regrouped(regrouping: SharedRegrouping): void;
  announced(announcement: SharedAnnouncement, server: string): void;
  past(past: SharedPast): void;
  frame(to: PeerId, text: string): void;
}

interface Other {
  readonly name: string;
  lastSeenAt: number;
  count: number;
  /** False until its first snapshot has arrived. */
  hasSnapshot: boolean;
  readonly members: Set<PeerId>;
  readonly reachable: Set<PeerId>;
}

export interface OtherServersOptions {
  readonly broker: Broker;
  /** Identifies this server in the logs of the others. */
  readonly name: () => string;
  readonly nowMs: () => number;
  readonly wallMs: () => number;
  readonly serverSilentMs: number;
  readonly metrics: Metrics;
  readonly report: (message: string) => void;
}

export class OtherServers {
  /** Ids sort by when the servers started. */
  readonly #self: string;
  readonly #others = new Map<string, Other>();
  #listener: OthersListener | undefined;
  #count = 0;
  #state: 'new' | 'up' | 'down' | 'closed' = 'new';
  #upSince = 0;
  #beats: NodeJS.Timeout | undefined;

  constructor(private readonly options: OtherServersOptions) {
    this.#self = `${options.wallMs().toString(16).padStart(12, '0')}-${randomBytes(4).toString('hex')}`;
  }

  start(listener: OthersListener): void {
    this.#listener = listener;
    this.#beats = setInterval(() => this.#beat(), this.options.serverSilentMs / 5);
    this.#beats.unref();
    this.options.broker.start(this.#self, {
      message: (text) => this.#heard(text),
      up: () => this.#up(),
      down: (reason) => this.#away(reason),
    });
  }

  get up(): boolean {
    return this.#state === 'up';
  }

  get count(): number {
    return this.#others.size;
  }

  /** Whether this server merges and splits groups. While the broker is down, no server does. */
  get decides(): boolean {
    return this.up && [...this.#others.keys()].every((other) => this.#self < other);
  }

  say(change: Exclude<Change, { kind: 'frame' | 'all' | 'beat' }>): void {
    this.#count++;
    this.#tell(change);
  }

  /** False if the broker is down. */
  carry(to: PeerId, text: string, server: string): boolean {
    if (!this.up) return false;
    this.#tell({ kind: 'frame', to, text }, {}, server);
    return true;
  }

  /** Sends no goodbye, so the other servers retain this one's tabs while they reconnect elsewhere. */
  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    clearInterval(this.#beats);
    this.options.broker.close();
  }

  #tell(change: Change, more: { asks?: string } = {}, to?: string): void {
    if (!this.up) return;
    this.options.broker.publish(JSON.stringify({ from: this.#self, name: this.options.name(), count: this.#count, ...more, change }), to);
  }

  #up(): void {
    if (this.#state === 'closed' || this.#state === 'up') return;
    if (this.#state === 'down') this.options.report('Reconnected to the broker: resynchronizing with the other servers.');
    this.#state = 'up';
    this.#upSince = this.options.nowMs();
    this.#tellAll('*');
  }

  #away(reason: string): void {
    if (this.#state === 'closed' || this.#state === 'down') return;
    this.#state = 'down';
    this.options.metrics.count('lull_broker_losses_total');
    this.options.report(
      `The broker (REDIS_URL) is unreachable: ${reason}. This server continues with the tabs it knows and keeps retrying.`,
    );
  }

  #tellAll(asks?: string): void {
    if (this.#listener !== undefined) this.#tell({ kind: 'all', all: this.#listener.snapshot() }, asks === undefined ? {} : { asks });
  }

  #heard(text: string): void {
    if (this.#state === 'closed') return;
    const message = parseMessage(text);
    // A newer release may send unknown messages. The next heartbeat reveals the gap, and a snapshot is requested.
    if (message === undefined || message.from === this.#self) return;
    const { from, name, count, asks, change } = message;
    if (change.kind === 'frame') return this.#listener?.frame(change.to, change.text);
    let other = this.#others.get(from);
    if (other === undefined) {
      other = { name, lastSeenAt: 0, count: 0, hasSnapshot: false, members: new Set(), reachable: new Set() };
      this.#others.set(from, other);
      this.options.report(`Server ${name} has joined this site.`);
    }
    other.lastSeenAt = this.options.nowMs();
    if (asks === this.#self || asks === '*') this.#tellAll();
    if (change.kind === 'all') {
      other.hasSnapshot = true;
      this.#replace(other, from, change.all);
    } else {
      const expected = change.kind === 'beat' ? other.count : other.count + 1;
      if (other.hasSnapshot && count === expected) this.#apply(other, from, change);
      else if (change.kind === 'beat') this.#tell({ kind: 'beat' }, { asks: from });
      else return;
    }
    other.count = count;
  }

  #replace(other: Other, server: string, all: AllOfServer): void {
    const members = new Set(all.members.map(({ peer }) => peer));
    const reachable = new Set(all.reachable);
    this.#listener?.past(all.past);
    for (const peer of other.members) if (!members.has(peer)) this.#apply(other, server, { kind: 'left', peer });
    for (const peer of other.reachable) if (!reachable.has(peer)) this.#apply(other, server, { kind: 'unreachable', peer });
    for (const member of all.members) this.#apply(other, server, { kind: 'joined', member });
    for (const peer of reachable) this.#apply(other, server, { kind: 'reachable', peer });
    for (const announcement of all.announced) this.#apply(other, server, { kind: 'announced', ...announcement, reset: true });
  }

  #apply(other: Other, server: string, change: Exclude<Change, { kind: 'all' | 'frame' }>): void {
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

  #beat(): void {
    this.#tell({ kind: 'beat' });
    if (!this.up) return;
    const now = this.options.nowMs();
    for (const [server, other] of this.#others) {
      // Silence during a broker outage does not count.
      if (now - Math.max(other.lastSeenAt, this.#upSince) < this.options.serverSilentMs) continue;
      this.#others.delete(server);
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
