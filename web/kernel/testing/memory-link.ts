// One end of a link on the in-memory network. As in SCTP, each channel keeps its order, and
// messages wait while their way is blocked.
import type { PeerId } from '../../lib/ids.ts';
import type { Cancel, Channel, Clock, Link } from '../../platform/ports.ts';

export type Plane = 'control' | 'data';
/** A message, or the end of the link after all earlier messages. */
export type LinkPayload = Uint8Array | 'end';

/** What a link needs of its network. */
export interface LinkMedium {
  readonly clock: Clock;
  readonly settings: { readonly bytesPerMs: number; readonly messageBytesMax: number };
  /** Sees each message, and returns what is sent in its place. */
  readonly intercept: (message: Uint8Array, link: LinkEnd, plane: Plane) => Uint8Array;
  isBlocked(from: PeerId, to: PeerId): boolean;
  isDead(peer: PeerId): boolean;
  /** Releases a payload that will not be delivered. */
  discard(payload: LinkPayload): void;
  forget(link: LinkEnd): void;
}

/** Sends to the other end, in any thread. Returns the time of arrival, at least `notBefore`. */
export type FarEnd = (plane: Plane, payload: LinkPayload, notBefore: number) => number;

export class LinkEnd implements Link {
  readonly control = new MemoryChannel(this, 'control');
  readonly data = new MemoryChannel(this, 'data');
  /** Undefined once this end is closed. */
  far: FarEnd | undefined;
  /** Half-open: this end silently drops what it sends and receives. */
  muted = false;
  readonly #listeners: (() => void)[] = [];

  constructor(
    readonly medium: LinkMedium,
    readonly self: PeerId,
    readonly remote: PeerId,
    readonly dialled: boolean,
    readonly binding: Uint8Array,
  ) {}

  /** The other end closes after the messages in flight, or when a cut ends. */
  close(): void {
    this.control.carry('end');
    this.finish();
  }

  onClose(run: () => void): void {
    if (this.far === undefined) later(run);
    else this.#listeners.push(run);
  }

  /** Closes only this end. A dead tab is not notified. */
  finish(): void {
    if (this.far === undefined) return;
    this.far = undefined;
    this.medium.forget(this);
    this.control.finish();
    this.data.finish();
    for (const run of this.#listeners.splice(0)) if (!this.medium.isDead(this.self)) later(run);
  }
}

class MemoryChannel implements Channel {
  /** Accepted, not yet handed to the network. */
  #outbox: Uint8Array[] | undefined;
  #bufferedBytes = 0;
  #transmitting: Cancel | undefined;
  #lastAt = 0;
  #waiters: { low: number; run: () => void }[] | undefined;
  /** Arrived, and waiting for the end of a cut or for a listener. */
  #inbox: LinkPayload[] | undefined;
  #listener: ((message: Uint8Array) => void) | undefined;

  constructor(
    private readonly end: LinkEnd,
    private readonly plane: Plane,
  ) {}

  get messageBytesMax(): number {
    return this.end.medium.settings.messageBytesMax;
  }

  send(original: Uint8Array): void {
    if (original.length > this.messageBytesMax)
      throw new RangeError(
        `a message of ${original.length} bytes; the maximum is ${this.messageBytesMax}`,
      );
    const { medium, self, far, muted } = this.end;
    if (far === undefined || muted || medium.isDead(self)) return medium.discard(original);
    const message = medium.intercept(original.slice(), this.end, this.plane);
    if (this.#outbox === undefined && medium.settings.bytesPerMs === Infinity && this.#maySend())
      return this.carry(message);
    (this.#outbox ??= []).push(message);
    this.#bufferedBytes += message.length;
    this.#pump();
  }

  bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  whenBelow(low: number, run: () => void): void {
    if (this.#bufferedBytes <= low) later(run);
    else (this.#waiters ??= []).push({ low, run });
  }

  onMessage(listen: (message: Uint8Array) => void): void {
    if (this.#listener !== undefined) throw new Error('a channel has one listener');
    this.#listener = listen;
    later(() => this.#flush());
  }

  carry(payload: LinkPayload): void {
    this.#lastAt = this.end.far?.(this.plane, payload, this.#lastAt) ?? 0;
  }

  arrive(payload: LinkPayload): void {
    if (this.end.far === undefined) return this.end.medium.discard(payload);
    if (this.#inbox === undefined) this.#inbox = [payload];
    else this.#inbox.push(payload);
    this.#flush();
  }

  resume(): void {
    this.#pump();
    this.#flush();
  }

  finish(): void {
    for (const payload of [...(this.#outbox ?? []), ...(this.#inbox ?? [])])
      this.end.medium.discard(payload);
    this.#transmitting?.();
    this.#outbox = this.#inbox = this.#listener = undefined;
    this.#release(this.#bufferedBytes);
  }

  #maySend(): boolean {
    return !this.end.medium.isBlocked(this.end.self, this.end.remote);
  }

  #pump(): void {
    const { clock, settings } = this.end.medium;
    while (this.#outbox !== undefined && this.#transmitting === undefined && this.#maySend()) {
      if (settings.bytesPerMs === Infinity) this.#transmit();
      else
        this.#transmitting = clock.after(this.#outbox[0]!.length / settings.bytesPerMs, () => {
          this.#transmitting = undefined;
          if (this.#maySend()) this.#transmit();
          this.#pump();
        });
    }
  }

  #transmit(): void {
    const message = this.#outbox!.shift()!;
    if (this.#outbox!.length === 0) this.#outbox = undefined;
    this.carry(message);
    this.#release(message.length);
  }

  #release(bytes: number): void {
    this.#bufferedBytes -= bytes;
    for (const { low, run } of this.#waiters?.splice(0) ?? []) this.whenBelow(low, run);
  }

  #flush(): void {
    const { end } = this;
    while (this.#inbox !== undefined && !end.medium.isBlocked(end.remote, end.self)) {
      if (this.#listener === undefined && this.#inbox.at(-1) !== 'end') return;
      const payload = this.#inbox.shift()!;
      if (this.#inbox.length === 0) this.#inbox = undefined;
      if (payload === 'end') end.finish();
      else if (!end.muted) this.#listener?.(payload);
    }
  }
}

const later = (run: () => void) => void Promise.resolve().then(run);
