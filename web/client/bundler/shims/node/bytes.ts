import { wrongType } from './errors.ts';

export type Data = string | ArrayBufferView | ArrayBufferLike;

/** Returns a Buffer for data in any of the forms that Node accepts. Bytes are not copied. */
export function bytesOf(data: Data, encoding?: BufferEncoding): Buffer {
  if (typeof data === 'string') return Buffer.from(data, encoding);
  if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  if (Object.prototype.toString.call(data).endsWith('ArrayBuffer]')) return Buffer.from(data);
  throw wrongType('data', 'a string or bytes');
}
