// Web streams, with those for text and compression.
import { Z_FINISH, Z_NO_FLUSH } from 'pako';
import * as streams from 'web-streams-polyfill';
import { Codec, type Format } from './node/codec.ts';

const { ReadableStream, TransformStream } = streams as unknown as typeof globalThis;

class TextDecoderStream extends TransformStream<BufferSource, string> {
  constructor(label?: string, options?: TextDecoderOptions) {
    const decoder = new TextDecoder(label, options);
    super({
      transform: (chunk, output) => enqueueText(output, decoder.decode(chunk, { stream: true })),
      flush: (output) => enqueueText(output, decoder.decode()),
    });
  }
}

function enqueueText(output: TransformStreamDefaultController<string>, text: string): void {
  if (text !== '') output.enqueue(text);
}

class TextEncoderStream extends TransformStream<string, Uint8Array> {
  constructor() {
    let held = '';
    const enqueue = (output: TransformStreamDefaultController<Uint8Array>, text: string) =>
      void (text && output.enqueue(new TextEncoder().encode(text)));
    super({
      transform(chunk, output) {
        // The other half of a surrogate pair may follow.
        const text = held + String(chunk);
        held = /[\uD800-\uDBFF]/.test(text.slice(-1)) ? text.slice(-1) : '';
        enqueue(output, text.slice(0, text.length - held.length));
      },
      flush: (output) => enqueue(output, held),
    });
  }
}

const formats = new Map<string, Format>([
  ['gzip', 'gzip'],
  ['deflate', 'zlib'],
  ['deflate-raw', 'raw'],
]);

const codecStream = (compresses: boolean) =>
  class extends TransformStream<BufferSource, Uint8Array> {
    constructor(format: string) {
      if (!formats.has(format)) throw new TypeError(`Jobs cannot use the format ${format}.`);
      const codec = new Codec(compresses, formats.get(format)!);
      let bytesGiven = 0;
      function run(output: TransformStreamDefaultController, input: Uint8Array, flush: number) {
        try {
          for (const piece of codec.run(input, flush)) output.enqueue(piece);
        } catch (cause) {
          throw new TypeError((cause as Error).message, { cause });
        }
        if (codec.bytesRead < (bytesGiven += input.length))
          throw new TypeError('Trailing junk found after the end of the compressed stream');
      }
      super({
        transform: (chunk, output) => run(output, bytesOf(chunk), Z_NO_FLUSH),
        flush: (output) => run(output, new Uint8Array(), Z_FINISH),
      });
    }
  };

function bytesOf(chunk: BufferSource | string): Uint8Array {
  if (typeof chunk === 'string') return new TextEncoder().encode(chunk);
  return ArrayBuffer.isView(chunk)
    ? new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength)
    : new Uint8Array(chunk);
}

const all = {
  ...streams,
  TextDecoderStream,
  TextEncoderStream,
  CompressionStream: codecStream(true),
  DecompressionStream: codecStream(false),
};
Object.assign(globalThis, all);

/** `node:stream/web`. */
export default all;

Blob.prototype.stream = function (this: Blob) {
  return new ReadableStream(
    {
      type: 'bytes',
      pull: async (output) => {
        if (this.size > 0) output.enqueue(new Uint8Array(await this.arrayBuffer()));
        output.close();
        output.byobRequest?.respond(0);
      },
    },
    { highWaterMark: 0 },
  );
};
