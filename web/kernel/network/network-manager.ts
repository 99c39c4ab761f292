// Sends messages to other peers and receives theirs. It owns the authenticated links, dials on
// demand, and relays through a common neighbour when there is no direct link.
import type { RemoteSender } from '../dispatcher.ts';
import type { Caller, SecurityManager } from '../security-manager.ts';
import type { PeerId } from '../../lib/ids.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import {
  byeGraceMs,
  callTimeoutMs,
  callTimeoutMsMax,
  foreignLinkIdleMs,
  handshakesMax,
  inboundBytesMax,
  linksMax,
  redialAfterMs,
  relayFirstBytesMax,
} from '../../protocol/limits.ts';
import type { Link, Platform } from '../../platform/ports.ts';
import type { ReplyOf } from '../../protocol/contract.ts';
import type { LinkInfo, networkContract } from '../../protocol/contracts/network.ts';
import type { Message, Reply } from '../../protocol/transport/message.ts';
import type { Self } from '../../platform/service.ts';
import type { Binding } from './binding.ts';
import { RpcCalls, totalLengthOf, type FrameCarrier } from './rpc-calls.ts';
import { FlapDamping } from './flap-damping.ts';
import { handshake, formatByeReason, sendBye, type AuthenticatedLink } from './handshake.ts';
import { InboundBudget } from './inbound-data.ts';
import { InboundRate } from './inbound-rate.ts';
import { Relay, type RelayCarrier } from './relay.ts';
import { LinkSession, type LinkEnd, type LinkSessionHost } from './link-session.ts';

export interface NetworkManagerOptions {
  readonly platform: Platform;
  readonly self: Self;
  readonly security: SecurityManager;
  /** The key of the private network that this tab is in; undefined in a public one. */
  readonly networkKey?: Uint8Array | undefined;
  /** In order of preference; at least one. */
  readonly bindings: readonly Binding[];
  /** Delivers a message from another peer. Never rejects. */
  readonly deliver: (message: Message, from: Caller) => Promise<Reply>;
  /** The set of links has changed. */
  readonly changed: (links: readonly LinkInfo[]) => void;
  /** The first link to this peer is open, so subscriptions there can be renewed. */
  readonly linked: (peer: PeerId) => void;
  /** Opens a link through other members, when the transport has no signaling server. */
  readonly introduced: (peer: PeerId) => Promise<Outcome<Link>>;
  /** A transfer of buffers has begun. */
  readonly transferring?: () => void;
}

/**
 * Two links that open within this time count as a simultaneous dial, and both sides keep the same
 * one. Later, the newer link wins.
 */
const simultaneousMs = 5_000;
/**
 * A new neighbour soon gets this tab's list of links, so that it can reach the group through it.
 */
const advertiseFirstAfterMs = 20;
/**
 * Delay before a new link is advertised to neighbours without their own link to that peer, so that
 * advertisements are batched. It grows while links keep opening.
 */
const advertiseAfterMs = 100;
const advertiseAfterMsMax = 1_000;
/**
 * How many relay routes to a peer are advertised promptly. Several are needed because one may close
 * before it is used.
 */
const routesAdvertised = 3;
/**
 * All other changes, such as closed links, can wait until a new tab has its own links. A peer that
 * uses a stale route gets a fault.
 */
const advertiseAllAfterMs = 15_000;

/**
 * A link is not evicted sooner than this after its last use, so that a new one gets to carry its
 * first calls.
 */
const evictAfterMs = 1_000;
/** After a failed dial, calls to that peer use a relay for this long instead of dialling again. */
const preferRelayMs = 300_000;

/** The reply to a one-way message. */
const oneWayReply = Promise.resolve(success({ body: undefined, buffers: [] }));
const unreachableFault = (reason: string) => failure('unreachable', reason);

export class NetworkManager implements RemoteSender {
  readonly #calls: RpcCalls;
  readonly #relay: Relay;
  readonly #inboundRate: InboundRate;
  readonly #flapDamping: FlapDamping;
  readonly #host: LinkSessionHost;
  /** The link in use to each peer. `#all` also has those that are about to close. */
  readonly #sessions = new Map<PeerId, LinkSession>();
  readonly #all = new Set<LinkSession>();
  /** Stalled links whose fallback is being dialled. */
  readonly #replacing = new Set<LinkSession>();
  readonly #dials = new Map<PeerId, Promise<Outcome<LinkSession>>>();
  readonly #opened = new Map<PeerId, (outcome: Outcome<LinkSession>) => void>();
  /** When the last dial to each peer failed. */
  readonly #failedAt = new Map<PeerId, number>();
  /**
   * Members and the far ends of bridges. All other links are on demand. Until it is set, none is.
   */
  #pinned: ReadonlySet<PeerId> | undefined;
  #members: ReadonlySet<PeerId> = new Set();
  #handshakes = 0;
  #advertisePending = false;
  #advertiseAllPending = false;
  #advertisedAt = -Infinity;
  #advertiseAfterMs = advertiseAfterMs;
  #started: Promise<Outcome<void>> = Promise.resolve(success(undefined));
  #state: 'new' | 'running' | 'stopped' = 'new';

  constructor(private readonly options: NetworkManagerOptions) {
    const { traffic } = options.security;
    traffic.queuedBytes = () => [...this.#all].reduce((sum, link) => sum + link.unsentBytes, 0);
    this.#calls = new RpcCalls(options.platform, options.self, traffic, options.deliver, () =>
      options.transferring?.(),
    );
    this.#relay = new Relay(options.platform, options.self, traffic, this.#calls, (peer) =>
      this.#sessions.get(peer),
    );
    this.#inboundRate = new InboundRate(options.platform.clock);
    this.#flapDamping = new FlapDamping(options.platform.clock);
    this.#host = {
      platform: options.platform,
      calls: this.#calls,
      budget: new InboundBudget(inboundBytesMax),
      rate: this.#inboundRate,
      traffic,
      closed: (session, reason) => this.#closed(session, reason),
      relay: (session, frame, buffers) => this.#relay.receive(session, frame, buffers),
      unrelayed: (session, counter, fault) => this.#relay.unrelayed(session, counter, fault),
    };
  }

  /** Starts the transport, also after `stop`. Dials wait for this, so the caller need not. */
  start(): Promise<Outcome<void>> {
    if (this.#state === 'running') return this.#started;
    this.#state = 'running';
    this.#started = this.options.platform.transport.start(
      this.options.self.peer,
      (link) => void this.#authenticate(link),
    );
    return this.#started;
  }

  /** Sends a bye to every neighbour, waits for it to get through, then stops the transport. */
  async stop(): Promise<void> {
    if (this.#state !== 'running') return;
    this.#state = 'stopped';
    const { clock, transport } = this.options.platform;
    const some = this.#all.size > 0;
    for (const session of this.#all) session.close('leaving', 'The other tab is leaving.');
    if (some) await new Promise<void>((resolve) => void clock.after(byeGraceMs, resolve));
    transport.stop();
  }

  links(): LinkInfo[] {
    return [...this.#sessions.values()].map(infoOf);
  }

  anyPeer(): PeerId | undefined {
    const peers = [...this.#sessions.keys()];
    return peers[Math.floor(this.options.platform.random.fraction() * peers.length)];
  }

  /** protocol/contracts/network.ts, routes. */
  async routes(): Promise<ReplyOf<typeof networkContract.listRoutes>> {
    const sessions = [...this.#sessions.values()];
    return {
      routes: await Promise.all(
        sessions.map(async ({ peer, link }) => ({ peer, route: (await link.route?.()) ?? null })),
      ),
      obstacle: this.options.platform.transport.obstacle?.() ?? null,
    };
  }

  /** protocol/contracts/network.ts, transfers. */
  transfers(peers: readonly PeerId[]): ReplyOf<typeof networkContract.getLinkActivity> {
    return {
      links: peers.map((peer) => this.#sessions.get(peer)?.lastActivity() ?? null),
      best: this.#inboundRate.peak(),
      dataMsAgo: this.#inboundRate.quietMs(),
    };
  }

  /**
   * A direct link to `peer`, opened if there is none. Faults: 'unreachable', 'refused', 'too-late',
   * 'malformed', 'overloaded'.
   */
  async open(peer: PeerId): Promise<Outcome<LinkInfo>> {
    if (peer === this.options.self.peer)
      return failure('malformed', 'A tab cannot open a link to itself.');
    const session = await this.#dial(peer);
    return session.ok ? success(infoOf(session.value)) : session;
  }

  closeLink(peer: PeerId): void {
    this.#sessions.get(peer)?.close('leaving', 'The other tab no longer needs this link.');
  }

  pin(members: readonly PeerId[], bridgeEnds: readonly PeerId[]): void {
    this.#members = new Set(members);
    this.#pinned = new Set([...members, ...bridgeEnds]);
    this.#advertiseLater();
  }

  closeIdle(): void {
    for (const session of this.#unusedFor(foreignLinkIdleMs))
      if (!session.busy) this.closeLink(session.peer);
    for (const session of this.#sessions.values())
      if (session.sampleProgress() !== 'moving') void this.#replace(session);
  }

  /**
   * Opens the fallback before closing the stalled link. The peer may not have noticed the stall, and
   * would dial the same route again.
   */
  async #replace(session: LinkSession): Promise<void> {
    if (this.#replacing.has(session)) return;
    this.#replacing.add(session);
    const fallback = await this.#fallBackFrom(session.link);
    this.#replacing.delete(session);
    const progress = session.sampleProgress();
    if (progress === 'stalled' || (progress === 'suspect' && fallback !== undefined))
      session.close('leaving', 'The link has stalled.');
  }

  /** A link to the same peer through the server, if one opens. */
  async #fallBackFrom(stalled: Link): Promise<LinkSession | undefined> {
    if (stalled.isFallback === true) return undefined;
    const link = await this.options.platform.transport.dialFallback?.(stalled.remote);
    if (link?.ok !== true) return undefined;
    const session = await this.#authenticate(link.value);
    return session.ok ? session.value : undefined;
  }

  #isOnDemand(peer: PeerId): boolean {
    return this.#pinned?.has(peer) === false;
  }

  /** On-demand links, least recently used first. */
  #unusedFor(ms: number): LinkSession[] {
    const now = this.options.platform.clock.now();
    return [...this.#sessions.values()]
      .filter(({ peer, usedAt }) => this.#isOnDemand(peer) && now - usedAt >= ms)
      .toSorted((a, b) => a.usedAt - b.usedAt);
  }

  #evictable(): LinkSession | undefined {
    return this.#unusedFor(evictAfterMs).find((session) => !session.busy);
  }

  #isFull(): boolean {
    return this.#all.size >= linksMax && this.#evictable() === undefined;
  }

  neighbours(): PeerId[] {
    return [...this.#sessions.keys()];
  }

  /** Whether `peer` is reachable directly or through one neighbour. */
  reaches(peer: PeerId): boolean {
    return (
      this.#sessions.has(peer) ||
      [...this.#sessions.values()].some((session) => session.neighbours.has(peer))
    );
  }

  /** Never rejects. The time it takes to open a link counts against the deadline in the header. */
  async send(peer: PeerId, message: Message): Promise<Reply> {
    if (message.header.deadline === 0) return this.#sendOneWay(peer, message);
    const { clock } = this.options.platform;
    const waitMs = Math.min(message.header.deadline, callTimeoutMsMax);
    const endsAt = clock.now() + waitMs;
    const direct = this.#sessions.get(peer);
    if (direct !== undefined) return this.#calls.request(direct, message, waitMs);
    if (this.#state !== 'running') return unreachableFault('This tab has left the network.');

    const small =
      totalLengthOf(message.header.buffers.map(({ bytes }) => bytes)) <= relayFirstBytesMax;
    const hop = small ? this.#hopTo(peer) : undefined;
    if (hop !== undefined && !this.#prefersDialling(hop, waitMs))
      return this.#calls.request(hop, message, waitMs);

    const dialled = await this.#dialWithin(peer, hop === undefined ? waitMs : waitMs / 2);
    const carrier: FrameCarrier | undefined = this.#sessions.get(peer) ?? this.#hopTo(peer);
    const leftMs = endsAt - clock.now();
    if (carrier === undefined)
      return dialled.ok ? unreachableFault('The link closed right after it opened.') : dialled;
    if (leftMs <= 0)
      return failure(
        'too-late',
        `Could not connect to the other tab within ${Math.round(waitMs)} ms.`,
      );
    return this.#calls.request(carrier, message, leftMs);
  }

  /**
   * Calls to an on-demand peer avoid two kinds of relay if there is time to dial: a non-member,
   * whose failure is detected late, and any relay for a long call, because it cannot see that the
   * call is pending and would close its own link as idle.
   */
  #prefersDialling(hop: RelayCarrier, waitMs: number): boolean {
    const { clock, transport } = this.options.platform;
    const failedRecently =
      clock.now() - (this.#failedAt.get(hop.peer) ?? -Infinity) < preferRelayMs;
    if (!this.#isOnDemand(hop.peer) || !transport.introduces() || failedRecently) return false;
    return waitMs >= (this.#members.has(hop.via.peer) ? foreignLinkIdleMs : callTimeoutMs);
  }

  #sendOneWay(peer: PeerId, message: Message): Promise<Reply> {
    const carrier = this.#sessions.get(peer) ?? this.#hopTo(peer);
    if (carrier === undefined)
      return Promise.resolve(unreachableFault('There is no route to the other tab.'));
    this.#calls.sendOneWay(carrier, message);
    return oneWayReply;
  }

  #hopTo(peer: PeerId): RelayCarrier | undefined {
    const vias = [...this.#sessions.values()].filter((session) => session.neighbours.has(peer));
    const via = vias[Math.floor(this.options.platform.random.fraction() * vias.length)];
    // A response is matched by the peer id, which its signature proves. So the peer's identity is
    // not needed for sending.
    return via === undefined
      ? undefined
      : this.#relay.carrier(peer, via, this.options.self.identity);
  }

  async #dialWithin(peer: PeerId, waitMs: number): Promise<Outcome<LinkSession>> {
    const { clock } = this.options.platform;
    const failedAt = this.#failedAt.get(peer);
    if (failedAt !== undefined && clock.now() - failedAt < redialAfterMs && !this.#dials.has(peer))
      return unreachableFault('The last attempt to reach the other tab has just failed.');
    return new Promise((resolve) => {
      const cancel = clock.after(waitMs, () =>
        resolve(
          failure(
            'too-late',
            `Could not connect to the other tab within ${Math.round(waitMs)} ms.`,
          ),
        ),
      );
      void this.#dial(peer).then((outcome) => {
        cancel();
        resolve(outcome);
      });
    });
  }

  /**
   * Only one dial for each peer at a time. If the other side opens a link meanwhile, that one is
   * used.
   */
  #dial(peer: PeerId): Promise<Outcome<LinkSession>> {
    const open = this.#sessions.get(peer);
    if (open !== undefined) return Promise.resolve(success(open));
    if (this.#state !== 'running')
      return Promise.resolve(unreachableFault('This tab has left the network.'));
    const inFlight = this.#dials.get(peer);
    if (inFlight !== undefined) return inFlight;
    if (this.#flapDamping.suppresses(peer))
      return Promise.resolve(
        unreachableFault('Links to the other tab keep closing right after they open.'),
      );
    if (this.#isFull())
      return Promise.resolve(
        failure('overloaded', `This tab already has ${this.#all.size} links.`),
      );
    const dial = new Promise<Outcome<LinkSession>>((resolve) => {
      const settle = (outcome: Outcome<LinkSession>) => {
        if (!this.#dials.has(peer)) return;
        this.#dials.delete(peer);
        this.#opened.delete(peer);
        this.#noteDial(peer, outcome.ok);
        resolve(outcome);
      };
      this.#opened.set(peer, settle);
      void this.#started
        .then(() => this.#openLink(peer))
        .then(async (link) => {
          if (!link.ok) return link;
          const session = await this.#authenticate(link.value);
          if (!session.ok && session.fault.code === 'too-late')
            await this.#fallBackFrom(link.value);
          return session;
        })
        .catch((error: unknown) => {
          this.options.platform.report('bug', 'dialling threw', error);
          return failure('internal', 'Dialling failed with an internal error.');
        })
        .then((outcome) => {
          const session = this.#sessions.get(peer);
          settle(session === undefined ? outcome : success(session));
        });
    });
    this.#dials.set(peer, dial);
    return dial;
  }

  #openLink(peer: PeerId): Promise<Outcome<Link>> {
    const { transport } = this.options.platform;
    return transport.introduces() || this.#sessions.size === 0
      ? transport.dial(peer)
      : this.options.introduced(peer);
  }

  #noteDial(peer: PeerId, ok: boolean): void {
    const now = this.options.platform.clock.now();
    if (ok) this.#failedAt.delete(peer);
    else this.#failedAt.set(peer, now);
    if (this.#failedAt.size <= linksMax) return;
    for (const [other, at] of this.#failedAt)
      if (now - at >= redialAfterMs) this.#failedAt.delete(other);
  }

  /** Runs the handshake on a new link, whichever side dialled. */
  async #authenticate(link: Link): Promise<Outcome<LinkSession>> {
    const { platform, self, security, bindings, networkKey } = this.options;
    if (this.#state !== 'running') {
      link.close();
      return unreachableFault('This tab has left the network.');
    }
    const refuse = () => {
      sendBye(link, platform, 'overloaded', 'This tab has reached its limit of links.');
      return failure('overloaded', `This tab already has ${this.#all.size} links.`);
    };
    if (this.#handshakes >= handshakesMax || this.#isFull()) return refuse();
    this.#handshakes++;
    const proven = await handshake(link, platform, self, {
      bindings: bindings.map(({ name }) => name),
      store:
        platform.storage.durable && platform.profileRole !== 'second'
          ? platform.storage.store
          : null,
      networkKey,
      admits: (identity) =>
        security.admits(identity)
          ? undefined
          : 'This identity is blocked in this network. Ask the operator of the site.',
    });
    this.#handshakes--;
    if (!proven.ok) {
      platform.report(
        'warning',
        `A link to ${link.remote} could not be opened: ${proven.fault.message}`,
      );
      return proven;
    }
    if (this.#stopped()) {
      link.close();
      return unreachableFault('This tab has left the network.');
    }
    // Only an authenticated peer may evict another.
    if (this.#all.size >= linksMax)
      this.#evictable()?.close(
        'leaving',
        'The other tab closed this idle link to make room for another.',
      );
    return this.#all.size >= linksMax ? refuse() : success(this.#adopt(link, proven.value));
  }

  #stopped(): boolean {
    return this.#state === 'stopped';
  }

  #adopt(link: Link, proven: AuthenticatedLink): LinkSession {
    const { platform, self } = this.options;
    const codec = this.options.bindings.find(({ name }) => name === proven.binding)!;
    const old = this.#sessions.get(proven.peer);
    const session = new LinkSession(this.#host, link, proven, codec);
    this.#all.add(session);
    // Direct links first, then those that the peer with the lower id dialled.
    const rankOf = ({ link, peer }: LinkSession) =>
      (link.isFallback === true ? 0 : 2) + Number(link.dialled === self.peer < peer);
    const isSimultaneous =
      old !== undefined && platform.clock.now() - old.openedAt < simultaneousMs;
    if (old !== undefined && isSimultaneous && rankOf(old) > rankOf(session)) {
      session.retire();
    } else {
      this.#sessions.set(proven.peer, session);
      old?.retire();
    }
    // Last, so that buffered messages find the session registered.
    session.listen(proven);
    this.#opened.get(proven.peer)?.(success(this.#sessions.get(proven.peer) ?? session));
    platform.clock.after(advertiseFirstAfterMs, () => {
      if (this.#sessions.get(session.peer) === session) this.#advertise([session]);
    });
    this.#changed();
    if (old === undefined) this.options.linked(proven.peer);
    return session;
  }

  #closed(session: LinkSession, cause: LinkEnd): void {
    this.#all.delete(session);
    if (this.#sessions.get(session.peer) === session) {
      this.#sessions.delete(session.peer);
      const other = [...this.#all].find((candidate) => candidate.peer === session.peer);
      if (other !== undefined) {
        other.reinstate();
        this.#sessions.set(other.peer, other);
      }
    }
    this.#calls.failCallsOn(
      (carrier) => carrier === session || ('via' in carrier && carrier.via === session),
    );
    const expected = cause.bye?.code === 'leaving' || cause.bye?.code === 'duplicate';
    const reason =
      cause.broken ??
      (cause.bye === undefined || expected ? undefined : formatByeReason(cause.bye));
    if (reason !== undefined)
      this.options.platform.report('warning', `The link to ${session.peer} was closed: ${reason}`);
    const failed = cause.lost === true || reason !== undefined;
    if (!this.#sessions.has(session.peer))
      this.#flapDamping.onClosed(session.peer, session.openedAt, failed);
    this.#changed();
  }

  #changed(): void {
    this.options.changed(this.links());
    this.#advertiseLater();
  }

  /**
   * On-demand peers are not advertised to each other, or a tab that many groups call would become
   * their relay.
   */
  #advertise(sessions: Iterable<LinkSession>, onlyIfNeeded = false): void {
    const all = new Set(this.#sessions.keys());
    const pinned = new Set([...all].filter((peer) => !this.#isOnDemand(peer)));
    for (const session of sessions)
      session.advertiseNeighbours(
        pinned.has(session.peer) ? all : pinned,
        onlyIfNeeded ? (peer) => this.#needsRoute(session, peer) : undefined,
      );
  }

  #advertiseLater(): void {
    if (this.#state !== 'running') return;
    const { clock } = this.options.platform;
    if (!this.#advertisePending) {
      this.#advertisePending = true;
      const quiet = clock.now() - this.#advertisedAt > 2 * advertiseAfterMsMax;
      this.#advertiseAfterMs = quiet
        ? advertiseAfterMs
        : Math.min(2 * this.#advertiseAfterMs, advertiseAfterMsMax);
      clock.after(this.#advertiseAfterMs, () => {
        this.#advertisePending = false;
        this.#advertisedAt = clock.now();
        this.#advertise(this.#sessions.values(), true);
      });
    }
    if (this.#advertiseAllPending) return;
    this.#advertiseAllPending = true;
    clock.after(advertiseAllAfterMs, () => {
      this.#advertiseAllPending = false;
      this.#advertise(this.#sessions.values());
    });
  }

  /**
   * Whether to advertise the route to `peer` promptly on `session`: as far as `peer` has reported,
   * the two have no link, and too few peers with lower ids will advertise one.
   */
  #needsRoute(session: LinkSession, peer: PeerId): boolean {
    const theirs = this.#sessions.get(peer)?.neighbours;
    if (theirs === undefined || theirs.has(session.peer)) return false;
    let others = 0;
    for (const other of theirs)
      if (
        other < this.options.self.peer &&
        session.neighbours.has(other) &&
        ++others >= routesAdvertised
      )
        return false;
    return true;
  }
}

function infoOf(session: LinkSession): LinkInfo {
  const { peer, identity, store, binding, openedAtWall, bytesIn, bytesOut } = session;
  return { peer, identity, store, binding, openedAt: openedAtWall, bytesIn, bytesOut };
}
