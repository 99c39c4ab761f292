// An in-memory network for very many tabs, which implements `Transport` of platform.ts. Simulates
// crashes, partitions, and loss as on a data channel: a lost message is retransmitted late and
// blocks those behind it.
import type { PeerId } from '../../../kernel/lib/ids.ts';
import { failure, success, type Outcome } from '../../../kernel/lib/outcome.ts';
import { connectTimeoutMs } from '../../../kernel/limits.ts';
import type { Link, Random, Transport } from '../../../kernel/platform.ts';
import type { Frame } from '../../../kernel/protocol/transport/frame.ts';
import { ForwardedOffers } from '../../../kernel/testing/forwarded-offers.ts';
import type { ObjectBinding } from './object-binding.ts';
import { LinkEnd, frameChunkBytes, type LinkPayload } from './link.ts';
import type { TrafficMeter } from './traffic-meter.ts';
import type { WheelClock } from '../wheel-clock.ts';

export interface ScaleNetworkOptions {
  /** The one-way delay of each message, and the maximum extra delay. */
  readonly delayMs: number;
  readonly jitterMs: number;
  /**
   * The minimum delay to another shard; default `delayMs`. A longer one lets shards synchronise
   * less often.
   */
  readonly crossingMs?: number;
  /** The share of messages lost. Each is resent after `retransmitMs`, with exponential backoff. */
  readonly lossShare: number;
  readonly retransmitMs: number;
  /** How long a link stays open after its remote end dies or is partitioned away. */
  readonly noticeMs: number;
  /** Holds the frames whose tokens are in flight. */
  readonly frames?: Pick<ObjectBinding, 'decode' | 'drop' | 'put'>;
  /** Networks that must see the same offers share one instance. */
  readonly offers?: ForwardedOffers;
  /** In a threaded run: this shard's index, and the number of shards. */
  readonly shard?: number;
  readonly shards?: number;
}

/**
 * An event for another shard, due at time `at` of the shared clock, at least `crossingMs` after it
 * is sent.
 */
export type CrossShardEvent =
  /** The tab starts or stops listening on the sending shard. */
  | { readonly t: 'here'; readonly peer: PeerId; readonly is: boolean }
  | {
      readonly t: 'dial';
      readonly at: number;
      readonly link: string;
      readonly from: PeerId;
      readonly to: PeerId;
      readonly binding: Uint8Array;
    }
  | {
      readonly t: 'dialled';
      readonly at: number;
      readonly link: string;
      readonly is: 'up' | 'absent' | 'cut';
    }
  /** A payload on one plane of a link: bytes, a frame, or neither for the end of the link. */
  | {
      readonly t: 'said';
      readonly at: number;
      readonly link: string;
      readonly data: boolean;
      readonly bytes?: Uint8Array;
      readonly frame?: unknown;
    }
  /** The remote tab is dead, so the link closes. */
  | { readonly t: 'over'; readonly at: number; readonly link: string };

export class ScaleNetwork {
  readonly #listening = new Map<PeerId, ScaleTransport>();
  readonly offers: ForwardedOffers;
  #sideOf: ((peer: PeerId) => number) | undefined;
  lost = 0;
  /** The shard of each remote tab. */
  readonly #shardOfPeer = new Map<PeerId, number>();
  readonly #outbox = new Map<number, CrossShardEvent[]>();
  /** Links to other shards, and pending dials to them. */
  readonly #crossShardLinks = new Map<string, LinkEnd>();
  readonly #dialling = new Map<string, PendingDial & { readonly binding: Uint8Array }>();
  #links = 0;

  constructor(
    readonly clock: WheelClock,
    readonly random: Random,
    readonly traffic: TrafficMeter,
    private readonly options: ScaleNetworkOptions,
  ) {
    this.offers = options.offers ?? new ForwardedOffers(random);
  }

  transport(): ScaleTransport {
    return new ScaleTransport(this);
  }

  get peers(): number {
    return this.#listening.size;
  }

  /** Blocks traffic between tabs on different sides. Pass undefined to heal. */
  partition(sideOf: ((peer: PeerId) => number) | undefined): void {
    this.#sideOf = sideOf;
    for (const [peer, transport] of this.#listening) transport.side = this.sideOf(peer);
    for (const transport of this.#listening.values()) {
      for (const end of [...transport.ends]) {
        end.refreshRemoteSide();
        end.resume();
        // An end on another shard closes itself.
        if ((end.isDialler || end.isCrossShard) && end.isCut)
          this.clock.after(this.options.noticeMs, () => void (end.isCut && end.closeBothEnds()));
      }
    }
  }

  /**
   * The tab's process dies: it sends and receives nothing, and its peers notice only after
   * `noticeMs`.
   */
  crash(peer: PeerId): void {
    const transport = this.#listening.get(peer);
    if (transport === undefined) return;
    this.#listening.delete(peer);
    this.#broadcast({ t: 'here', peer, is: false });
    transport.dead = true;
    transport.onLink = undefined;
    const at = this.clock.now() + this.options.noticeMs;
    for (const { link, shard } of transport.ends)
      if (shard !== undefined) this.cross(shard, { t: 'over', at, link });
    this.clock.after(this.options.noticeMs, () => {
      for (const end of [...transport.ends]) end.closeBothEnds();
    });
  }

  /** Drains the events queued for `shard`. */
  takeCrossings(shard: number): readonly CrossShardEvent[] {
    const all = this.#outbox.get(shard) ?? [];
    this.#outbox.delete(shard);
    return all;
  }

  /** Schedules the events received from `shard`. */
  receiveCrossings(shard: number, crossings: readonly CrossShardEvent[]): void {
    for (const crossing of crossings) {
      if (crossing.t !== 'here')
        this.clock.after(crossing.at - this.clock.now(), () => this.#arrive(shard, crossing));
      else if (crossing.is) this.#shardOfPeer.set(crossing.peer, shard);
      else this.#shardOfPeer.delete(crossing.peer);
    }
  }

  // The methods below are for the transports.

  sideOf(peer: PeerId): number {
    return this.#sideOf?.(peer) ?? 0;
  }

  listen(peer: PeerId, transport: ScaleTransport): boolean {
    const other = this.#listening.get(peer);
    if (other !== undefined && other !== transport) return false;
    this.#listening.set(peer, transport);
    transport.side = this.sideOf(peer);
    this.#broadcast({ t: 'here', peer, is: true });
    return true;
  }

  leave(peer: PeerId, transport: ScaleTransport): void {
    if (this.#listening.get(peer) === transport) {
      this.#listening.delete(peer);
      this.#broadcast({ t: 'here', peer, is: false });
    }
    for (const end of [...transport.ends]) end.close();
  }

  dial(near: ScaleTransport, to: PeerId): Promise<Outcome<Link>> {
    return new Promise((resolve) => {
      const until = this.clock.now() + connectTimeoutMs;
      this.clock.after(this.delay(), () => this.#dialFrom({ near, to, until, resolve }));
    });
  }

  #dialFrom(dialling: PendingDial): void {
    const { near, to } = dialling;
    const shard = near.self === undefined || near.dead ? undefined : this.#shardOfPeer.get(to);
    if (shard === undefined || near.self === undefined)
      return void this.clock.after(this.delay(), () => this.#connect(dialling));
    const link = `${this.options.shard ?? 0} ${this.#links++}`;
    const binding = this.random.bytes(32);
    this.#dialling.set(link, { ...dialling, binding });
    return this.cross(shard, {
      t: 'dial',
      at: this.clock.now() + this.crossingDelay(),
      link,
      from: near.self,
      to,
      binding,
    });
  }

  /** The two tabs are partitioned. Like ICE, retry until the dial times out. */
  #retryDial(dialling: PendingDial): void {
    if (this.clock.now() + checkEveryMs >= dialling.until)
      this.clock.after(Math.max(0, dialling.until - this.clock.now()), () =>
        dialling.resolve(tooLate),
      );
    else this.clock.after(checkEveryMs, () => this.#dialFrom(dialling));
  }

  #connect(dialling: PendingDial): void {
    const { near, to, resolve } = dialling;
    const far = this.#listening.get(to);
    if (far?.onLink === undefined || near.onLink === undefined || near.dead || far === near)
      return resolve(absent);
    if (far.side !== near.side) return this.#retryDial(dialling);
    const binding = this.random.bytes(32);
    const end = new LinkEnd(this, near, far.self!, binding, true);
    const other = new LinkEnd(this, far, near.self!, binding, false);
    end.join(other);
    far.onLink(other);
    return resolve(success(end));
  }

  cross(shard: number, crossing: CrossShardEvent): void {
    const list = this.#outbox.get(shard);
    if (list === undefined) this.#outbox.set(shard, [crossing]);
    else list.push(crossing);
  }

  /**
   * Sends a payload to another shard. A frame's token is meaningless there, so the frame itself is
   * sent.
   */
  sendToShard(shard: number, link: string, data: boolean, at: number, payload: LinkPayload): void {
    const { frames } = this.options;
    const about = { t: 'said' as const, at, link, data };
    if (payload === 'end') this.cross(shard, about);
    else if (data || payload.length !== frameChunkBytes || frames === undefined)
      this.cross(shard, { ...about, bytes: payload });
    else this.cross(shard, { ...about, frame: frames.decode(payload.subarray(1)) });
  }

  /** Releases an undelivered payload. */
  discard(payload: LinkPayload): void {
    if (payload !== 'end' && payload.length === frameChunkBytes)
      this.options.frames?.drop(payload.subarray(1));
  }

  removeLink(link: string): void {
    this.#crossShardLinks.delete(link);
  }

  #broadcast(crossing: CrossShardEvent): void {
    for (let shard = 0; shard < (this.options.shards ?? 1); shard++)
      if (shard !== this.options.shard) this.cross(shard, crossing);
  }

  #arrive(shard: number, crossing: Exclude<CrossShardEvent, { t: 'here' }>): void {
    switch (crossing.t) {
      case 'dial':
        return this.#onDial(shard, crossing);
      case 'dialled':
        return this.#onDialReply(shard, crossing);
      case 'over':
        return this.#crossShardLinks.get(crossing.link)?.finish();
      case 'said': {
        const { link, data, bytes, frame } = crossing;
        const end = this.#crossShardLinks.get(link);
        if (end === undefined) return;
        const { frames } = this.options;
        const payload =
          frame === undefined || frames === undefined
            ? (bytes ?? 'end')
            : chunkOf(frames.put(frame as Frame));
        (data ? end.data : end.control).arrive(payload);
      }
    }
  }

  #onDial(
    shard: number,
    { link, from, to, binding }: Extract<CrossShardEvent, { t: 'dial' }>,
  ): void {
    const at = this.clock.now() + this.crossingDelay();
    const transport = this.#listening.get(to);
    if (transport?.onLink === undefined)
      return this.cross(shard, { t: 'dialled', at, link, is: 'absent' });
    if (transport.side !== this.sideOf(from))
      return this.cross(shard, { t: 'dialled', at, link, is: 'cut' });
    this.cross(shard, { t: 'dialled', at, link, is: 'up' });
    const end = new LinkEnd(this, transport, from, binding, false, shard, link);
    // No message may overtake the reply to the dial.
    end.joinCrossShard(at);
    this.#crossShardLinks.set(link, end);
    transport.onLink(end);
  }

  #onDialReply(shard: number, { link, is }: Extract<CrossShardEvent, { t: 'dialled' }>): void {
    const dialling = this.#dialling.get(link);
    if (dialling === undefined) return;
    this.#dialling.delete(link);
    const { near, to, binding, resolve } = dialling;
    if (is === 'cut') return this.#retryDial(dialling);
    if (is === 'absent') return resolve(absent);
    if (near.onLink === undefined || near.dead) {
      this.cross(shard, { t: 'over', at: this.clock.now() + this.options.noticeMs, link });
      return resolve(absent);
    }
    const end = new LinkEnd(this, near, to, binding, true, shard, link);
    end.joinCrossShard(0);
    this.#crossShardLinks.set(link, end);
    return resolve(success(end));
  }

  crossingDelay(): number {
    const { crossingMs, delayMs } = this.options;
    return this.delay() + Math.max(0, (crossingMs ?? delayMs) - delayMs);
  }

  delay(): number {
    const { delayMs, jitterMs, lossShare, retransmitMs } = this.options;
    let ms = delayMs + this.random.fraction() * jitterMs;
    for (let again = retransmitMs; this.random.fraction() < lossShare; again *= 2) {
      ms += again;
      this.lost++;
    }
    return Math.ceil(ms);
  }
}

export class ScaleTransport implements Transport {
  self: PeerId | undefined;
  onLink: ((link: Link) => void) | undefined;
  side = 0;
  dead = false;
  readonly ends = new Set<LinkEnd>();

  constructor(private readonly network: ScaleNetwork) {}

  start(self: PeerId, onLink: (link: Link) => void): Promise<Outcome<void>> {
    if (this.self !== undefined) return Promise.resolve(success(undefined));
    if (!this.network.listen(self, this))
      return Promise.resolve(failure('conflict', 'Another tab already uses this address.'));
    this.self = self;
    this.onLink = onLink;
    return Promise.resolve(success(undefined));
  }

  dial(peer: PeerId): Promise<Outcome<Link>> {
    if (this.self === undefined)
      return Promise.resolve(failure('unreachable', 'The transport is not started.'));
    return this.network.dial(this, peer);
  }

  introduces(): boolean {
    return this.self !== undefined;
  }

  dialThrough(
    peer: PeerId,
    carry: (offer: string) => Promise<Outcome<string>>,
  ): Promise<Outcome<Link>> {
    if (this.self === undefined)
      return Promise.resolve(failure('unreachable', 'The transport is not started.'));
    return this.network.offers.dial(this.self, peer, carry, () => this.network.dial(this, peer));
  }

  answer(peer: PeerId, offer: string): Promise<Outcome<string>> {
    if (this.self === undefined)
      return Promise.resolve(failure('unreachable', 'The transport is not started.'));
    return Promise.resolve(this.network.offers.answer(this.self, peer, offer));
  }

  stop(): void {
    if (this.self === undefined) return;
    this.network.leave(this.self, this);
    this.self = undefined;
    this.onLink = undefined;
  }
}

interface PendingDial {
  readonly near: ScaleTransport;
  readonly to: PeerId;
  /** The deadline for retries. */
  readonly until: number;
  readonly resolve: (outcome: Outcome<Link>) => void;
}

/** How often a blocked dial retries. */
const checkEveryMs = 500;
const absent = failure('unreachable', 'That tab is not there.');
const tooLate = failure('too-late', 'No connection to that tab came up in time.');

/** The control plane's format: a zero byte, then the token. */
function chunkOf(token: Uint8Array): Uint8Array {
  const chunk = new Uint8Array(frameChunkBytes);
  chunk.set(token, 1);
  return chunk;
}
