// Several byte strings packed into one: u32 count, count x u32 end offsets (relative to the
// payload), payload. All little-endian. Pages of item inputs have this form, so that a part can
// take its items out of a segment without decoding the rest.
import { concatBytes } from './bytes.ts';

export interface Packed {
  readonly ends: Uint32Array;
  readonly bytes: Uint8Array;
}

/** What precedes the payload, for parts of these sizes. */
export function packedHeader(sizes: readonly number[]): Uint8Array {
  const header = new DataView(new ArrayBuffer(4 + 4 * sizes.length));
  header.setUint32(0, sizes.length, true);
  let end = 0;
  sizes.forEach((size, i) => header.setUint32(4 + 4 * i, (end += size), true));
  return new Uint8Array(header.buffer);
}

export const pack = (parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> =>
  concatBytes([packedHeader(parts.map(({ length }) => length)), ...parts]);

/** undefined if the bytes do not have this form. The payload is a view, not a copy. */
export function unpack(buffer: Uint8Array): Packed | undefined {
  if (buffer.length < 4) return undefined;
  const view = new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
  const count = view.getUint32(0, true);
  if (buffer.length < 4 + 4 * count) return undefined;
  const ends = new Uint32Array(count);
  let last = 0;
  for (let i = 0; i < count; i++) {
    const end = view.getUint32(4 + 4 * i, true);
    if (end < last) return undefined;
    ends[i] = last = end;
  }
  const bytes = buffer.subarray(4 + 4 * count);
  return last === bytes.length ? { ends, bytes } : undefined;
}

/**
 * Items [first, end) of a packed run, with offsets that start at 0 again. The payload is a view,
 * not a copy.
 */
export function slicePacked(packed: Packed, first: number, end: number): Packed {
  const from = first === 0 ? 0 : packed.ends[first - 1]!;
  const to = end === 0 ? 0 : packed.ends[end - 1]!;
  return {
    ends: packed.ends.slice(first, end).map((value) => value - from),
    bytes: packed.bytes.subarray(from, to),
  };
}
