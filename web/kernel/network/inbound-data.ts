// The receiving half of a link's data plane. It writes chunks directly into buffers of the
// announced lengths. The two channels are not ordered relative to each other, so up to
// `eagerBytesMax` of chunks may arrive before their announcement.
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import { eagerBytesMax, inboundBytesPerLinkMax } from '../../protocol/limits.ts';
import { decodeChunk, type Chunk } from '../../protocol/transport/frame.ts';

/** Limits the bytes being received over all of the tab's links. */
export class InboundBudget {
  #bytes = 0;
  constructor(private readonly bytesMax: number) {}

  tryReserve(bytes: number): boolean {
    if (this.#bytes + bytes > this.bytesMax) return false;
    this.#bytes += bytes;
    return true;
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
  }
}

interface Assembly {
  readonly lengths: readonly number[];
  readonly bytes: number;
  readonly buffers: Uint8Array[];
  buffer: number;
  offset: number;
  readonly done: (buffers: readonly Uint8Array[]) => void;
}

export class InboundData {
  readonly #open = new Map<number, Assembly>();
  #bytes = 0;
  #early: Chunk[] = [];
  #earlyBytes = 0;
  /**
   * Transfers are numbered in the order in which they are announced. A chunk with a higher number
   * is early; one with a lower number that is not open is late.
   */
  #announced = 0;

  constructor(
    private readonly budget: InboundBudget,
    private readonly onProtocolError: (reason: string) => void,
  ) {}

  /** Whether `number` may be announced: each only once, and in order. */
  mayAnnounce(number: number): boolean {
    return number > this.#announced;
  }

  /** Declines a transfer: its chunks are dropped. */
  skip(number: number): void {
    this.#announced = number;
    this.#takeEarly(number);
  }

  /**
   * Reserves capacity for a transfer and calls `done` with its buffers, possibly synchronously. The
   * caller has checked the lengths. Fault: 'overloaded', after which its chunks are dropped.
   */
  admit(
    number: number,
    lengths: readonly number[],
    done: (buffers: readonly Uint8Array[]) => void,
  ): Outcome<void> {
    const bytes = lengths.reduce((sum, length) => sum + length, 0);
    if (this.#bytes + bytes > inboundBytesPerLinkMax || !this.budget.tryReserve(bytes)) {
      this.skip(number);
      return failure('overloaded', 'The other tab is already receiving too much data.');
    }
    this.#bytes += bytes;
    this.#announced = number;
    const assembly: Assembly = { lengths, bytes, buffers: [], buffer: 0, offset: 0, done };
    this.#open.set(number, assembly);
    this.#skipEmptyBuffers(assembly);
    for (const chunk of this.#takeEarly(number)) this.#writeChunk(chunk);
    return success(undefined);
  }

  /** Abandons a transfer and discards its remaining chunks. Returns true if it was open. */
  drop(number: number): boolean {
    const assembly = this.#open.get(number);
    if (assembly === undefined) return false;
    this.#open.delete(number);
    this.#free(assembly.bytes);
    return true;
  }

  receive(message: Uint8Array): void {
    const chunk = decodeChunk(message);
    if (chunk === undefined) return this.onProtocolError('a data message is not a valid chunk');
    if (chunk.transfer <= this.#announced) return this.#writeChunk(chunk);
    this.#earlyBytes += chunk.payload.length;
    if (this.#earlyBytes > eagerBytesMax)
      return this.onProtocolError('too much data arrived before its announcement');
    this.#early.push(chunk);
  }

  close(): void {
    for (const number of this.#open.keys()) this.drop(number);
    this.#early = [];
  }

  #takeEarly(number: number): readonly Chunk[] {
    const mine = this.#early.filter((chunk) => chunk.transfer === number);
    // Lower numbers can no longer be announced.
    this.#early = this.#early.filter((chunk) => chunk.transfer > number);
    this.#earlyBytes = this.#early.reduce((sum, chunk) => sum + chunk.payload.length, 0);
    return mine;
  }

  #writeChunk(chunk: Chunk): void {
    const assembly = this.#open.get(chunk.transfer);
    if (assembly === undefined) return;
    const length = assembly.lengths[assembly.buffer];
    if (
      length === undefined ||
      chunk.buffer !== assembly.buffer ||
      chunk.offset !== assembly.offset ||
      chunk.offset + chunk.payload.length > length
    ) {
      return this.onProtocolError('a chunk is out of sequence');
    }
    let buffer = assembly.buffers[assembly.buffer];
    if (buffer === undefined && chunk.payload.length === length) {
      // The chunk is the whole buffer, so it need not be copied.
      assembly.buffers.push(chunk.payload);
      return this.#completeBuffer(chunk.transfer, assembly);
    }
    if (buffer === undefined) {
      // Allocated on the first chunk, so that an announcement alone costs no memory.
      try {
        buffer = new Uint8Array(length);
      } catch {
        return this.onProtocolError('this tab has no memory left for a buffer');
      }
      assembly.buffers.push(buffer);
    }
    buffer.set(chunk.payload, chunk.offset);
    assembly.offset += chunk.payload.length;
    if (assembly.offset < length) return;
    assembly.offset = 0;
    this.#completeBuffer(chunk.transfer, assembly);
  }

  /** Call when the current buffer is complete. */
  #completeBuffer(number: number, assembly: Assembly): void {
    assembly.buffer++;
    this.#skipEmptyBuffers(assembly);
    if (assembly.buffer < assembly.lengths.length) return;
    this.#open.delete(number);
    this.#free(assembly.bytes);
    assembly.done(assembly.buffers);
  }

  #skipEmptyBuffers(assembly: Assembly): void {
    while (assembly.lengths[assembly.buffer] === 0) {
      assembly.buffers.push(new Uint8Array(0));
      assembly.buffer++;
    }
  }

  #free(bytes: number): void {
    this.#bytes -= bytes;
    this.budget.release(bytes);
  }
}
