// A byte sequence held as a list of buffers, which avoids copying until contiguous bytes are needed.
import { concatBytes } from './bytes.ts';

export type Pieces = readonly Uint8Array[];

export const lengthOf = (pieces: Pieces): number => pieces.reduce((sum, { length }) => sum + length, 0);

/** The bytes in one buffer. Copies unless there is exactly one. */
export const joined = (pieces: Pieces): Uint8Array => (pieces.length === 1 ? pieces[0]! : concatBytes(pieces));

/** The first `size` bytes, as views. */
export function headOf(pieces: Pieces, size: number): Uint8Array[] {
  const head: Uint8Array[] = [];
  for (let at = 0, left = size; at < pieces.length && left > 0; at++) {
    const part = pieces[at]!.subarray(0, left);
    head.push(part);
    left -= part.length;
  }
  return head;
}

/** Splits the bytes into at most `countMax` buffers, of at most `bytesMax` each if possible. They are views, unless there are so many small buffers that they have to be concatenated. */
export function cutPieces(pieces: Pieces, bytesMax: number, piecesMax: number): Uint8Array[] {
  const views = pieces.flatMap((piece) => cut(piece, bytesMax));
  return views.length <= piecesMax ? views : cut(joined(pieces), Math.max(bytesMax, Math.ceil(lengthOf(pieces) / piecesMax)));
}

const cut = (bytes: Uint8Array, bytesMax: number): Uint8Array[] =>
  Array.from({ length: Math.ceil(bytes.length / bytesMax) }, (_, i) => bytes.subarray(i * bytesMax, (i + 1) * bytesMax));

/** Yields chunks of `chunkBytes` bytes, then the remainder. A chunk within one buffer is a view; any other is copied into `scratch`, which later chunks overwrite. */
export function* runsOf(pieces: Pieces, runBytes: number, room: Uint8Array): Iterable<Uint8Array> {
  let left = lengthOf(pieces);
  let at = 0;
  let from = 0;
  while (left > 0) {
    const length = Math.min(runBytes, left);
    let run: Uint8Array | undefined;
    for (let filled = 0; filled < length;) {
      const part = pieces[at]!.subarray(from, from + length - filled);
      if (part.length === length) run = part;
      else room.set(part, filled);
      filled += part.length;
      from += part.length;
      if (from < pieces[at]!.length) continue;
      at++;
      from = 0;
    }
    yield run ?? room.subarray(0, length);
    left -= length;
  }
}
