// A link's control channel: ordered messages of up to `controlBytesMax`. Messages that exceed the channel's message size are fragmented. What the channel cannot take yet is queued, up to a limit.
import { concatBytes } from '../lib/bytes.ts';
import { failure, success, type Outcome } from '../lib/outcome.ts';
import {
  bodyBytesMax,
  controlBufferedBytesLow,
  controlBufferedBytesMax,
  outboundControlBytesMax,
  outboundMessagesPerLinkMax,
} from '../limits.ts';
import type { Channel } from '../platform.ts';
import { pieceLast, pieceMore } from '../protocol/frame.ts';

/** A relayed frame contains a whole call frame, so it may be a little larger. */
const controlBytesMax = bodyBytesMax + 4 * 1024;

export interface ControlListener {
  message(whole: Uint8Array): void;
  /** The remote peer violated the protocol. */
  garbage(reason: string): void;
}

export class ControlPlane {
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #pausing = false;
  #pieces: Uint8Array[] = [];
  #piecesBytes = 0;

  constructor(
    private readonly channel: Channel,
    private readonly listener: ControlListener,
  ) {}

  /** Faults: 'too-large', 'overloaded'. */
  send(whole: Uint8Array): Outcome<void> {
    if (whole.length > controlBytesMax)
      return failure('too-large', `A message may have at most ${bodyBytesMax} bytes, excluding its buffers.`);
    if (this.#waiting.length >= outboundMessagesPerLinkMax || this.#waitingBytes + whole.length > outboundControlBytesMax) {
      return failure('overloaded', 'The send queue to the other tab is full.');
    }
    const room = this.channel.messageBytesMax - 1;
    for (let at = 0; at < whole.length || at === 0; at += room) {
      const part = whole.subarray(at, at + room);
      const piece = new Uint8Array(1 + part.length);
      piece[0] = at + room < whole.length ? pieceMore : pieceLast;
      piece.set(part, 1);
      if (this.#waiting.length === 0 && this.#hasRoom()) this.channel.send(piece);
      else {
        this.#waiting.push(piece);
        this.#waitingBytes += piece.length;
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

  receive(piece: Uint8Array): void {
    const kind = piece[0];
    if (piece.length < 2 || (kind !== pieceMore && kind !== pieceLast))
      return this.listener.garbage('a control message has an invalid fragment header');
    const part = piece.subarray(1);
    if (kind === pieceLast && this.#pieces.length === 0) return this.listener.message(part);
    this.#piecesBytes += part.length;
    if (this.#piecesBytes > controlBytesMax) return this.listener.garbage('a control message is too large');
    this.#pieces.push(part);
    if (kind === pieceMore) return;
    const whole = concatBytes(this.#pieces);
    this.#pieces = [];
    this.#piecesBytes = 0;
    this.listener.message(whole);
  }

  #hasRoom(): boolean {
    return !this.#pausing && this.channel.bufferedBytes() < controlBufferedBytesMax;
  }

  #pump(): void {
    while (!this.#pausing && this.#waiting.length > 0) {
      if (!this.#hasRoom()) {
        this.#pausing = true;
        this.channel.whenBelow(controlBufferedBytesLow, () => {
          this.#pausing = false;
          this.#pump();
        });
        return;
      }
      const piece = this.#waiting.shift()!;
      this.#waitingBytes -= piece.length;
      this.channel.send(piece);
    }
  }
}
