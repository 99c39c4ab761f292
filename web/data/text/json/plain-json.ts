// Converts values to plain JSON, for files that other programs read.
import { bytesIn, isNumericArray } from '../../../kernel/lib/bytes/buffer-views.ts';
import { fileBytes, isFile, isPicture } from '../../../kernel/lib/encoding/file-values.ts';

/** A `JSON.stringify` replacer for values that JSON cannot represent. */
export function plainJsonReplacer(_key: string, value: unknown): unknown {
  // NaN and Infinity would both become null, which is indistinguishable from a missing value.
  if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value)))
    return String(value);
  if (Object.is(value, -0)) return minusZero;
  if (value instanceof Map || value instanceof Set || isNumericArray(value)) return [...value];
  if (isFile(value))
    return {
      ...(value.name !== undefined && { name: value.name }),
      type: value.type,
      base64: base64Of(fileBytes(value)!),
    };
  if (isPicture(value)) return { width: value.width, height: value.height, rgba: value.data };
  const bytes = bytesIn(value);
  return bytes === undefined ? value : { base64: base64Of(bytes) };
}

/** JSON allows -0, but `JSON.stringify` writes 0. */
const minusZero = (JSON as { readonly rawJSON?: (text: string) => unknown }).rawJSON?.('-0') ?? 0;

/** Only in Node, where it is a hundred times faster. */
const { Buffer } = globalThis as {
  readonly Buffer?: {
    from(
      buffer: ArrayBufferLike,
      offset: number,
      length: number,
    ): { toString(encoding: 'base64'): string };
  };
};

export function base64Of(data: Uint8Array): string {
  if (Buffer !== undefined)
    return Buffer.from(data.buffer, data.byteOffset, data.length).toString('base64');
  let text = '';
  for (let at = 0; at < data.length; at += 8_190)
    text += String.fromCharCode(...data.subarray(at, at + 8_190));
  return btoa(text);
}

/** @throws Error if the text is not base64 */
export function bytesOfBase64(base64: string): Uint8Array<ArrayBuffer> {
  // `Uint8Array.from` would first make a list of all the characters.
  const text = atob(base64);
  return new Uint8Array(text.length).map((_, at) => text.charCodeAt(at));
}
