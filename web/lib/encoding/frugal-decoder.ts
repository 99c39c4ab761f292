// The library allocates a list as soon as it has read its length, so five bytes can claim 128 MB, and
// nested lists can do so again and again. With this decoder, a list grows as its elements arrive.
import { Decoder } from '@msgpack/msgpack';

const preallocatedMax = 16;

/** Private in the library's types. */
interface DecoderInternals {
  readonly bytes: Uint8Array;
  readonly pos: number;
  readonly headByte: number;
  readonly maxArrayLength: number;
  readonly stack: { top(): { size: number } };
  decode(bytes: Uint8Array): unknown;
  decodeMulti(bytes: Uint8Array): Iterable<unknown>;
  decodeBinary(byteLength: number, headerOffset: number): Uint8Array;
  decodeUtf8String(byteLength: number, headerOffset: number): string;
  pushArrayState(size: number): void;
}

export class FrugalDecoder extends (Decoder as unknown as new (
  options: object,
) => DecoderInternals) {
  override pushArrayState(size: number): void {
    // The library refuses a size beyond its limit.
    super.pushArrayState(size > this.maxArrayLength ? size : Math.min(size, preallocatedMax));
    this.stack.top().size = size;
  }
}
