// The Channel port with flow control from end to end. All of a peer's relayed links share one
// socket, so each plane sends only a window ahead of its receiver's acknowledgements.
import type { Channel } from '../../platform/ports.ts';
import { relayMessageBytesMax, relayWindowBytes } from '../../protocol/signaling/relay.ts';

/**
 * A receiver acknowledges once this much has arrived, so probes and small calls cause no traffic of
 * their own. Less than this may never be acknowledged, and does not count as buffered.
 */
const ackEveryBytes = 16 * 1024;
/** A peer that lets this much queue up is treated as dead. */
const waitingBytesMax = 128 * 1024 * 1024;
/** How many messages are buffered, unacknowledged, until there is a listener. */
const earlyMessagesMax = 4_096;

export interface ChannelWire {
  /** Must not keep `message`. */
  message(message: Uint8Array): void;
  acknowledge(bytes: number): void;
  /** A limit was exceeded, so the link must close. */
  overflow(): void;
}

export class WindowedChannel implements Channel {
  readonly messageBytesMax = relayMessageBytesMax;
  #open = true;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #inFlightBytes = 0;
  /** Received, and not yet acknowledged. */
  #receivedBytes = 0;
  #earlyMessages: Uint8Array[] = [];
  #listener: ((message: Uint8Array) => void) | undefined;
  #drainWaiters: { readonly low: number; readonly run: () => void }[] = [];

  constructor(private readonly wire: ChannelWire) {}

  send(message: Uint8Array): void {
    if (message.length > this.messageBytesMax)
      throw new RangeError(
        `a message of ${message.length} bytes exceeds the limit of ${this.messageBytesMax}`,
      );
    if (!this.#open) return;
    if (this.#waiting.length === 0 && this.#fits(message)) return this.#transmit(message);
    this.#waiting.push(new Uint8Array(message));
    this.#waitingBytes += message.length;
    if (this.#waitingBytes > waitingBytesMax) this.wire.overflow();
  }

  bufferedBytes(): number {
    return this.#open ? this.#waitingBytes + Math.max(0, this.#inFlightBytes - ackEveryBytes) : 0;
  }

  whenBelow(low: number, run: () => void): void {
    if (this.bufferedBytes() <= low) queueMicrotask(run);
    else this.#drainWaiters.push({ low, run });
  }

  onMessage(listen: (message: Uint8Array) => void): void {
    queueMicrotask(() => {
      this.#listener = listen;
      for (const message of this.#earlyMessages.splice(0)) listen(message);
      this.#acknowledge();
    });
  }

  receive(message: Uint8Array): void {
    if (!this.#open) return;
    this.#receivedBytes += message.length;
    if (this.#listener !== undefined) {
      this.#acknowledge();
      this.#listener(message);
    } else if (
      this.#earlyMessages.push(message) > earlyMessagesMax ||
      this.#receivedBytes > relayWindowBytes
    )
      this.wire.overflow();
  }

  onAcknowledged(bytes: number): void {
    if (bytes > this.#inFlightBytes) return this.wire.overflow();
    this.#inFlightBytes -= bytes;
    while (this.#waiting[0] !== undefined && this.#fits(this.#waiting[0])) {
      const message = this.#waiting.shift()!;
      this.#waitingBytes -= message.length;
      this.#transmit(message);
    }
    this.#wakeWaiters();
  }

  /** The link has closed. */
  finish(): void {
    this.#open = false;
    this.#waiting = [];
    this.#wakeWaiters();
  }

  #fits(message: Uint8Array): boolean {
    return this.#inFlightBytes + message.length <= relayWindowBytes;
  }

  #transmit(message: Uint8Array): void {
    this.#inFlightBytes += message.length;
    this.wire.message(message);
  }

  #acknowledge(): void {
    if (this.#receivedBytes < ackEveryBytes) return;
    this.wire.acknowledge(this.#receivedBytes);
    this.#receivedBytes = 0;
  }

  #wakeWaiters(): void {
    for (const { low, run } of this.#drainWaiters.splice(0)) this.whenBelow(low, run);
  }
}
