// Implements `node:string_decoder`.
import { bytesOf, type Data } from './bytes.ts';
import { encodingNamed } from './encodings.ts';

interface Decoder {
  encoding: BufferEncoding;
  pending: Buffer;
  write(data: Data): string;
}

/** How many of the last bytes begin a character that is not complete. */
function incomplete(bytes: Buffer, { encoding, pending }: Decoder): number {
  if (encoding.startsWith('base64')) return bytes.length % 3;
  if (encoding === 'utf16le') {
    const odd = bytes.length % 2;
    const isHigh = (bytes[bytes.length - odd - 1]! & 0xfc) === 0xd8;
    return odd + (isHigh && (odd === 0 || (pending.length > 0 && bytes.length === 3)) ? 2 : 0);
  }
  for (let count = 1; encoding === 'utf8' && count <= Math.min(3, bytes.length); count++) {
    const leadingOnes = Math.clz32(~bytes.at(-count)! << 24);
    if (leadingOnes !== 1) return leadingOnes > count && leadingOnes <= 4 ? count : 0;
  }
  return 0;
}

/** `StringDecoder` is not a class, because older packages call it on an object of their own. */
function StringDecoder(this: Decoder, encoding?: string): void {
  this.encoding = encodingNamed(encoding || 'utf8').name;
  this.pending = Buffer.alloc(0);
}

Object.assign(StringDecoder.prototype, {
  write(this: Decoder, data: Data): string {
    if (typeof data === 'string') return data;
    const bytes =
      this.pending.length > 0 ? Buffer.concat([this.pending, bytesOf(data)]) : bytesOf(data);
    const end = bytes.length - incomplete(bytes, this);
    this.pending = Buffer.from(bytes.subarray(end));
    return bytes.toString(this.encoding, 0, end);
  },
  end(this: Decoder, data: Data = ''): string {
    const text = this.write(data) + this.pending.toString(this.encoding);
    this.pending = Buffer.alloc(0);
    return text;
  },
});

export default { StringDecoder };
