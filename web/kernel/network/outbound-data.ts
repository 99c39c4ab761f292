// The sending half of a link's data plane. It sends buffers in chunks, within the link's send
// window (send-window.ts). Every other chunk goes to the oldest transfer, and the rest round robin.
// So a small transfer is not stuck behind a large one, and equal ones finish one by one, which lets
// the receiver pipeline its requests. Up to `eagerBytesMax` are sent before the receiver has
// admitted a transfer.
import { totalLength } from '../../lib/bytes/buffer-list.ts';
import {
  dataChunkBytes,
  dataChunkBytesMin,
  dataWindowBytesMax,
  eagerBytesMax,
} from '../../protocol/limits.ts';
import type { Channel } from '../../platform/ports.ts';
import { chunkHeaderBytes, encodeChunk } from '../../protocol/transport/frame.ts';
import { SendWindow } from './send-window.ts';

interface OutboundTransfer {
  readonly buffers: readonly Uint8Array[];
  buffer: number;
  offset: number;
  /** Bytes sent before the receiver admitted the transfer. */
  eager: number;
  admitted: boolean;
  /** Called once everything is sent and the receiver has admitted it. */
  readonly done: () => void;
}

/**
 * Scratch space for all chunks of all links. A channel copies what it sends, so allocating for each
 * chunk would be wasted.
 */
const scratch = new Uint8Array(chunkHeaderBytes + dataChunkBytes);

export class OutboundData {
  /** Announced transfers that have not finished or stopped, oldest first. */
  readonly #transfers = new Map<number, OutboundTransfer>();
  /** The transfer last served by the round robin. */
  #roundRobinAt = 0;
  #oldestIsNext = true;
  /** Fully sent, but not yet admitted by the receiver. */
  readonly #unconfirmed = new Map<number, OutboundTransfer>();
  #eagerBytes = 0;
  #pausing = false;
  readonly #window = new SendWindow();
  #open = true;
  readonly #payloadBytesMax: number;

  constructor(
    private readonly channel: Channel,
    private readonly now: () => number,
    private readonly sent: (bytes: number) => void,
    chunkBytesMax = dataChunkBytes,
  ) {
    this.#payloadBytesMax = Math.min(chunkBytesMax, channel.messageBytesMax - chunkHeaderBytes);
  }

  /** Starts to send. The transfer must have been announced on the control channel before. */
  stream(number: number, buffers: readonly Uint8Array[], done: () => void): void {
    if (!this.#open) return;
    this.#transfers.set(number, { buffers, buffer: 0, offset: 0, eager: 0, admitted: false, done });
    this.#pump();
  }

  /** The receiver has capacity for the entire transfer. */
  admitted(number: number): void {
    const sent = this.#unconfirmed.get(number);
    this.#confirm(number);
    sent?.done();
    this.#pump();
  }

  /** The receiver has this many bytes, in chunks of at least `dataChunkBytesMin`. */
  acknowledged(totalBytes: number): void {
    this.#window.onAcknowledged(this.now(), totalBytes);
    this.#pump();
  }

  /** How much the receiver has acknowledged; undefined unless it owes an acknowledgement. */
  get awaitsAckAfter(): number | undefined {
    const { inFlightBytes, acknowledgedBytes } = this.#window;
    return inFlightBytes > 0 ? acknowledgedBytes : undefined;
  }

  /** Stops a transfer. Returns true if it had unsent data. */
  stop(number: number): boolean {
    this.#confirm(number);
    const stopped = this.#transfers.delete(number);
    this.#pump();
    return stopped;
  }

  close(): void {
    this.#open = false;
    this.#transfers.clear();
    this.#unconfirmed.clear();
  }

  get idle(): boolean {
    return this.#transfers.size === 0;
  }

  get unsentBytes(): number {
    let bytes = 0;
    for (const { buffers, buffer, offset } of this.#transfers.values())
      bytes += totalLength(buffers.slice(buffer)) - offset;
    return bytes;
  }

  /** The transfer's eager bytes were accepted or dropped, so others may use that allowance. */
  #confirm(number: number): void {
    const transfer = this.#unconfirmed.get(number) ?? this.#transfers.get(number);
    this.#unconfirmed.delete(number);
    if (transfer === undefined || transfer.admitted) return;
    transfer.admitted = true;
    this.#eagerBytes -= transfer.eager;
  }

  #pump(): void {
    while (this.#open && !this.#pausing && !this.#window.isFull) {
      // A receiver may acknowledge data that it does not read.
      if (this.channel.bufferedBytes() >= dataWindowBytesMax) {
        this.#pausing = true;
        this.channel.whenBelow(dataWindowBytesMax / 2, () => {
          this.#pausing = false;
          this.#pump();
        });
        return;
      }
      const next = this.#next();
      if (next === undefined) return;
      this.#sendChunk(...next);
    }
  }

  #next(): [number: number, transfer: OutboundTransfer] | undefined {
    let oldest: [number, OutboundTransfer] | undefined;
    for (const [number, transfer] of this.#transfers) {
      if (!transfer.admitted && this.#eagerBytes + this.#payloadBytesMax > eagerBytesMax) continue;
      oldest ??= [number, transfer];
      if (this.#oldestIsNext) break;
      if (number <= this.#roundRobinAt) continue;
      this.#roundRobinAt = number;
      this.#oldestIsNext = true;
      return [number, transfer];
    }
    if (oldest === undefined) return undefined;
    if (!this.#oldestIsNext) this.#roundRobinAt = oldest[0];
    this.#oldestIsNext = !this.#oldestIsNext;
    return oldest;
  }

  #sendChunk(number: number, transfer: OutboundTransfer): void {
    while (transfer.buffers[transfer.buffer]!.length === 0) transfer.buffer++;
    const bytes = transfer.buffers[transfer.buffer]!;
    const payloadBytes = Math.min(this.#payloadBytesMax, this.#window.chunkBytes);
    const payload = bytes.subarray(transfer.offset, transfer.offset + payloadBytes);
    const chunk = encodeChunk(
      { transfer: number, buffer: transfer.buffer, offset: transfer.offset, payload },
      scratch,
    );
    transfer.offset += payload.length;
    if (!transfer.admitted) {
      transfer.eager += payload.length;
      this.#eagerBytes += payload.length;
    }
    if (transfer.offset === bytes.length) {
      transfer.offset = 0;
      transfer.buffer++;
      while (
        transfer.buffer < transfer.buffers.length &&
        transfer.buffers[transfer.buffer]!.length === 0
      )
        transfer.buffer++;
    }
    const more = transfer.buffer < transfer.buffers.length;
    if (!more) {
      this.#transfers.delete(number);
      if (!transfer.admitted) this.#unconfirmed.set(number, transfer);
    }
    this.sent(chunk.length);
    if (chunk.length >= dataChunkBytesMin) this.#window.onSent(this.now(), chunk.length);
    this.channel.send(chunk);
    if (!more && transfer.admitted) transfer.done();
  }
}
