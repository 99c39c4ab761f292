// The Transport port over WebRTC, signaled through a PeerServer. PeerJS opens the connection and
// its first channel, the control plane. The data plane is a second, negotiated channel of the same
// RTCPeerConnection. After signaling no data passes through PeerJS.
//
//   dial         ---offer/answer/candidates over the PeerServer---> inbound
//   dialThrough  ---offer/answer carried by members--------------> answer
//
// Links stay open while the server is down, and the connection to it is retried with backoff.
import type { DataConnection, Peer } from 'peerjs';
import { backoffMs } from '../../lib/async/backoff.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import { isPeerId, peerId, type PeerId } from '../../lib/ids.ts';
import { waitAtMost } from '../../lib/async/wait-at-most.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import { connectTimeoutMs } from '../../protocol/limits.ts';
import type { Cancel, Clock, Link, Platform, Random, Transport } from '../../platform/ports.ts';
import type { Obstacle } from '../../protocol/contracts/network.ts';
import { obstacleOf } from './ice-route.ts';
import type { IceServers } from './ice-servers.ts';
import { classifySignalingMessage } from './classify-signaling-message.ts';
import { PeerSignaledConnection } from './peer-signaled-connection.ts';
import { PendingLink, type RtcConnection, type RtcLink } from './rtc-link.ts';

/** Where the PeerServer is. PeerJS appends 'peerjs?key=...' to `path`. */
export interface PeerServerAddress {
  readonly host: string;
  readonly port: number;
  readonly path: string;
  readonly secure: boolean;
}

export interface PeerjsTransportOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly server: PeerServerAddress;
  readonly ice: Pick<IceServers, 'list' | 'ready'>;
  /**
   * Every link goes through a TURN server, so that no peer learns this tab's address. Without such
   * a server there are no links.
   */
  readonly relayOnly?: boolean;
  readonly report: Platform['report'];
  /**
   * Creates the token that proves to the PeerServer that this id is ours
   * (protocol/signaling/directory.ts).
   */
  readonly tokenOf: (self: PeerId) => Promise<string>;
  /**
   * Browsers open sockets to one host sequentially. The directory's goes first: no peer is dialled
   * until it has listed the members, and the PeerServer's socket can open meanwhile.
   */
  readonly after?: Promise<void>;
  /** PeerJS expects no answer to its heartbeats, so it cannot detect a dead socket itself. */
  readonly onServerLost?: (listener: () => void) => Cancel;
}

const pendingInboundMax = 32;
const pendingDialsMax = 64;
const directoryWaitMsMax = 500;
/** Generous, because a browser may queue this socket behind others to the same host. */
const socketOpenMsMax = 20_000;

/** Chromium allows a page 500 connections, and counts closed ones until garbage collection. */
const limitReached = 'The browser cannot open more WebRTC connections at the moment.';

/**
 * PeerJS throws on import if the browser has no WebRTC. Otherwise it is loaded with the page, while
 * the server is certainly up.
 */
const peerjs =
  typeof RTCPeerConnection === 'undefined'
    ? Promise.resolve(undefined)
    : import('peerjs').catch(() => undefined);

/** The PeerServer on the same host as the page. */
export function peerServerAt(location: {
  readonly protocol: string;
  readonly hostname: string;
  readonly port: string;
}): PeerServerAddress {
  const secure = location.protocol === 'https:';
  return {
    host: location.hostname,
    port: Number(location.port) || (secure ? 443 : 80),
    path: '/peerjs',
    secure,
  };
}

/**
 * `start` returns a fault if the server is down, and keeps retrying until `stop`. 'conflict':
 * another tab has this id.
 */
export function peerjsTransport(options: PeerjsTransportOptions): Transport {
  return new PeerjsTransport(options);
}

class PeerjsTransport implements Transport {
  #peer: Peer | undefined;
  #makePeer: typeof Peer | undefined;
  #self: PeerId | undefined;
  /** Identifies the time from one start to its stop. */
  #run: symbol | undefined;
  #onLink: ((link: Link) => void) | undefined;
  /** Ends the current attempt to reach the server, or the pause before the next. */
  #cancelTimer: Cancel | undefined;
  #stopWatchingServer: Cancel | undefined;
  #failures = 0;
  #obstacle: Obstacle | null = null;
  /** Peers without a direct route. The next attempt may use a relay, on both sides. */
  readonly #relayed = new Set<PeerId>();
  #started: Promise<Outcome<void>> | undefined;
  /** PeerJS reads this for every connection that it makes. */
  readonly #config: RTCConfiguration;
  readonly #links = new Set<RtcLink>();
  /**
   * Closes the links when the tab closes. Otherwise peers would notice only after about ten seconds
   * of silence.
   */
  readonly #leave = () => {
    for (const link of this.#links) link.close();
  };
  readonly #opening = new Set<PendingLink>();

  constructor(private readonly options: PeerjsTransportOptions) {
    this.#config = { iceTransportPolicy: options.relayOnly === true ? 'relay' : 'all' };
  }

  start(self: PeerId, onLink: (link: Link) => void): Promise<Outcome<void>> {
    this.#started ??= this.#start(self, onLink);
    return this.#started;
  }

  async #start(self: PeerId, onLink: (link: Link) => void): Promise<Outcome<void>> {
    if (typeof RTCPeerConnection === 'undefined')
      return failure('refused', 'This browser cannot connect to other tabs (WebRTC is disabled).');
    const run = Symbol('run');
    this.#run = run;
    this.#self = self;
    this.#onLink = onLink;
    globalThis.addEventListener?.('pagehide', this.#leave);
    this.#stopWatchingServer = this.options.onServerLost?.(() => this.#peer?.disconnect());
    const [library, token] = await Promise.all([
      peerjs,
      this.options.tokenOf(self),
      this.#waitForDirectory(),
    ]);
    if (library === undefined)
      return failure('unreachable', 'Part of this page failed to load. Reload the page.');
    this.#makePeer = library.Peer;
    if (this.#run !== run) return failure('unreachable', 'This tab has closed its connections.');
    return new Promise((resolve) => {
      const cancel = this.options.clock.after(connectTimeoutMs, () =>
        resolve(failure('too-late', 'The signaling server did not respond in time.')),
      );
      this.#connect(self, token, (outcome) => {
        cancel();
        resolve(outcome);
      });
    });
  }

  /** A tab without a directory does not wait for one. */
  #waitForDirectory(): Promise<void> {
    const { after, clock } = this.options;
    return after === undefined ? Promise.resolve() : waitAtMost(clock, directoryWaitMsMax, after);
  }

  async dial(remote: PeerId): Promise<Outcome<Link>> {
    await this.options.ice.ready();
    const peer = this.#peer;
    if (remote === this.#self) return failure('unreachable', 'A tab cannot connect to itself.');
    if (peer === undefined || peer.destroyed || peer.disconnected)
      return failure(
        'unreachable',
        'The signaling server is unreachable, so no new connections can be opened.',
      );
    if (this.#count('dialled') >= pendingDialsMax)
      return failure('overloaded', 'Too many connections are being opened.');
    let connection: DataConnection | undefined;
    this.#config.iceServers = this.#serversFor(remote);
    try {
      connection = peer.connect(remote, { serialization: 'raw', reliable: true });
    } catch {
      // Reported below.
    }
    if (connection === undefined) return failure('overloaded', limitReached);
    return this.#open(connection, remote, true);
  }

  introduces(): boolean {
    return this.#peer?.open === true && !this.#peer.disconnected;
  }

  async dialThrough(
    remote: PeerId,
    carry: (offer: string) => Promise<Outcome<string>>,
  ): Promise<Outcome<Link>> {
    await this.options.ice.ready();
    if (remote === this.#self) return failure('unreachable', 'A tab cannot connect to itself.');
    if (this.#self === undefined)
      return failure('unreachable', 'This tab has closed its connections.');
    if (this.#count('dialled') >= pendingDialsMax)
      return failure('overloaded', 'Too many connections are being opened.');
    const connection = this.#createPeerSignaled(remote);
    if (connection === undefined) return failure('overloaded', limitReached);
    const opened = this.#open(connection, remote, true);
    const offer = await connection.offer();
    const answer = offer.ok ? await carry(offer.value) : offer;
    const accepted = answer.ok ? await connection.accept(answer.value) : answer;
    if (accepted.ok) return opened;
    connection.close();
    await opened;
    return accepted;
  }

  async answer(remote: PeerId, offer: string): Promise<Outcome<string>> {
    if (remote === this.#self || this.#self === undefined)
      return failure('unreachable', 'This tab has closed its connections.');
    if (this.#count('inbound') >= pendingInboundMax)
      return failure('overloaded', 'Too many connections are being opened.');
    const connection = this.#createPeerSignaled(remote);
    if (connection === undefined) return failure('overloaded', limitReached);
    void this.#acceptInbound(connection, remote);
    const answer = await connection.answer(offer);
    if (!answer.ok) connection.close();
    return answer;
  }

  #serversFor(remote: PeerId): RTCIceServer[] {
    return this.options.ice.list(this.options.relayOnly === true || this.#relayed.has(remote));
  }

  #createPeerSignaled(remote: PeerId): PeerSignaledConnection | undefined {
    const { clock, random } = this.options;
    try {
      return new PeerSignaledConnection(clock, random, {
        ...this.#config,
        iceServers: this.#serversFor(remote),
      });
    } catch {
      return undefined;
    }
  }

  obstacle(): Obstacle | null {
    return this.#obstacle;
  }

  stop(): void {
    globalThis.removeEventListener?.('pagehide', this.#leave);
    this.#cancelTimer?.();
    this.#stopWatchingServer?.();
    this.#onLink = undefined;
    this.#self = undefined;
    this.#run = undefined;
    this.#started = undefined;
    for (const opening of this.#opening)
      opening.fail('unreachable', 'This tab has closed its connections.');
    for (const link of this.#links) link.close();
    const peer = this.#peer;
    this.#peer = undefined;
    peer?.destroy();
  }

  /**
   * Reuses one PeerJS object. A new one is created only if PeerJS has destroyed the old one, which
   * happens only before the first success.
   */
  #connect(self: PeerId, token: string, first: (outcome: Outcome<void>) => void): void {
    const { server } = this.options;
    const peer = new this.#makePeer!(self, { ...server, token, config: this.#config, debug: 0 });
    this.#peer = peer;
    this.#filterMessages(peer);
    this.#limitAttempt(peer);
    peer.on('open', () => {
      this.#cancelTimer?.();
      this.#failures = 0;
      first(success(undefined));
    });
    peer.on('connection', (connection) => void this.#accept(connection));
    peer.on('disconnected', () => this.#retryLater(peer, () => this.#connect(self, token, first)));
    peer.on('error', (error) => {
      if (this.#peer !== peer) return;
      if (error.type === 'unavailable-id' && this.#links.size === 0) {
        first(failure('conflict', 'Another tab already uses this peer id. Reload the page.'));
      } else if (
        error.type === 'network' ||
        error.type === 'server-error' ||
        error.type === 'socket-error'
      ) {
        first(failure('unreachable', 'The signaling server cannot be reached.'));
      } else if (error.type === 'webrtc') {
        this.options.report('info', 'WebRTC negotiation failed', error.message);
      }
    });
  }

  /** PeerJS also disconnects before it destroys itself, so every failure ends here. */
  #retryLater(peer: Peer, replace: () => void): void {
    if (this.#peer !== peer) return;
    const ceiling = backoffMs(++this.#failures, 500, 30_000);
    // Jitter, so that a group does not reconnect at the same moment.
    this.#setTimer(ceiling * (0.5 + this.options.random.fraction() / 2), () => {
      if (peer.destroyed) return replace();
      this.#limitAttempt(peer);
      peer.reconnect();
    });
  }

  #limitAttempt(peer: Peer): void {
    this.#setTimer(socketOpenMsMax, () => peer.disconnect());
  }

  #setTimer(ms: number, run: () => void): void {
    this.#cancelTimer?.();
    this.#cancelTimer = this.options.clock.after(ms, run);
  }

  /**
   * Filters the server's messages, which PeerJS trusts blindly. An offer with an unknown
   * serialisation would throw, a media offer would leak memory, and the server's LEAVE would close
   * healthy links.
   */
  #filterMessages(peer: Peer): void {
    const handle: unknown = Reflect.get(peer, '_handleMessage');
    if (typeof handle !== 'function') throw new Error('PeerJS has changed: no _handleMessage');
    const guarded = (message: unknown) => {
      const kind = classifySignalingMessage(message);
      switch (kind.kind) {
        case 'server':
        case 'negotiation':
          if (kind.kind === 'server' || this.#hasConnection(kind.from, kind.connection))
            Reflect.apply(handle, peer, [message]);
          return;
        case 'offer':
          if (
            this.#count('inbound') >= pendingInboundMax ||
            this.#hasConnection(kind.from, kind.connection)
          )
            return;
          // Candidates follow immediately, so this cannot wait for new credentials. The dialler's
          // are fresh.
          void this.options.ice.ready();
          this.#config.iceServers = this.#serversFor(kind.from);
          try {
            Reflect.apply(handle, peer, [message]);
          } catch (error) {
            // The dialler times out and retries.
            this.options.report('info', limitReached, String(error));
          }
          return;
        case 'expired':
          for (const opening of this.#opening)
            if (opening.remote === kind.from && opening.dialled)
              opening.fail('unreachable', 'The other tab is offline.');
          return;
        case 'ignored':
          return;
      }
    };
    Reflect.set(peer, '_handleMessage', guarded);
  }

  #hasConnection(from: PeerId, connection: string): boolean {
    const is = (other: { readonly remote: PeerId; readonly connection: string }) =>
      other.remote === from && other.connection === connection;
    return [...this.#opening].some(is) || [...this.#links].some(is);
  }

  #count(side: 'dialled' | 'inbound'): number {
    let count = 0;
    for (const opening of this.#opening) if (opening.dialled === (side === 'dialled')) count++;
    return count;
  }

  async #accept(connection: DataConnection): Promise<void> {
    if (!isPeerId(connection.peer)) return connection.close();
    await this.#acceptInbound(connection, peerId(connection.peer));
  }

  async #acceptInbound(connection: RtcConnection, remote: PeerId): Promise<void> {
    const outcome = await this.#open(connection, remote, false);
    if (!outcome.ok) return;
    if (this.#onLink === undefined) outcome.value.close();
    else this.#onLink(outcome.value);
  }

  async #open(connection: RtcConnection, remote: PeerId, dialled: boolean): Promise<Outcome<Link>> {
    // PeerJS clears this field when it closes.
    const { peerConnection } = connection;
    const opening = new PendingLink(connection, remote, dialled, this.options.clock);
    this.#opening.add(opening);
    const outcome = await opening.outcome;
    this.#opening.delete(opening);
    if (!outcome.ok) {
      this.#recordFailure(remote, peerConnection);
      return outcome;
    }
    const link = outcome.value;
    if (link.closed)
      return failure('unreachable', 'The connection closed immediately after opening.');
    this.#links.add(link);
    link.onClose(() => this.#links.delete(link));
    return outcome;
  }

  #recordFailure(remote: PeerId, connection: RTCPeerConnection): void {
    const servers = this.#serversFor(remote);
    const obstacle = obstacleOf(connection, servers);
    if (obstacle === null) return;
    const isLast = servers.length === this.options.ice.list(true).length;
    if (isLast) this.#obstacle = obstacle;
    else this.#relayed.add(remote);
    evictOldest(this.#relayed, 256);
  }
}
