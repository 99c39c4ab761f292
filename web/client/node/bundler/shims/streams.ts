// Web streams, with those for text and compression.
import { Deflate, Gunzip, Gzip, Inflate, Unzlib, Zlib } from 'fflate';
import * as streams from 'web-streams-polyfill';

Object.assign(globalThis, streams);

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

type Codec = new (onData: (bytes: Uint8Array) => void) => Pick<Inflate, 'push'>;

const codecStream = (codecs: Readonly<Record<string, Codec>>) =>
  class extends TransformStream<BufferSource, Uint8Array> {
    constructor(format: string) {
      if (!Object.hasOwn(codecs, format)) throw new TypeError(`Unsupported format: ${format}`);
      let codec: InstanceType<Codec>;
      super({
        start: (output) => void (codec = new codecs[format]!((bytes) => output.enqueue(bytes))),
        transform: (chunk) =>
          codec.push(
            ArrayBuffer.isView(chunk)
              ? new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength)
              : new Uint8Array(chunk),
          ),
        flush: () => codec.push(new Uint8Array(), true),
      });
    }
  };

Object.assign(globalThis, {
  TextDecoderStream,
  CompressionStream: codecStream({ gzip: Gzip, deflate: Zlib, 'deflate-raw': Deflate }),
  DecompressionStream: codecStream({ gzip: Gunzip, deflate: Unzlib, 'deflate-raw': Inflate }),
});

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
