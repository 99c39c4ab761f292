// Adapts how much is buffered in a channel: enough that a fast link does not run dry while this
// thread is busy, but little on a slow link, where the next message has to wait behind it.
import {
  dataBufferedBytesMax,
  dataBufferedBytesMin,
  dataBufferedBytesStart,
  dataBufferedMs,
  dataChunkBytes,
  dataChunkBytesMin,
  dataChunkBytesStart,
  dataChunkMs,
} from '../limits.ts';

export class SendWindow {
  #bytesMax = dataBufferedBytesStart;
  #chunkBytes = dataChunkBytesStart;
  #pausedAt = 0;
  #pausedBytes = 0;

  /** While this much is in the channel, no more is sent. */
  get bytesMax(): number {
    return this.#bytesMax;
  }

  /**
   * The size of one message. It blocks the entire connection, including the control channel, until
   * it has been sent.
   */
  get chunkBytes(): number {
    return this.#chunkBytes;
  }

  /** The low-water mark, at which sending resumes. */
  get bytesLow(): number {
    return this.#bytesMax / 2;
  }

  /** Call when sending pauses with this much buffered. Times are in ms. */
  pause(now: number, bufferedBytes: number): void {
    this.#pausedAt = now;
    this.#pausedBytes = bufferedBytes;
  }

  /** Call when the channel has drained right after a send: the link can take larger chunks. */
  onDrained(): void {
    this.#chunkBytes = Math.min(dataChunkBytes, 2 * this.#chunkBytes);
  }

  /** Call when sending resumes. The length of the pause gives the link's speed. */
  resume(now: number, bufferedBytes: number): void {
    const bytesPerMs = (this.#pausedBytes - bufferedBytes) / Math.max(1, now - this.#pausedAt);
    this.#bytesMax = Math.min(
      dataBufferedBytesMax,
      Math.max(dataBufferedBytesMin, bytesPerMs * dataBufferedMs),
    );
    this.#chunkBytes = Math.min(
      dataChunkBytes,
      Math.max(dataChunkBytesMin, Math.floor(bytesPerMs * dataChunkMs)),
    );
  }
}
