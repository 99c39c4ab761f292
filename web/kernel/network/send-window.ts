// Limits the data that a link has in flight to what it delivers in a round trip and `dataQueueMs`.
// SCTP alone would overflow the slowest router's queue, and takes seconds to recover from that. And
// in Node all channels share one buffer, so control messages wait behind whatever was sent before.
import {
  dataChunkBytes,
  dataChunkBytesMin,
  dataQueueMs,
  dataWindowBytesMax,
  dataWindowBytesMin,
} from '../../protocol/limits.ts';

const chunksPerWindow = 8;
/** The window shrinks by at most this share in a round trip, because a peer may just be busy. */
const shrinkShareMax = 1 / 32;

interface SentChunk {
  /** The bytes sent up to its end. */
  readonly end: number;
  readonly at: number;
  /** The bytes that were acknowledged by then. */
  readonly acknowledged: number;
}

export class SendWindow {
  /** What the link needs. The window is at least `dataWindowBytesMin`. */
  #neededBytes = dataWindowBytesMin;
  #sentBytes = 0;
  #acknowledgedBytes = 0;
  #roundTripMsMin = Infinity;
  readonly #inFlight: SentChunk[] = [];

  get acknowledgedBytes(): number {
    return this.#acknowledgedBytes;
  }

  get inFlightBytes(): number {
    return this.#sentBytes - this.#acknowledgedBytes;
  }

  get isFull(): boolean {
    return this.inFlightBytes >= Math.max(dataWindowBytesMin, this.#neededBytes);
  }

  /**
   * The size of one message. It blocks the entire connection, including the control channel, until
   * it has been sent.
   */
  get chunkBytes(): number {
    const bytes = Math.floor(this.#neededBytes / chunksPerWindow);
    return Math.min(dataChunkBytes, Math.max(dataChunkBytesMin, bytes));
  }

  /** Times are in ms. */
  onSent(now: number, bytes: number): void {
    this.#sentBytes += bytes;
    this.#inFlight.push({ end: this.#sentBytes, at: now, acknowledged: this.#acknowledgedBytes });
  }

  /** The receiver has `totalBytes` since the link opened. What was never sent does not count. */
  onAcknowledged(now: number, totalBytes: number): void {
    const count = this.#inFlight.findLastIndex(({ end }) => end <= totalBytes) + 1;
    const chunk = this.#inFlight.splice(0, count).at(-1);
    if (chunk === undefined) return;
    const roundTripMs = Math.max(1, now - chunk.at);
    this.#roundTripMsMin = Math.min(this.#roundTripMsMin, roundTripMs);
    const bytesPerMs = (chunk.end - chunk.acknowledged) / roundTripMs;
    const wanted = bytesPerMs * (this.#roundTripMsMin + dataQueueMs);
    const shrunk = this.#neededBytes - shrinkShareMax * (chunk.end - this.#acknowledgedBytes);
    this.#neededBytes = Math.min(dataWindowBytesMax, Math.max(wanted, shrunk));
    this.#acknowledgedBytes = chunk.end;
  }
}
