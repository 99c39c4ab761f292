// A byte sequence held as a list of buffers, which avoids copying until contiguous bytes are
// needed.
import { concatBytes } from './bytes.ts';

export type BufferList = readonly Uint8Array[];

export const totalLength = (buffers: BufferList): number =>
  buffers.reduce((sum, { length }) => sum + length, 0);

/** The bytes in one buffer. Copies unless there is exactly one. */
export const joinBuffers = (buffers: BufferList): Uint8Array =>
  buffers.length === 1 ? buffers[0]! : concatBytes(buffers);

/** The first `size` bytes, as views. */
export function prefixOf(buffers: BufferList, size: number): Uint8Array[] {
  const head: Uint8Array[] = [];
  for (let at = 0, left = size; at < buffers.length && left > 0; at++) {
    const part = buffers[at]!.subarray(0, left);
    head.push(part);
    left -= part.length;
  }
  return head;
}

/**
 * Splits the bytes into at most `countMax` buffers, of at most `bytesMax` each if possible. They
 * are views, unless there are so many small buffers that they have to be concatenated.
 */
export function splitBuffers(
  buffers: BufferList,
  bytesMax: number,
  countMax: number,
): Uint8Array[] {
  const views = buffers.flatMap((buffer) => cut(buffer, bytesMax));
  return views.length <= countMax
    ? views
    : cut(joinBuffers(buffers), Math.max(bytesMax, Math.ceil(totalLength(buffers) / countMax)));
}

const cut = (bytes: Uint8Array, bytesMax: number): Uint8Array[] =>
  Array.from({ length: Math.ceil(bytes.length / bytesMax) }, (_, i) =>
    bytes.subarray(i * bytesMax, (i + 1) * bytesMax),
  );

/**
 * Yields chunks of `chunkBytes` bytes, then the remainder. A chunk within one buffer is a view; any
 * other is copied into `scratch`, which later chunks overwrite.
 */
export function* fixedChunksOf(
  buffers: BufferList,
  chunkBytes: number,
  scratch: Uint8Array,
): Iterable<Uint8Array> {
  let left = totalLength(buffers);
  let at = 0;
  let from = 0;
  while (left > 0) {
    const length = Math.min(chunkBytes, left);
    let run: Uint8Array | undefined;
    for (let filled = 0; filled < length;) {
      const part = buffers[at]!.subarray(from, from + length - filled);
      if (part.length === length) run = part;
      else scratch.set(part, filled);
      filled += part.length;
      from += part.length;
      if (from < buffers[at]!.length) continue;
      at++;
      from = 0;
    }
    yield run ?? scratch.subarray(0, length);
    left -= length;
  }
}
