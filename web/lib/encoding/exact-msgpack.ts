// MessagePack's library is not exact. It turns -0 into 0 and undefined into null, in long texts it
// drops a byte-order mark and replaces lone surrogates, and it decodes bytes as a view of the whole
// message. These classes fix that; the methods that they override are private in its types.
import { Encoder, ExtData } from '@msgpack/msgpack';
import { pythonBytesOf } from './encoded-python-value.ts';
import { FrugalDecoder } from './frugal-decoder.ts';
import { withLoneSurrogates, writeLoneSurrogates } from './lone-surrogates.ts';

export const undefinedExtension = new ExtData(5, new Uint8Array(0));

interface EncoderInternals {
  encode(value: unknown): Uint8Array<ArrayBuffer>;
  encodeSharedRef(value: unknown): Uint8Array<ArrayBuffer>;
  readonly bytes: Uint8Array;
  readonly pos: number;
  ignoreUndefined: boolean;
  doEncode(value: unknown, depth: number): void;
  encodeObject(value: unknown, depth: number): void;
  encodeArray(value: unknown[], depth: number): void;
  encodeMap(value: unknown, depth: number): void;
  encodeExtension(extension: ExtData): void;
  encodeString(text: string): void;
  encodeNumber(value: number): void;
  encodeNumberAsFloat(value: number): void;
}

export class ExactEncoder extends (Encoder as unknown as new (
  options: object,
) => EncoderInternals) {
  override doEncode(value: unknown, depth: number): void {
    if (typeof value === 'number') this.encodeNumber(value);
    else if (value === undefined && !this.ignoreUndefined) this.encodeExtension(undefinedExtension);
    else super.doEncode(value, depth);
  }

  /** The library would first offer each array and plain object to every extension. */
  override encodeObject(value: unknown, depth: number): void {
    if (Array.isArray(value)) this.encodeArray(value, depth);
    else if (Object.getPrototypeOf(value) === Object.prototype && !pythonBytesOf(value))
      this.encodeMap(value, depth);
    else super.encodeObject(value, depth);
  }

  override encodeNumber(value: number): void {
    if (Object.is(value, -0)) this.encodeNumberAsFloat(value);
    else super.encodeNumber(value);
  }

  override encodeString(text: string): void {
    super.encodeString(text);
    writeLoneSurrogates(text, this.bytes, this.pos);
  }
}

const [bin8, bin32] = [0xc4, 0xc6];

export class ExactDecoder extends FrugalDecoder {
  override decodeBinary(byteLength: number, headerOffset: number): Uint8Array {
    const view = super.decodeBinary(byteLength, headerOffset);
    // The library reads an extension's content in the same way, and that needs no copy.
    return this.headByte >= bin8 && this.headByte <= bin32 ? new Uint8Array(view) : view;
  }

  override decodeUtf8String(byteLength: number, headerOffset: number): string {
    const at = this.pos + headerOffset;
    const { bytes } = this;
    let marks = 0;
    for (
      let i = at;
      i + 2 < at + byteLength &&
      bytes[i] === 0xef &&
      bytes[i + 1] === 0xbb &&
      bytes[i + 2] === 0xbf;
      i += 3
    )
      marks++;
    const lossy = super.decodeUtf8String(byteLength, headerOffset);
    const text = withLoneSurrogates(lossy, bytes, at, at + byteLength);
    return marks === 0 ? text : text.replace(/^\uFEFF*/, '\uFEFF'.repeat(marks));
  }
}
