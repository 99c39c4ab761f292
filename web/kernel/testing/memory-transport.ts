// An in-memory `Transport` with the faults of a real network: partitions, crashed and frozen tabs,
// slow channels. It passes transport-contract.ts and is driven by the clock, so a run is determined
// by its seed.
import { success, failure, type Outcome } from '../lib/outcome.ts';
import type { PeerId } from '../lib/ids.ts';
import { connectTimeoutMs } from '../limits.ts';
import type { Cancel, Channel, Clock, Link, Random, Transport } from '../platform.ts';
import { ForwardedOffers } from './forwarded-offers.ts';

export interface MemoryNetworkOptions {
  /** One way, each message. Default 1. */
  readonly delayMs?: number;
  /** Random extra delay; order is preserved. Default 0. */
  readonly jitterMs?: number;
  /** A channel's bandwidth; the excess waits in `bufferedBytes`. Default: unlimited. */
  readonly bytesPerMs?: number;
  readonly messageBytesMax?: number;
  /**
   * How long the transport takes to notice that a peer has crashed or is cut off. Default 15 000.
   */
  readonly noticeMs?: number;
}

type Settings = Required<MemoryNetworkOptions>;

export class MemoryNetwork {
  readonly #settings: Settings;
  readonly #listening = new Map<PeerId, MemoryTransport>();
  readonly #links = new Set<Pair>();
  /** `from>to` pairs whose messages are held. */
  readonly #cuts = new Set<string>();
  readonly #crashed = new Set<PeerId>();
  readonly #frozen = new Set<PeerId>();
  readonly offers: ForwardedOffers;
  #introducing = true;

  constructor(
    readonly clock: Clock,
    readonly random: Random,
    options: MemoryNetworkOptions = {},
  ) {
    this.offers = new ForwardedOffers(random);
    this.#settings = {
      delayMs: 1,
      jitterMs: 0,
      bytesPerMs: Infinity,
      messageBytesMax: 256 * 1024,
      noticeMs: 15_000,
      ...options,
    };
  }

  /** Brings the signaling server up or down. Without it no peer can be dialled. */
  introduce(on: boolean): void {
    this.#introducing = on;
  }

  get introducing(): boolean {
    return this.#introducing;
  }

  /** One tab's transport. */
  transport(): Transport {
    return new MemoryTransport(this);
  }

  /** Links open now, each counted once. */
  get openLinks(): number {
    return this.#links.size;
  }

  /** The largest `bufferedBytes` of any channel. */
  bufferedBytes(): number {
    let most = 0;
    for (const pair of this.#links)
      for (const end of pair.ends)
        most = Math.max(most, end.control.bufferedBytes(), end.data.bufferedBytes());
    return most;
  }

  /**
   * Blocks traffic between `a` and `b`, or only from `a` to `b`. Messages wait, like SCTP
   * retransmissions. After `noticeMs` without a heal, both sides see their link close.
   */
  cut(a: PeerId, b: PeerId, direction: 'both' | 'one-way' = 'both'): void {
    this.#cuts.add(`${a}>${b}`);
    if (direction === 'both') this.#cuts.add(`${b}>${a}`);
    for (const pair of this.#links)
      if (pair.joins(a, b)) this.#closeWhenNoticed(pair, () => this.#isCut(a, b));
  }

  /** Closes the links between `a` and `b` without a bye. They can dial each other again. */
  drop(a: PeerId, b: PeerId): void {
    for (const pair of this.#links) if (pair.joins(a, b)) pair.vanish();
  }

  /** Cuts every pair with one end on each side. */
  partition(left: readonly PeerId[], right: readonly PeerId[]): void {
    for (const a of left) for (const b of right) this.cut(a, b);
  }

  /** Ends the cut of one pair, or all cuts. */
  heal(a?: PeerId, b?: PeerId): void {
    if (a === undefined || b === undefined) this.#cuts.clear();
    else for (const way of [`${a}>${b}`, `${b}>${a}`]) this.#cuts.delete(way);
    this.#resume();
  }

  /** Kills a tab: it sends and receives nothing more, and its links close `noticeMs` later. */
  crash(peer: PeerId): void {
    this.#crashed.add(peer);
    this.#listening.delete(peer);
    for (const pair of this.#links) if (pair.has(peer)) this.#closeWhenNoticed(pair, () => true);
  }

  /**
   * Freezes a page while its browser keeps the links open: it sends and receives nothing until
   * `thaw`.
   */
  freeze(peer: PeerId): void {
    this.#frozen.add(peer);
  }

  thaw(peer: PeerId): void {
    this.#frozen.delete(peer);
    this.#resume();
  }

  // What follows is for MemoryTransport and Pair.

  listen(peer: PeerId, transport: MemoryTransport): boolean {
    const other = this.#listening.get(peer);
    if ((other !== undefined && other !== transport) || this.#crashed.has(peer)) return false;
    this.#listening.set(peer, transport);
    return true;
  }

  leave(peer: PeerId, transport: MemoryTransport): void {
    if (this.#listening.get(peer) === transport) this.#listening.delete(peer);
    for (const pair of this.#links) if (pair.has(peer)) pair.closeFrom(peer);
  }

  dial(from: PeerId, to: PeerId): Promise<Outcome<Link>> {
    return new Promise((resolve) => {
      const { clock } = this;
      clock.after(2 * this.delay(), () => {
        const silent = this.isBlocked(from, to) || this.isBlocked(to, from);
        if (silent && !this.isDead(to)) {
          clock.after(connectTimeoutMs, () =>
            resolve(failure('too-late', 'The connection to the other tab timed out.')),
          );
          return;
        }
        const far = this.#listening.get(to);
        const near = this.#listening.get(from);
        if (far?.onLink === undefined || near === undefined || from === to) {
          resolve(failure('unreachable', 'The other tab is offline.'));
          return;
        }
        const pair = new Pair(this, from, to);
        this.#links.add(pair);
        far.onLink(pair.ends[1]);
        resolve(success(pair.ends[0]));
      });
    });
  }

  isBlocked(from: PeerId, to: PeerId): boolean {
    if (this.#frozen.size > 0 && (this.#frozen.has(from) || this.#frozen.has(to))) return true;
    return (
      (this.#cuts.size > 0 && this.#cuts.has(`${from}>${to}`)) ||
      this.isDead(from) ||
      this.isDead(to)
    );
  }

  isDead(peer: PeerId): boolean {
    return this.#crashed.has(peer);
  }

  forget(pair: Pair): void {
    this.#links.delete(pair);
  }

  delay(): number {
    const { delayMs, jitterMs } = this.#settings;
    return jitterMs === 0 ? delayMs : delayMs + this.random.fraction() * jitterMs;
  }

  get settings(): Settings {
    return this.#settings;
  }

  #isCut(a: PeerId, b: PeerId): boolean {
    return this.#cuts.has(`${a}>${b}`) || this.#cuts.has(`${b}>${a}`);
  }

  #closeWhenNoticed(pair: Pair, still: () => boolean): void {
    this.clock.after(this.#settings.noticeMs, () => {
      if (still()) pair.vanish();
    });
  }

  #resume(): void {
    for (const pair of this.#links) pair.resume();
  }
}

class MemoryTransport implements Transport {
  onLink: ((link: Link) => void) | undefined;
  #self: PeerId | undefined;

  constructor(private readonly network: MemoryNetwork) {}

  start(self: PeerId, onLink: (link: Link) => void): Promise<Outcome<void>> {
    if (this.#self !== undefined) return Promise.resolve(success(undefined));
    if (!this.network.listen(self, this))
      return Promise.resolve(failure('conflict', 'Another tab already uses this address.'));
    this.#self = self;
    this.onLink = onLink;
    return Promise.resolve(success(undefined));
  }

  dial(peer: PeerId): Promise<Outcome<Link>> {
    if (this.#self === undefined)
      return Promise.resolve(failure('unreachable', 'The transport is not started.'));
    if (!this.network.introducing)
      return Promise.resolve(failure('unreachable', 'The signaling server is unreachable.'));
    return this.network.dial(this.#self, peer);
  }

  introduces(): boolean {
    return this.#self !== undefined && this.network.introducing;
  }

  dialThrough(
    peer: PeerId,
    carry: (offer: string) => Promise<Outcome<string>>,
  ): Promise<Outcome<Link>> {
    if (this.#self === undefined)
      return Promise.resolve(failure('unreachable', 'The transport is not started.'));
    const self = this.#self;
    return this.network.offers.dial(self, peer, carry, () => this.network.dial(self, peer));
  }

  answer(peer: PeerId, offer: string): Promise<Outcome<string>> {
    if (this.#self === undefined)
      return Promise.resolve(failure('unreachable', 'The transport is not started.'));
    return Promise.resolve(this.network.offers.answer(this.#self, peer, offer));
  }

  stop(): void {
    if (this.#self === undefined) return;
    this.network.leave(this.#self, this);
    this.#self = undefined;
    this.onLink = undefined;
  }
}

/** Both ends of one link: `ends[0]` dialled. */
class Pair {
  readonly ends: readonly [End, End];

  constructor(
    readonly network: MemoryNetwork,
    dialler: PeerId,
    dialled: PeerId,
  ) {
    const binding = network.random.bytes(64);
    const pipes = [0, 1].map(
      () => [new Pipe(network, dialler, dialled), new Pipe(network, dialled, dialler)] as const,
    );
    const [control, data] = pipes as [readonly [Pipe, Pipe], readonly [Pipe, Pipe]];
    this.ends = [
      new End(
        this,
        dialler,
        dialled,
        true,
        binding,
        new PipeEnds(control[0], control[1]),
        new PipeEnds(data[0], data[1]),
      ),
      new End(
        this,
        dialled,
        dialler,
        false,
        binding.slice(),
        new PipeEnds(control[1], control[0]),
        new PipeEnds(data[1], data[0]),
      ),
    ];
  }

  has(peer: PeerId): boolean {
    return this.ends.some((end) => end.self === peer);
  }

  joins(a: PeerId, b: PeerId): boolean {
    return this.has(a) && this.has(b);
  }

  /**
   * Closes the end of `peer` now. The other end closes after the messages in flight, or when a cut
   * ends.
   */
  closeFrom(peer: PeerId): void {
    const [near, far] = this.ends[0].self === peer ? this.ends : [this.ends[1], this.ends[0]];
    if (near.closed) return;
    near.finish();
    near.control.outward.end(() => {
      far.finish();
      this.network.forget(this);
    });
  }

  /** Each side's transport has noticed that the other is gone. */
  vanish(): void {
    for (const end of this.ends) {
      if (this.network.isDead(end.self)) end.silence();
      else end.finish();
    }
    this.network.forget(this);
  }

  resume(): void {
    for (const end of this.ends)
      for (const plane of [end.control, end.data]) plane.outward.resume();
  }
}

class End implements Link {
  closed = false;
  readonly #listeners: (() => void)[] = [];

  constructor(
    private readonly pair: Pair,
    readonly self: PeerId,
    readonly remote: PeerId,
    readonly dialled: boolean,
    readonly binding: Uint8Array,
    readonly control: PipeEnds,
    readonly data: PipeEnds,
  ) {}

  close(): void {
    this.pair.closeFrom(this.self);
  }

  onClose(run: () => void): void {
    if (this.closed) later(run);
    else this.#listeners.push(run);
  }

  /** Closes this end and notifies its close listeners. */
  finish(): void {
    if (this.closed) return;
    this.silence();
    for (const run of this.#listeners.splice(0)) later(run);
  }

  silence(): void {
    this.closed = true;
    for (const plane of [this.control, this.data]) {
      plane.inward.stopReceiving();
      plane.outward.drop();
    }
  }
}

/** One plane as one side sees it. */
class PipeEnds implements Channel {
  constructor(
    readonly outward: Pipe,
    readonly inward: Pipe,
  ) {}

  get messageBytesMax(): number {
    return this.outward.messageBytesMax;
  }

  send(message: Uint8Array): void {
    if (message.length > this.messageBytesMax)
      throw new RangeError(
        `a message of ${message.length} bytes; the maximum is ${this.messageBytesMax}`,
      );
    this.outward.send(message);
  }

  bufferedBytes(): number {
    return this.outward.bufferedBytes;
  }

  whenBelow(low: number, run: () => void): void {
    this.outward.whenBelow(low, run);
  }

  onMessage(listen: (message: Uint8Array) => void): void {
    this.inward.listen(listen);
  }
}

/**
 * One direction of one plane. A message is buffered, then in flight, then queued until there is a
 * listener.
 */
class Pipe {
  readonly messageBytesMax: number;
  bufferedBytes = 0;
  /** Accepted, not yet handed to the network. */
  #waiting: Uint8Array[] = [];
  #transmitting: Cancel | undefined;
  /** Handed over; the first `#due` of them have arrived but are held by a cut. */
  #inFlight: (Uint8Array | (() => void))[] = [];
  #due = 0;
  #lastAt = 0;
  #open = true;
  #receiving = true;
  #inbox: Uint8Array[] = [];
  #listener: ((message: Uint8Array) => void) | undefined;
  #low: { low: number; run: () => void }[] = [];

  constructor(
    private readonly network: MemoryNetwork,
    private readonly from: PeerId,
    private readonly to: PeerId,
  ) {
    this.messageBytesMax = network.settings.messageBytesMax;
  }

  send(message: Uint8Array): void {
    if (!this.#open || this.network.isDead(this.from)) return;
    this.#waiting.push(message.slice());
    this.bufferedBytes += message.length;
    this.#pump();
  }

  /** Runs `run` on the remote side after the messages in flight. Buffered messages are dropped. */
  end(run: () => void): void {
    this.drop();
    this.#travel(run);
  }

  drop(): void {
    this.#open = false;
    this.#transmitting?.();
    this.#transmitting = undefined;
    this.#waiting = [];
    this.bufferedBytes = 0;
    this.#checkLow();
  }

  stopReceiving(): void {
    this.#receiving = false;
    this.#inbox = [];
  }

  whenBelow(low: number, run: () => void): void {
    this.#low.push({ low, run });
    this.#checkLow();
  }

  listen(listener: (message: Uint8Array) => void): void {
    if (this.#listener !== undefined) throw new Error('a channel has one listener');
    this.#listener = listener;
    later(() => this.#flush());
  }

  resume(): void {
    this.#pump();
    while (this.#due > 0 && !this.network.isBlocked(this.from, this.to)) {
      this.#due--;
      this.#arrive();
    }
  }

  #pump(): void {
    const { bytesPerMs } = this.network.settings;
    while (
      this.#transmitting === undefined &&
      this.#waiting.length > 0 &&
      !this.network.isBlocked(this.from, this.to)
    ) {
      if (bytesPerMs === Infinity) {
        this.#transmit();
        continue;
      }
      this.#transmitting = this.network.clock.after(this.#waiting[0]!.length / bytesPerMs, () => {
        this.#transmitting = undefined;
        if (!this.network.isBlocked(this.from, this.to)) this.#transmit();
        this.#pump();
      });
    }
  }

  #transmit(): void {
    const message = this.#waiting.shift()!;
    this.bufferedBytes -= message.length;
    this.#travel(message);
    this.#checkLow();
  }

  #travel(what: Uint8Array | (() => void)): void {
    const { clock } = this.network;
    this.#inFlight.push(what);
    this.#lastAt = Math.max(this.#lastAt, clock.now() + this.network.delay());
    clock.after(this.#lastAt - clock.now(), () => {
      if (this.#due > 0 || this.network.isBlocked(this.from, this.to)) this.#due++;
      else this.#arrive();
    });
  }

  #arrive(): void {
    const what = this.#inFlight.shift()!;
    if (typeof what === 'function') what();
    else if (this.#receiving) {
      this.#inbox.push(what);
      this.#flush();
    }
  }

  #flush(): void {
    if (this.#listener === undefined) return;
    for (let message = this.#inbox.shift(); message !== undefined; message = this.#inbox.shift())
      this.#listener(message);
  }

  #checkLow(): void {
    this.#low = this.#low.filter(({ low, run }) => {
      if (this.bufferedBytes > low) return true;
      later(run);
      return false;
    });
  }
}

const later = (run: () => void) => void Promise.resolve().then(run);
