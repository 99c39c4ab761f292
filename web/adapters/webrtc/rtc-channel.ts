// The Channel port on an RTCDataChannel. It avoids two browser pitfalls: a channel with more than
// 16 MiB buffered is closed, and messages that arrive before there is a listener are lost.
import type { Channel } from '../../platform/ports.ts';

/** The largest message that Chromium sends. */
const messageBytesCap = 256 * 1024;
/**
 * The high-water mark of the browser's buffer; the rest is queued here. Far below the 16 MiB at
 * which Chromium closes the channel.
 */
const bufferedBytesHigh = 4 * 1024 * 1024;
const bufferedBytesLow = 1024 * 1024;
/** A peer that lets this much queue up is treated as dead. */
const waitingBytesMax = 128 * 1024 * 1024;
/** How many messages are buffered until there is a listener. */
const earlyMessagesMax = 4_096;

export class RtcChannel implements Channel {
  #messageBytesMax = messageBytesCap;
  #open = true;
  /** Messages not yet passed to the browser, because its buffer is above `bufferedBytesHigh`. */
  #waiting: Uint8Array<ArrayBuffer>[] = [];
  #waitingBytes = 0;
  #threshold = 0;
  #earlyMessages: Uint8Array[] = [];
  #listener: ((message: Uint8Array) => void) | undefined;
  #drainWaiters: { readonly low: number; readonly run: () => void }[] = [];

  /** `onOverflow` is called when a limit is exceeded. The link should then be closed. */
  constructor(
    private readonly channel: RTCDataChannel,
    private readonly onOverflow: () => void,
  ) {
    channel.binaryType = 'arraybuffer';
    channel.addEventListener('message', ({ data }: MessageEvent<unknown>) => {
      if (data instanceof ArrayBuffer) this.#receive(new Uint8Array(data));
    });
    channel.addEventListener('bufferedamountlow', () => this.#advance());
  }

  get messageBytesMax(): number {
    return this.#messageBytesMax;
  }

  /** Sets the remote side's maximum message size, once the connection is up. */
  limit(bytes: number): void {
    this.#messageBytesMax = Math.min(messageBytesCap, bytes);
  }

  send(message: Uint8Array): void {
    if (message.length > this.#messageBytesMax)
      throw new RangeError(
        `a message of ${message.length} bytes exceeds the limit of ${this.#messageBytesMax}`,
      );
    if (!this.#open) return;
    if (
      this.#waiting.length > 0 ||
      this.channel.bufferedAmount + message.length > bufferedBytesHigh
    ) {
      this.#waitingBytes += message.length;
      if (this.#waitingBytes > waitingBytesMax) {
        this.onOverflow();
        return;
      }
      this.#waiting.push(message.slice());
      this.#advance();
    } else this.#write(message as Uint8Array<ArrayBuffer>);
  }

  bufferedBytes(): number {
    return this.#open ? this.channel.bufferedAmount + this.#waitingBytes : 0;
  }

  whenBelow(low: number, run: () => void): void {
    this.#drainWaiters.push({ low, run });
    this.#advance();
  }

  onMessage(listen: (message: Uint8Array) => void): void {
    if (this.#listener !== undefined) throw new Error('the channel already has a listener');
    this.#listener = listen;
    queueMicrotask(() => this.#flush());
  }

  /** Closes the channel: nothing more is delivered, and `whenBelow` callbacks run. */
  finish(): void {
    this.#open = false;
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#earlyMessages = [];
    this.#advance();
  }

  #write(message: Uint8Array<ArrayBuffer>): void {
    try {
      this.channel.send(message);
    } catch {
      // It is closing, or full in spite of the limit. Either way this link carries nothing more.
      this.onOverflow();
    }
  }

  #receive(message: Uint8Array): void {
    if (!this.#open) return;
    if (this.#listener !== undefined && this.#earlyMessages.length === 0) {
      this.#listener(message);
      return;
    }
    if (this.#earlyMessages.length >= earlyMessagesMax) this.onOverflow();
    else this.#earlyMessages.push(message);
  }

  #flush(): void {
    for (
      let message = this.#earlyMessages.shift();
      message !== undefined && this.#open;
      message = this.#earlyMessages.shift()
    )
      this.#listener!(message);
  }

  /**
   * Sends what fits, and wakes who waits. The event signals only crossings of the threshold, and in
   * Node the buffer drains on another thread. So the buffer is read again after each new threshold.
   */
  #advance(): void {
    do {
      this.#sendWaiting();
      this.#wakeWaiters();
    } while (this.#updateThreshold());
  }

  #sendWaiting(): void {
    while (
      this.#open &&
      this.#waiting.length > 0 &&
      this.channel.bufferedAmount < bufferedBytesHigh
    ) {
      const message = this.#waiting.shift()!;
      this.#waitingBytes -= message.length;
      this.#write(message);
    }
  }

  #wakeWaiters(): void {
    const buffered = this.bufferedBytes();
    this.#drainWaiters = this.#drainWaiters.filter(({ low, run }) => {
      if (buffered > low) return true;
      queueMicrotask(run);
      return false;
    });
  }

  /**
   * `bufferedamountlow` fires when the amount falls to the threshold, so that must be the highest
   * level that anything waits for. Returns whether it has changed.
   */
  #updateThreshold(): boolean {
    let threshold = this.#waiting.length > 0 ? bufferedBytesLow : 0;
    for (const { low } of this.#drainWaiters) threshold = Math.max(threshold, low);
    if (!this.#open || threshold === this.#threshold) return false;
    this.channel.bufferedAmountLowThreshold = this.#threshold = threshold;
    return true;
  }
}
