// A link between two tabs of a large-scale run. Each end has a control and a data plane. The remote
// end is in the same thread or on another shard.
import type { PeerId } from '../../../kernel/lib/ids.ts';
import type { Channel, Link } from '../../../kernel/platform.ts';
import { tokenBytes } from './object-binding.ts';
import type { ScaleNetwork, ScaleTransport } from './network.ts';

/**
 * The size of an object-binding frame on the control plane. A chunk of any other size is not such a
 * frame.
 */
export const frameChunkBytes = tokenBytes + 1;
const messageBytesMax = 256 * 1024;

/** A message, or the end of the link after all earlier messages. */
export type LinkPayload = Uint8Array | 'end';

/** The destination of a plane: the remote plane, on this shard or another. */
interface Wire {
  travel(payload: LinkPayload): void;
}

/** One end of a link. */
export class LinkEnd implements Link {
  readonly control: Plane;
  readonly data: Plane;
  closed = false;
  #remoteEnd: LinkEnd | undefined;
  #remoteSide = 0;
  #listeners: (() => void)[] = [];

  constructor(
    readonly network: ScaleNetwork,
    readonly transport: ScaleTransport,
    readonly remote: PeerId,
    readonly binding: Uint8Array,
    readonly isDialler: boolean,
    /** Set if the remote end is on another shard. */
    readonly shard?: number,
    readonly link = '',
  ) {
    this.control = new Plane(this, false);
    this.data = new Plane(this, true);
    transport.ends.add(this);
  }

  join(far: LinkEnd): void {
    this.#remoteEnd = far;
    far.#remoteEnd = this;
    this.control.far = far.control;
    this.data.far = far.data;
    far.control.far = this.control;
    far.data.far = this.data;
  }

  /** Connects to an end on another shard. Nothing arrives there before `fromAt`. */
  joinCrossShard(fromAt: number): void {
    this.control.far = new CrossShardWire(this, false, fromAt);
    this.data.far = new CrossShardWire(this, true, fromAt);
    this.refreshRemoteSide();
  }

  get dialled(): boolean {
    return this.isDialler;
  }

  get isCrossShard(): boolean {
    return this.shard !== undefined;
  }

  get isCut(): boolean {
    return (
      !this.closed && this.transport.side !== (this.#remoteEnd?.transport.side ?? this.#remoteSide)
    );
  }

  /** Whether delivery to this end is blocked. */
  get isBlocked(): boolean {
    const far = this.#remoteEnd?.transport;
    return this.transport.side !== (far?.side ?? this.#remoteSide) || far?.dead === true;
  }

  /** Call when the partition has changed. */
  refreshRemoteSide(): void {
    if (this.isCrossShard) this.#remoteSide = this.network.sideOf(this.remote);
  }

  close(): void {
    if (this.closed) return;
    const { far } = this.control;
    this.finish();
    far.travel('end');
  }

  /** Closes both ends. Dead tabs are not notified. */
  closeBothEnds(): void {
    const far = this.#remoteEnd;
    this.finish();
    far?.finish();
  }

  resume(): void {
    this.control.resume();
    this.data.resume();
  }

  onClose(run: () => void): void {
    if (this.closed) defer(run);
    else this.#listeners.push(run);
  }

  finish(): void {
    if (this.closed) return;
    this.closed = true;
    this.transport.ends.delete(this);
    if (this.isCrossShard) this.network.removeLink(this.link);
    // A reference to this end must not keep a dead remote tab in memory.
    this.#remoteEnd = undefined;
    this.control.finish();
    this.data.finish();
    const listeners = this.#listeners;
    this.#listeners = [];
    if (!this.transport.dead) for (const run of listeners) defer(run);
  }
}

const nowhere: Wire = { travel: () => undefined };

/** Leads to the remote plane on another shard. */
class CrossShardWire implements Wire {
  constructor(
    private readonly end: LinkEnd,
    private readonly data: boolean,
    private lastAt: number,
  ) {}

  travel(payload: LinkPayload): void {
    const { network, shard, link } = this.end;
    this.lastAt = Math.max(this.lastAt, network.clock.now() + network.crossingDelay());
    network.sendToShard(shard!, link, this.data, this.lastAt, payload);
  }
}

/** One end of a plane. */
class Plane implements Channel, Wire {
  readonly messageBytesMax = messageBytesMax;
  far!: Wire;
  #lastAt = 0;
  /** Messages that arrived while delivery was blocked. Later ones queue behind them. */
  #held: LinkPayload[] | undefined;
  #inbox: Uint8Array[] | undefined;
  #listener: ((message: Uint8Array) => void) | undefined;

  constructor(
    private readonly end: LinkEnd,
    private readonly reused: boolean,
  ) {}

  send(message: Uint8Array): void {
    if (message.length > messageBytesMax)
      throw new RangeError(
        `a message of ${message.length} bytes exceeds the limit of ${messageBytesMax}`,
      );
    const { closed, transport, network } = this.end;
    if (closed || transport.dead) return network.discard(message);
    if (this.reused || message.length !== frameChunkBytes) network.traffic.raw(message.length);
    // The kernel allocates each control chunk, but reuses the buffers of the data plane.
    this.far.travel(this.reused ? message.slice() : message);
  }

  bufferedBytes(): number {
    return 0;
  }

  whenBelow(_low: number, run: () => void): void {
    defer(run);
  }

  onMessage(listen: (message: Uint8Array) => void): void {
    if (this.#listener !== undefined) throw new Error('a channel has one listener');
    if (this.end.closed) return;
    this.#listener = listen;
    if (this.#inbox === undefined) return;
    defer(() => {
      const queued = this.#inbox ?? [];
      this.#inbox = undefined;
      for (const message of queued) listen(message);
    });
  }

  /** Preserves order, as SCTP does. */
  travel(payload: LinkPayload): void {
    const { clock } = this.end.network;
    this.#lastAt = Math.max(this.#lastAt, clock.now() + this.end.network.delay());
    clock.after(this.#lastAt - clock.now(), () => this.arrive(payload));
  }

  arrive(payload: LinkPayload): void {
    if (this.end.closed) this.end.network.discard(payload);
    else if (this.#held === undefined && !this.end.isBlocked) this.#deliver(payload);
    else (this.#held ??= []).push(payload);
  }

  resume(): void {
    if (this.#held === undefined || this.end.isBlocked) return;
    const held = this.#held;
    this.#held = undefined;
    for (const payload of held) this.#deliver(payload);
  }

  /** Discards all queued messages. */
  finish(): void {
    for (const payload of this.#held ?? []) this.end.network.discard(payload);
    for (const payload of this.#inbox ?? []) this.end.network.discard(payload);
    this.#held = this.#inbox = undefined;
    this.#listener = undefined;
    this.far = nowhere;
  }

  #deliver(payload: LinkPayload): void {
    if (payload === 'end') return this.end.finish();
    if (this.end.closed || this.end.transport.dead) return this.end.network.discard(payload);
    if (this.#listener !== undefined && this.#inbox === undefined) this.#listener(payload);
    else (this.#inbox ??= []).push(payload);
  }
}

const defer = (run: () => void) => void Promise.resolve().then(run);
