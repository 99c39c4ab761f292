// Passes frames between the tabs of one process by reference: the frame waits here, and the wire
// carries only its number. Frames can be frozen, to expose a sender or receiver that mutates a
// shared object.
import type { Binding } from '../../../../web/kernel/network/binding.ts';
import type { Frame } from '../../../../web/protocol/transport/frame.ts';
import type { TrafficMeter } from './traffic-meter.ts';

/**
 * Frames that are never decoded, because their link closed, are dropped after two generations of
 * this size.
 */
const generationSize = 1_000_000;
export const tokenBytes = 4;

export class ObjectBinding implements Binding {
  readonly name = 'objects';
  #frames = new Map<number, Frame>();
  #older = new Map<number, Frame>();
  #next = 1;

  constructor(
    private readonly traffic: TrafficMeter,
    /** For tests only: freezing costs a third of a run. */
    private readonly freezes: boolean,
  ) {}

  encode(frame: Frame): Uint8Array {
    this.traffic.frame(frame);
    return this.put(frame);
  }

  /** Stores the frame and returns its token. */
  put(frame: Frame): Uint8Array {
    const number = this.#next;
    this.#next = number === 0xffff_ffff ? 1 : number + 1;
    if (number % generationSize === 0) {
      this.#older = this.#frames;
      this.#frames = new Map();
    }
    this.#frames.set(number, this.freezes ? deepFreeze(frame) : frame);
    const token = new Uint8Array(tokenBytes);
    token[0] = number;
    token[1] = number >>> 8;
    token[2] = number >>> 16;
    token[3] = number >>> 24;
    return token;
  }

  /** Discards an undelivered frame. */
  drop(bytes: Uint8Array): void {
    this.decode(bytes);
  }

  decode(bytes: Uint8Array): Frame | undefined {
    if (bytes.length !== tokenBytes) return undefined;
    const number = (bytes[0]! | (bytes[1]! << 8) | (bytes[2]! << 16) | (bytes[3]! << 24)) >>> 0;
    const frame = this.#frames.get(number) ?? this.#older.get(number);
    if (!this.#frames.delete(number)) this.#older.delete(number);
    return frame;
  }
}

function deepFreeze<T>(value: T): T {
  if (
    typeof value !== 'object' ||
    value === null ||
    ArrayBuffer.isView(value) ||
    Object.isFrozen(value)
  )
    return value;
  Object.freeze(value);
  for (const part of Object.values(value)) deepFreeze(part);
  return value;
}
