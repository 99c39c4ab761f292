// A link between two tabs of a large-scale run. Each end has a control and a data plane. The remote end is in the same thread or on another shard.
import type { PeerId } from '../../kernel/lib/ids.ts';
import type { Channel, Link } from '../../kernel/platform.ts';
import { tokenBytes } from './object-binding.ts';
import type { ScaleNetwork, ScaleTransport } from './scale-network.ts';

/** The size of an object-binding frame on the control plane. A chunk of any other size is not such a frame. */
export const framePieceBytes = tokenBytes + 1;
const messageBytesMax = 256 * 1024;

/** A message, or the end of the link after all earlier messages. */
export type Said = Uint8Array | 'end';

/** The destination of a plane: the remote plane, on this shard or another. */
interface Wire {
  travel(what: Said): void;
}

/** One end of a link. */
export class End implements Link {
  readonly control: Plane;
  readonly data: Plane;
  closed = false;
  #far: End | undefined;
  #farSide = 0;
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

  join(far: End): void {
    this.#far = far;
    far.#far = this;
    this.control.far = far.control;
    this.data.far = far.data;
    far.control.far = this.control;
    far.data.far = this.data;
  }

  /** Connects to an end on another shard. Nothing arrives there before `fromAt`. */
  joinAfar(fromAt: number): void {
    this.control.far = new WireAfar(this, false, fromAt);
    this.data.far = new WireAfar(this, true, fromAt);
    this.sided();
  }

  get dialled(): boolean {
    return this.isDialler;
  }

  get isAfar(): boolean {
    return this.shard !== undefined;
  }

  get isCut(): boolean {
    return !this.closed && this.transport.side !== (this.#far?.transport.side ?? this.#farSide);
  }

  /** Whether delivery to this end is blocked. */
  get holds(): boolean {
    const far = this.#far?.transport;
    return this.transport.side !== (far?.side ?? this.#farSide) || far?.dead === true;
  }

  /** Call when the partition has changed. */
  sided(): void {
    if (this.isAfar) this.#farSide = this.network.sideOf(this.remote);
  }

  close(): void {
    if (this.closed) return;
    const { far } = this.control;
    this.finish();
    far.travel('end');
  }

  /** Closes both ends. Dead tabs are not notified. */
  vanish(): void {
    const far = this.#far;
    this.finish();
    far?.finish();
  }

  resume(): void {
    this.control.resume();
    this.data.resume();
  }

  onClose(run: () => void): void {
    if (this.closed) later(run);
    else this.#listeners.push(run);
  }

  finish(): void {
    if (this.closed) return;
    this.closed = true;
    this.transport.ends.delete(this);
    if (this.isAfar) this.network.forget(this.link);
    // A reference to this end must not keep a dead remote tab in memory.
    this.#far = undefined;
    this.control.finish();
    this.data.finish();
    const told = this.#listeners;
    this.#listeners = [];
    if (!this.transport.dead) for (const run of told) later(run);
  }
}

const nowhere: Wire = { travel: () => undefined };

/** Leads to the remote plane on another shard. */
class WireAfar implements Wire {
  constructor(
    private readonly end: End,
    private readonly data: boolean,
    private lastAt: number,
  ) {}

  travel(what: Said): void {
    const { network, shard, link } = this.end;
    this.lastAt = Math.max(this.lastAt, network.clock.now() + network.crossingDelay());
    network.say(shard!, link, this.data, this.lastAt, what);
  }
}

/** One end of a plane. */
class Plane implements Channel, Wire {
  readonly messageBytesMax = messageBytesMax;
  far!: Wire;
  #lastAt = 0;
  /** Messages that arrived while delivery was blocked. Later ones queue behind them. */
  #held: Said[] | undefined;
  #inbox: Uint8Array[] | undefined;
  #listener: ((message: Uint8Array) => void) | undefined;

  constructor(
    private readonly end: End,
    private readonly reused: boolean,
  ) {}

  send(message: Uint8Array): void {
    if (message.length > messageBytesMax)
      throw new RangeError(`a message of ${message.length} bytes exceeds the limit of ${messageBytesMax}`);
    const { closed, transport, network } = this.end;
    if (closed || transport.dead) return network.unheard(message);
    if (this.reused || message.length !== framePieceBytes) network.traffic.raw(message.length);
    // The kernel allocates each control chunk, but reuses the buffers of the data plane.
    this.far.travel(this.reused ? message.slice() : message);
  }

  bufferedBytes(): number {
    return 0;
  }

  whenBelow(_low: number, run: () => void): void {
    later(run);
  }

  onMessage(listen: (message: Uint8Array) => void): void {
    if (this.#listener !== undefined) throw new Error('a channel has one listener');
    if (this.end.closed) return;
    this.#listener = listen;
    if (this.#inbox === undefined) return;
    later(() => {
      const kept = this.#inbox ?? [];
      this.#inbox = undefined;
      for (const message of kept) listen(message);
    });
  }

  /** Preserves order, as SCTP does. */
  travel(what: Said): void {
    const { clock } = this.end.network;
    this.#lastAt = Math.max(this.#lastAt, clock.now() + this.end.network.delay());
    clock.at(this.#lastAt, () => this.arrive(what));
  }

  arrive(what: Said): void {
    if (this.end.closed) this.end.network.unheard(what);
    else if (this.#held === undefined && !this.end.holds) this.#take(what);
    else (this.#held ??= []).push(what);
  }

  resume(): void {
    if (this.#held === undefined || this.end.holds) return;
    const held = this.#held;
    this.#held = undefined;
    for (const what of held) this.#take(what);
  }

  /** Discards all queued messages. */
  finish(): void {
    for (const what of this.#held ?? []) this.end.network.unheard(what);
    for (const what of this.#inbox ?? []) this.end.network.unheard(what);
    this.#held = this.#inbox = undefined;
    this.#listener = undefined;
    this.far = nowhere;
  }

  #take(what: Said): void {
    if (what === 'end') return this.end.finish();
    if (this.end.closed || this.end.transport.dead) return this.end.network.unheard(what);
    if (this.#listener !== undefined && this.#inbox === undefined) this.#listener(what);
    else (this.#inbox ??= []).push(what);
  }
}

const later = (run: () => void) => void Promise.resolve().then(run);
