// Counts every message, and encodes a sample to estimate the bytes. So frames can be passed by
// reference, and the byte count is still within a fraction of a percent.
import { encodeWire } from '../../../../web/lib/encoding/wire-codec.ts';
import type { Frame } from '../../../../web/protocol/transport/frame.ts';

interface KindTotals {
  messages: number;
  bytes: number;
}

/** One thread's counts. */
export interface TrafficCounts {
  readonly messages: number;
  readonly rawBytes: number;
  readonly sampled: number;
  readonly sampledBytes: number;
  readonly kinds: readonly (readonly [name: string, messages: number, bytes: number])[];
}

export class TrafficMeter {
  messages = 0;
  /** Traffic that is sent as bytes: handshakes and the data plane. */
  rawBytes = 0;
  #sampled = 0;
  #sampledBytes = 0;
  readonly #kinds = new Map<string, KindTotals>();

  /** One in `sampleEvery` messages is measured. */
  constructor(readonly sampleEvery = 32) {}

  frame(frame: Frame): void {
    if (this.messages++ % this.sampleEvery !== 0) return;
    const { length } = encodeWire(frame);
    this.#sampled++;
    this.#sampledBytes += length;
    this.#add(kindOf(frame), 1, length);
  }

  #add(name: string, messages: number, bytes: number): void {
    const kind = this.#kinds.get(name) ?? { messages: 0, bytes: 0 };
    kind.messages += messages;
    kind.bytes += bytes;
    this.#kinds.set(name, kind);
  }

  raw(bytes: number): void {
    this.rawBytes += bytes;
  }

  snapshot(): TrafficCounts {
    const kinds = [...this.#kinds].map(
      ([name, { messages, bytes }]) => [name, messages, bytes] as const,
    );
    return {
      messages: this.messages,
      rawBytes: this.rawBytes,
      sampled: this.#sampled,
      sampledBytes: this.#sampledBytes,
      kinds,
    };
  }

  static merge(parts: readonly TrafficCounts[], sampleEvery: number): TrafficMeter {
    const all = new TrafficMeter(sampleEvery);
    for (const { messages, rawBytes, sampled, sampledBytes, kinds } of parts) {
      all.messages += messages;
      all.rawBytes += rawBytes;
      all.#sampled += sampled;
      all.#sampledBytes += sampledBytes;
      for (const [name, count, bytes] of kinds) all.#add(name, count, bytes);
    }
    return all;
  }

  /** The estimated total, including raw bytes. */
  get bytes(): number {
    return Math.round(
      this.rawBytes +
        (this.#sampled === 0 ? 0 : (this.#sampledBytes / this.#sampled) * this.messages),
    );
  }

  /** Estimated messages and bytes per kind of frame, largest first. */
  kinds(): { readonly name: string; readonly messages: number; readonly bytes: number }[] {
    return [...this.#kinds]
      .map(([name, { messages, bytes }]) => ({
        name,
        messages: messages * this.sampleEvery,
        bytes: bytes * this.sampleEvery,
      }))
      .toSorted((a, b) => b.bytes - a.bytes);
  }
}

/** Service, resource and verb for a request; otherwise the frame type. */
function kindOf(frame: Frame): string {
  if (frame.t !== 'request') return frame.t;
  const [service, resource = ''] = frame.to.split('/');
  return service === 'notify' ? 'notify' : `${service} ${resource} ${frame.verb}`;
}
