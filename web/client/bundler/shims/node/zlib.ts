// `node:zlib`.
import { Transform, type TransformCallback } from 'node:stream';
import type { ZlibOptions } from 'node:zlib';
import { defer } from './callbacks.ts';
import { bytesOf, type Data } from './bytes.ts';
import { Codec, codes, type Format } from './codec.ts';
import { checkInteger, nodeError, wrongType } from './errors.ts';

const numbered = (names: string) =>
  Object.fromEntries(names.split(' ').map((name, at) => [`Z_${name}`, at]));
const [fullFlush, finish] = [3, 4];
/** The least, the greatest and the default value of each option. */
const ranges = {
  windowBits: [8, 15, 15],
  level: [-1, 9, -1],
  memLevel: [1, 9, 8],
  chunk: [64, Infinity, 16_384],
};

const constants = Object.freeze({
  ...codes,
  ...numbered('NO_FLUSH PARTIAL_FLUSH SYNC_FLUSH FULL_FLUSH FINISH BLOCK'),
  ...numbered('DEFAULT_STRATEGY FILTERED HUFFMAN_ONLY RLE FIXED'),
  ...{ Z_NO_COMPRESSION: 0, Z_BEST_SPEED: 1, Z_BEST_COMPRESSION: 9, Z_DEFAULT_COMPRESSION: -1 },
  ...Object.fromEntries(
    Object.entries(ranges).flatMap(([name, values]) =>
      ['MIN', 'MAX', 'DEFAULT'].map((kind, at) => [`Z_${kind}_${name.toUpperCase()}`, values[at]]),
    ),
  ),
});

/** The names with an underscore are Node's internal ones, which packages such as pngjs use. */
interface Engine extends Transform {
  codec: Codec;
  options: ZlibOptions;
  _chunkSize: number;
  _finishFlushFlag: number;
  _processChunk(input: Uint8Array, flush: number): Buffer;
}

function initialize(
  engine: Engine,
  compresses: boolean,
  format: Format,
  options: ZlibOptions,
): void {
  const option = (name: keyof ZlibOptions, [min, max, usual]: number[]) =>
    checkInteger(
      `options.${name}`,
      Number.isNaN(options[name]) ? usual : (options[name] ?? usual),
      min!,
      max,
    );
  // Zero asks for the size that the header names.
  const windowBits =
    !compresses && format !== 'raw' && options.windowBits === 0
      ? 0
      : option('windowBits', ranges.windowBits);
  const newCodec = () =>
    new Codec(compresses, format, {
      windowBits,
      level: option('level', ranges.level),
      memLevel: option('memLevel', ranges.memLevel),
      strategy: option('strategy', [0, 4, 0]),
      dictionary: options.dictionary && bytesOf(options.dictionary),
    });
  Reflect.apply(Transform, engine, [
    { ...options, flush: undefined, encoding: undefined, objectMode: false },
  ]);
  const _chunkSize = option('chunkSize', ranges.chunk);
  const writeSync = (
    flush: number,
    input: Buffer,
    from: number,
    size: number,
    output: Buffer,
    to: number,
    room: number,
  ) => engine.codec.step(input.subarray(from, from + size), output.subarray(to, to + room), flush);
  Object.assign(engine, {
    codec: newCodec(),
    reset: () => void (engine.codec = newCodec()),
    options: { ...options, flush: option('flush', [0, 5, 0]) },
    _chunkSize,
    _finishFlushFlag: option('finishFlush', [0, 5, finish]),
    _handle: { writeSync, close: () => undefined },
    _outBuffer: Buffer.alloc(_chunkSize),
    _outOffset: 0,
  });
}

/** On an empty chunk that `flush()` has written. */
const flushKind = Symbol('flush');

function transform(
  engine: Engine,
  input: Uint8Array,
  flush: number,
  done: TransformCallback,
): void {
  let failure: Error | undefined;
  try {
    for (const piece of engine.codec.run(input, flush, engine._chunkSize))
      engine.push(bytesOf(piece));
  } catch (error) {
    failure = error as Error;
  }
  defer(done, failure);
}

const methods: ThisType<Engine> = {
  __proto__: Transform.prototype,
  get bytesWritten() {
    return (this as Engine).codec.bytesRead;
  },
  _transform(chunk: Buffer, _: unknown, done: TransformCallback) {
    const isLast = this.writableEnded && this.writableLength === chunk.length;
    transform(
      this,
      chunk,
      isLast ? this._finishFlushFlag : (Reflect.get(chunk, flushKind) ?? this.options.flush!),
      done,
    );
  },
  _flush(done: TransformCallback) {
    transform(this, new Uint8Array(), this._finishFlushFlag, done);
  },
  _processChunk(input: Uint8Array, flush: number) {
    const [pieces, { maxOutputLength = Infinity }] = [[] as Uint8Array[], this.options];
    let size = 0;
    for (const piece of this.codec.run(input, flush, this._chunkSize)) {
      if ((size += piece.length) > maxOutputLength)
        throw nodeError(
          RangeError,
          'ERR_BUFFER_TOO_LARGE',
          `Cannot create a Buffer larger than ${maxOutputLength} bytes`,
        );
      pieces.push(piece);
    }
    return Buffer.concat(pieces);
  },
  flush(kind?: number | (() => void), done = typeof kind === 'function' ? kind : () => undefined) {
    if (this.writableEnded)
      return this.writableFinished ? defer(done) : void this.once('end', done);
    this.write(
      Object.assign(Buffer.alloc(0), { [flushKind]: typeof kind === 'number' ? kind : fullFlush }),
      done,
    );
  },
  close(done?: () => void) {
    if (done) this.once('close', done);
    this.destroy();
  },
};

function exportsFor(name: string, compresses: boolean, format: Format) {
  // Not a class, because packages call it on an object of their own.
  function Stream(this: unknown, options?: ZlibOptions | null): Engine {
    const engine = (this instanceof Stream ? this : Object.create(Stream.prototype)) as Engine;
    initialize(engine, compresses, format, options ?? {});
    return engine;
  }
  Object.setPrototypeOf(Stream.prototype, methods);
  const sync = (data: Data, options?: ZlibOptions) => {
    const engine = Stream.call(undefined, options);
    const buffer = engine._processChunk(bytesOf(data), engine._finishFlushFlag);
    return options?.info ? { buffer, engine } : buffer;
  };
  const withCallback = (data: Data, ...rest: unknown[]) => {
    const done = rest.pop() as (error: unknown, result?: unknown) => void;
    if (typeof done !== 'function') throw wrongType('callback', 'of type function');
    const input = bytesOf(data);
    try {
      defer(done, null, sync(input, rest[0] as ZlibOptions));
    } catch (error) {
      defer(done, error);
    }
  };
  const method = name[0]!.toLowerCase() + name.slice(1);
  return {
    [name]: Stream,
    [`create${name}`]: Stream.bind(undefined),
    [method]: withCallback,
    [`${method}Sync`]: sync,
  };
}

export default {
  ...constants,
  constants,
  codes: {
    ...codes,
    ...Object.fromEntries(Object.entries(codes).map(([name, code]) => [code, name])),
  },
  ...exportsFor('Deflate', true, 'zlib'),
  ...exportsFor('Inflate', false, 'zlib'),
  ...exportsFor('Gzip', true, 'gzip'),
  ...exportsFor('Gunzip', false, 'gzip'),
  ...exportsFor('DeflateRaw', true, 'raw'),
  ...exportsFor('InflateRaw', false, 'raw'),
  ...exportsFor('Unzip', false, 'any'),
};
