// The object that lists, for each item of a rerun, its index in the original job: ascending 32-bit
// integers, little-endian, in segments of equal size.
import { FaultError } from '../../lib/outcome.ts';
import { segmentBytes } from '../limits.ts';
import type { Range } from '../schemas.ts';

export const indexBytes = 4;
const indicesPerSegment = segmentBytes / indexBytes;

export function* indexSegments(indices: Uint32Array): Generator<Uint8Array> {
  for (let first = 0; first < indices.length; first += indicesPerSegment) {
    const some = indices.subarray(first, first + indicesPerSegment);
    const view = new DataView(new ArrayBuffer(indexBytes * some.length));
    some.forEach((index, i) => view.setUint32(indexBytes * i, index, true));
    yield new Uint8Array(view.buffer);
  }
}

/** @throws FaultError 'malformed', and what `fetchSegment` throws */
export async function readIndices(
  fetchSegment: (index: number) => Promise<Uint8Array>,
  [first, end]: Range,
): Promise<Uint32Array> {
  const indices = new Uint32Array(end - first);
  for (let item = first; item < end;) {
    const segment = Math.floor(item / indicesPerSegment);
    const { buffer, byteOffset, length } = await fetchSegment(segment);
    const view = new DataView(buffer, byteOffset, length);
    for (; item < Math.min(end, (segment + 1) * indicesPerSegment); item++) {
      const at = indexBytes * (item % indicesPerSegment);
      if (at + indexBytes > length)
        throw new FaultError('malformed', 'The rerun does not list the index of every item.');
      indices[item - first] = view.getUint32(at, true);
    }
  }
  return indices;
}

/** The range of the original job that spans these items of its rerun. */
export const originalRange = (indices: Uint32Array, [first, end]: Readonly<Range>): Range => [
  indices[first] ?? first,
  (indices[end - 1] ?? end - 1) + 1,
];
