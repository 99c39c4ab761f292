// A link's control channel: ordered messages of up to `controlBytesMax`. Messages that exceed the
// channel's message size are fragmented. What the channel cannot take yet is queued, up to a limit.
import { concatBytes } from '../../lib/bytes/bytes.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import {
  bodyBytesMax,
  controlBufferedBytesLow,
  controlBufferedBytesMax,
  outboundControlBytesMax,
  outboundMessagesPerLinkMax,
} from '../../protocol/limits.ts';
import type { Channel } from '../../platform/ports.ts';
import { fragmentLast, fragmentMore } from '../../protocol/transport/frame.ts';

/** A relayed frame contains a whole call frame, so it may be a little larger. */
const controlBytesMax = bodyBytesMax + 4 * 1024;

export interface ControlListener {
  message(payload: Uint8Array): void;
  /** The remote peer violated the protocol. */
  garbage(reason: string): void;
}

export class ControlPlane {
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #writtenBytes = 0;
  #pausing = false;
  #fragments: Uint8Array[] = [];
  #fragmentsBytes = 0;

  constructor(
    private readonly channel: Channel,
    private readonly listener: ControlListener,
  ) {}

  /** The bytes passed to the channel so far. */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  /** Faults: 'too-large', 'overloaded'. */
  send(payload: Uint8Array): Outcome<void> {
    if (payload.length > controlBytesMax)
      return failure(
        'too-large',
        `A message may have at most ${bodyBytesMax} bytes, excluding its buffers.`,
      );
    if (
      this.#waiting.length >= outboundMessagesPerLinkMax ||
      this.#waitingBytes + payload.length > outboundControlBytesMax
    ) {
      return failure('overloaded', 'The send queue to the other tab is full.');
    }
    const fragmentBytes = this.channel.messageBytesMax - 1;
    for (let at = 0; at < payload.length || at === 0; at += fragmentBytes) {
      const part = payload.subarray(at, at + fragmentBytes);
      const fragment = new Uint8Array(1 + part.length);
      fragment[0] = at + fragmentBytes < payload.length ? fragmentMore : fragmentLast;
      fragment.set(part, 1);
      if (this.#waiting.length === 0 && this.#hasCapacity()) this.#write(fragment);
      else {
        this.#waiting.push(fragment);
        this.#waitingBytes += fragment.length;
      }
    }
    this.#pump();
    return success(undefined);
  }

  /** Calls `run` once everything sent so far has left. */
  whenSent(run: () => void): void {
    if (this.#waiting.length === 0) this.channel.whenBelow(0, run);
    else this.channel.whenBelow(controlBufferedBytesLow, () => this.whenSent(run));
  }

  receive(fragment: Uint8Array): void {
    const kind = fragment[0];
    if (fragment.length < 2 || (kind !== fragmentMore && kind !== fragmentLast))
      return this.listener.garbage('a control message has an invalid fragment header');
    const part = fragment.subarray(1);
    if (kind === fragmentLast && this.#fragments.length === 0) return this.listener.message(part);
    this.#fragmentsBytes += part.length;
    if (this.#fragmentsBytes > controlBytesMax)
      return this.listener.garbage('a control message is too large');
    this.#fragments.push(part);
    if (kind === fragmentMore) return;
    const payload = concatBytes(this.#fragments);
    this.#fragments = [];
    this.#fragmentsBytes = 0;
    this.listener.message(payload);
  }

  #write(fragment: Uint8Array): void {
    this.#writtenBytes += fragment.length;
    this.channel.send(fragment);
  }

  #hasCapacity(): boolean {
    return !this.#pausing && this.channel.bufferedBytes() < controlBufferedBytesMax;
  }

  #pump(): void {
    while (!this.#pausing && this.#waiting.length > 0) {
      if (!this.#hasCapacity()) {
        this.#pausing = true;
        this.channel.whenBelow(controlBufferedBytesLow, () => {
          this.#pausing = false;
          this.#pump();
        });
        return;
      }
      const fragment = this.#waiting.shift()!;
      this.#waitingBytes -= fragment.length;
      this.#write(fragment);
    }
  }
}
