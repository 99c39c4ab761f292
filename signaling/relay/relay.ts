// Forwards encrypted frames between peers of one network that cannot connect over WebRTC
// (web/protocol/signaling/relay.ts). It keeps nothing of a link but its queued frames.
//
// A fast sender is slowed down by not reading its socket. A slow reader never slows its senders,
// whose other links would stall: their windows bound its queue, and frames beyond that are dropped.
import { TokenBucket, TokenBuckets } from '../../web/lib/async/token-bucket.ts';
import type { PeerId } from '../../web/lib/ids.ts';
import { linksMax } from '../../web/protocol/limits.ts';
import {
  decodeRelayFrame,
  encodeRelayFrame,
  hasPayload,
  isRelayNotice,
  type RelayFrame,
  type RelayNotice,
} from '../../web/protocol/signaling/relay.ts';
import type { ServerCluster } from '../cluster/server-cluster.ts';
import type { GuardedSocket } from '../http/guarded-socket.ts';
import type { ServerLimits } from '../limits.ts';
import type { ServerMetrics } from '../metrics.ts';
import { QuotaShaper, type Flow } from './quota-shaper.ts';

export type RelaySocket = Pick<GuardedSocket, 'onBinary' | 'sendBinary' | 'pause' | 'terminate'>;

export interface RelayOptions {
  readonly limits: ServerLimits;
  readonly metrics: ServerMetrics;
  readonly nowMs: () => number;
  readonly report: (message: string) => void;
  /** A connected peer's network, and its server's id unless that is this one. */
  readonly locate: (peer: PeerId) => { network: string; server: string | undefined } | undefined;
  readonly cluster?: Pick<ServerCluster, 'forwardRelayFrame'> | undefined;
}

interface Client {
  readonly peer: PeerId;
  readonly address: string;
  readonly socket: RelaySocket;
  readonly rate: TokenBucket;
  /** The peers that it has sent to, least recent first. It is told when one of them leaves. */
  readonly partners: Set<PeerId>;
  /** What waits to be written to its socket, in all and by sender. */
  queuedBytes: number;
  readonly queuedFrom: Map<PeerId, number>;
  /** Nothing in its queue is older than this. */
  behindSince: number;
}

/** What a frame costs in time and memory beyond its bytes, so that tiny ones are limited too. */
const frameOverheadBytes = 512;
const partnersMax = 4 * linksMax;
const reportEveryMs = 3_600_000;
const noLink = '0'.repeat(16);

export class Relay {
  readonly #clients = new Map<PeerId, Client>();
  /** The inverse of `Client.partners`. */
  readonly #watchers = new Map<PeerId, Set<Client>>();
  readonly #quota: QuotaShaper;
  readonly #addressRates: TokenBuckets;
  readonly #brokerRate: TokenBucket;
  #queuedBytes = 0;
  #reportedAt = -Infinity;

  constructor(private readonly options: RelayOptions) {
    const { limits, nowMs } = options;
    this.#quota = new QuotaShaper(limits, nowMs);
    this.#addressRates = new TokenBuckets(limits.relayAddressByteRate, nowMs);
    this.#brokerRate = new TokenBucket(limits.relayBrokerByteRate, nowMs);
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get quotaLeftBytes(): number {
    return this.#quota.leftBytes;
  }

  /** The peer has proved its id on this socket. */
  connect(peer: PeerId, socket: RelaySocket, address: string): void {
    const client: Client = {
      peer,
      address,
      socket,
      rate: new TokenBucket(this.options.limits.relayPeerByteRate, this.options.nowMs),
      partners: new Set(),
      queuedBytes: 0,
      queuedFrom: new Map(),
      behindSince: 0,
    };
    this.#clients.set(peer, client);
    socket.onBinary((bytes) => {
      this.#receive(client, bytes);
      this.#dropSlowestReaders();
    });
  }

  /** The peer's socket, here or on another server, has closed or been replaced. */
  disconnect(peer: PeerId): void {
    const client = this.#clients.get(peer);
    if (client !== undefined) {
      this.#clients.delete(peer);
      this.#queuedBytes -= client.queuedBytes;
      for (const partner of client.partners) this.#unwatch(client, partner);
    }
    for (const watcher of this.#watchers.get(peer) ?? []) {
      this.#unwatch(watcher, peer);
      this.#route(watcher.peer, { kind: 'gone', peer, link: noLink });
    }
  }

  /** A frame that another server has accepted. */
  onRemoteFrame(to: PeerId, bytes: Uint8Array): void {
    const frame = decodeRelayFrame(bytes);
    if (frame !== undefined) this.#bounce(to, frame, this.#enqueue(to, frame));
    this.#dropSlowestReaders();
  }

  #receive(sender: Client, bytes: Uint8Array): void {
    const { locate } = this.options;
    const frame = decodeRelayFrame(bytes);
    if (frame === undefined || isRelayNotice(frame.kind)) return sender.socket.terminate('binary');
    const to = frame.peer;
    const recipient = locate(to);
    const cost = bytes.length + frameOverheadBytes;
    sender.socket.pause(
      Math.max(
        sender.rate.reserve(cost),
        this.#addressRates.reserve(sender.address, cost),
        recipient?.server === undefined ? 0 : this.#brokerRate.reserve(cost),
      ),
    );
    const forwarded = { ...frame, peer: sender.peer };
    if (recipient === undefined || recipient.network !== locate(sender.peer)?.network)
      return this.#bounce(to, forwarded, 'gone');
    this.#watch(sender, to);
    // Only the recipient's own server knows its address.
    const toAddress = this.#clients.get(to)?.address ?? to;
    const plane = frame.kind === 'bulk' ? 'data' : 'control';
    const flow: Flow = [sender.address, toAddress, sender.peer + to + frame.link, plane];
    if (frame.kind === 'close') this.#quota.discard(flow);
    else if (!this.#quota.take(flow, bytes.length)) {
      // A view would keep the socket's whole read buffer alive.
      const copy = { ...forwarded, payload: new Uint8Array(frame.payload) };
      return this.#delay(flow, to, copy, bytes.length);
    }
    this.#forward(to, forwarded, bytes.length);
  }

  #forward(to: PeerId, frame: RelayFrame, bytes: number): void {
    this.options.metrics.count('lull_relay_bytes_total', {}, bytes);
    this.#bounce(to, frame, this.#route(to, frame));
  }

  /** Forwards a frame when the quota allows, or ends its link if too much is waiting. */
  #delay(flow: Flow, to: PeerId, frame: RelayFrame, bytes: number): void {
    const { locate, metrics } = this.options;
    this.#reportQuota();
    const network = locate(to)?.network;
    const isQueued = this.#quota.delay(flow, bytes, () => {
      // The recipient may have left meanwhile, or joined another network.
      if (locate(to)?.network === network) this.#forward(to, frame, bytes);
      this.#dropSlowestReaders();
    });
    if (isQueued) return metrics.count('lull_relay_delayed_bytes_total', {}, bytes);
    this.#quota.discard(flow);
    // The recipient would not know why its link fails.
    if (frame.kind !== 'open')
      this.#route(to, { kind: 'quota', peer: frame.peer, link: frame.link });
    this.#bounce(to, frame, 'quota');
  }

  /** Tells the sender of a frame for `to` why it was dropped, if it was. */
  #bounce(to: PeerId, frame: RelayFrame, notice: RelayNotice | undefined): void {
    if (notice === undefined || !hasPayload(frame.kind)) return;
    this.options.metrics.count('lull_relay_drops_total', { reason: notice });
    this.#route(frame.peer, { kind: notice, peer: to, link: frame.link });
  }

  /** @returns why the frame was dropped */
  #route(to: PeerId, frame: RelayFrame): RelayNotice | undefined {
    const { locate, cluster } = this.options;
    const server = locate(to)?.server;
    if (server === undefined) return this.#enqueue(to, frame);
    return cluster?.forwardRelayFrame(to, encodeRelayFrame(frame), server) ? undefined : 'gone';
  }

  #enqueue(to: PeerId, frame: RelayFrame): RelayNotice | undefined {
    const { limits, nowMs } = this.options;
    const client = this.#clients.get(to);
    if (client === undefined) return 'gone';
    const bytes = encodeRelayFrame(frame);
    const cost = bytes.length + frameOverheadBytes;
    if (
      client.queuedBytes + cost > limits.relayQueuedPerPeerBytesMax ||
      (client.queuedFrom.get(frame.peer) ?? 0) + cost > limits.relayQueuedPerPairBytesMax
    )
      return 'overloaded';
    const queuedAt = nowMs();
    if (client.queuedBytes === 0) client.behindSince = queuedAt;
    this.#count(client, frame.peer, cost);
    client.socket.sendBinary(bytes, () => {
      client.behindSince = queuedAt;
      this.#count(client, frame.peer, -cost);
    });
    return undefined;
  }

  #count(client: Client, from: PeerId, bytes: number): void {
    if (this.#clients.get(client.peer) !== client) return;
    this.#queuedBytes += bytes;
    client.queuedBytes += bytes;
    const queued = (client.queuedFrom.get(from) ?? 0) + bytes;
    if (queued === 0) client.queuedFrom.delete(from);
    else client.queuedFrom.set(from, queued);
  }

  /** By age, not length: many short queues that nobody reads must not displace a busy reader. */
  #dropSlowestReaders(): void {
    const isFull = () => this.#queuedBytes > this.options.limits.relayQueuedBytesMax;
    if (!isFull()) return;
    const readers = [...this.#clients.values()].filter(({ queuedBytes }) => queuedBytes > 0);
    for (const { socket } of readers.toSorted((a, b) => a.behindSince - b.behindSince))
      if (isFull()) socket.terminate('unsent');
  }

  #watch(client: Client, partner: PeerId): void {
    client.partners.delete(partner);
    client.partners.add(partner);
    this.#watchers.set(partner, (this.#watchers.get(partner) ?? new Set()).add(client));
    const [oldest] = client.partners;
    if (client.partners.size > partnersMax) this.#unwatch(client, oldest!);
  }

  #unwatch(client: Client, partner: PeerId): void {
    client.partners.delete(partner);
    const watchers = this.#watchers.get(partner);
    watchers?.delete(client);
    if (watchers?.size === 0) this.#watchers.delete(partner);
  }

  #reportQuota(): void {
    const { nowMs, report } = this.options;
    if (nowMs() - this.#reportedAt < reportEveryMs) return;
    this.#reportedAt = nowMs();
    report(
      'The relay is low on quota, and is slowing down its heaviest users. Raise RELAY_GIB_PER_DAY to allow more.',
    );
  }
}
