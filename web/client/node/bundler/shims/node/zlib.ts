// `node:zlib`.
import zlib from 'browserify-zlib';
import { unavailable } from './unavailable.ts';

/** The package accepts only its own Buffer, where Node takes any bytes. */
const takingBytes =
  (method: (...args: unknown[]) => unknown) =>
  (data: unknown, ...rest: unknown[]) =>
    method(
      ArrayBuffer.isView(data)
        ? Buffer.from(data.buffer, data.byteOffset, data.byteLength)
        : Buffer.from(data as string),
      ...rest,
    );

export default {
  ...Object.fromEntries(
    Object.entries(zlib).map(([name, value]) => [
      name,
      /^(?:gzip|gunzip|unzip|deflate|inflate)/.test(name) ? takingBytes(value as never) : value,
    ]),
  ),
  constants: Object.fromEntries(Object.entries(zlib).filter(([name]) => name.startsWith('Z_'))),
  ...unavailable(
    'zlib',
    'brotliCompressSync brotliDecompressSync brotliCompress brotliDecompress createBrotliCompress createBrotliDecompress',
    'Use a package for Brotli, such as brotli-wasm.',
  ),
};
