// One stream of zlib, behind `node:zlib` and the compression streams. It gives the bytes of Node's
// own zlib, and verifies checksums.
import * as pako from 'pako';

export type Format = 'zlib' | 'gzip' | 'raw' | 'any';
export type CodecOptions = Partial<
  Record<'level' | 'windowBits' | 'memLevel' | 'strategy', number>
> & { dictionary?: Uint8Array | undefined };

export const codes = {
  Z_OK: 0,
  Z_STREAM_END: 1,
  Z_NEED_DICT: 2,
  Z_ERRNO: -1,
  Z_STREAM_ERROR: -2,
  Z_DATA_ERROR: -3,
  Z_MEM_ERROR: -4,
  Z_BUF_ERROR: -5,
  Z_VERSION_ERROR: -6,
};

const zlibError = (message: string, errno: number) =>
  Object.assign(new Error(message), {
    errno,
    code: Object.entries(codes).find(([, value]) => value === errno)![0],
  });

export class Codec {
  readonly #stream = new pako.ZStream();
  readonly #dictionary: Uint8Array | undefined;
  #hasMembers: boolean | undefined;
  /** The number of input bytes that were used, which excludes any after the compressed data. */
  bytesRead = 0;

  constructor(
    private readonly compresses: boolean,
    format: Format,
    options: CodecOptions = {},
  ) {
    const { level = -1, memLevel = 8, strategy = 0, windowBits = 15, dictionary } = options;
    const bits = {
      zlib: windowBits,
      gzip: windowBits + 16,
      any: windowBits + 32,
      raw: -Math.max(windowBits, 9),
    }[format];
    const status = compresses
      ? pako.zlibDeflateInit2(
          this.#stream,
          level,
          8,
          bits,
          memLevel,
          strategy as pako.Z_Strategy,
          false,
        )
      : pako.zlibInflateInit2(this.#stream, bits);
    if (status !== pako.Z_OK) throw zlibError('Initialization failed', status);
    this.#hasMembers = format === 'any' ? undefined : format === 'gzip' && !compresses;
    this.#dictionary = dictionary;
    if (dictionary && compresses) pako.zlibDeflateSetDictionary(this.#stream, dictionary);
    else if (dictionary && format === 'raw')
      pako.zlibInflateSetDictionary(this.#stream, dictionary);
  }

  /** Processes input until `output` is full. Returns how many bytes are left of each. */
  step(input: Uint8Array, output: Uint8Array, flush: number): [input: number, output: number] {
    const stream = Object.assign(this.#stream, {
      input,
      next_in: 0,
      avail_in: input.length,
      output,
      next_out: 0,
      avail_out: output.length,
    });
    const mode = flush as pako.Z_FlushMode;
    if (input.length > 0) this.#hasMembers ??= input[0] === 0x1f;
    let status = (this.compresses ? pako.zlibDeflate : pako.zlibInflate)(stream, mode);
    if (status === pako.Z_NEED_DICT) {
      if (!this.#dictionary) throw zlibError('Missing dictionary', status);
      if (pako.zlibInflateSetDictionary(stream, this.#dictionary) !== pako.Z_OK)
        throw zlibError('Bad dictionary', status);
      status = pako.zlibInflate(stream, mode);
    }
    // A gzip file may have further members, and then zeros as padding.
    while (status === pako.Z_STREAM_END && this.#hasMembers && input[stream.next_in]) {
      pako.zlibInflateReset(stream);
      status = pako.zlibInflate(stream, mode);
    }
    if (status < 0 && status !== pako.Z_BUF_ERROR)
      throw zlibError(stream.msg || 'zlib error', status);
    if (status !== pako.Z_STREAM_END && flush === pako.Z_FINISH && stream.avail_out > 0)
      throw zlibError('unexpected end of file', pako.Z_BUF_ERROR);
    this.bytesRead += input.length - stream.avail_in;
    return [stream.avail_in, stream.avail_out];
  }

  /** Yields all the output for `input`, in pieces. */
  *run(input: Uint8Array, flush: number, pieceBytes = 16_384): Generator<Uint8Array<ArrayBuffer>> {
    for (let room = 0; room === 0;) {
      const output = new Uint8Array(pieceBytes);
      const left = this.step(input, output, flush);
      [input, room] = [input.subarray(input.length - left[0]), left[1]];
      if (room < pieceBytes) yield output.subarray(0, pieceBytes - room);
    }
  }
}
