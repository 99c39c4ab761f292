// Splits a segment into data slices, and joins them again.

/**
 * Slices are coded in groups of 64 bytes: four lanes of one SIMD register each
 * (xor-schedule.ts).
 */
export const groupBytes = 64;

/**
 * The length of each of the k slices of a `size`-byte segment: a multiple of `groupBytes`, or
 * `size` itself for k = 1 (replication).
 */
export function sliceBytes(size: number, k: number): number {
  return k === 1 ? size : Math.ceil(size / k / groupBytes) * groupBytes;
}

/** The k data slices: views of the segment, or zero-padded copies at its end. */
export function dataSlices(segment: Uint8Array, k: number): Uint8Array[] {
  const length = sliceBytes(segment.length, k);
  return Array.from({ length: k }, (_, index) => {
    const part = segment.subarray(
      Math.min(index * length, segment.length),
      Math.min((index + 1) * length, segment.length),
    );
    if (part.length === length) return part;
    const padded = new Uint8Array(length);
    padded.set(part);
    return padded;
  });
}

/**
 * Joins data slices 0..k-1 into the segment of `size` bytes. A single slice is returned as it is.
 * @throws RangeError if the slice lengths do not match `size`
 */
export function joinSlices(slices: readonly Uint8Array[], size: number): Uint8Array {
  const length = sliceBytes(size, slices.length);
  if (slices.some((slice) => slice.length !== length))
    throw new RangeError(`expected slices of ${length} bytes`);
  if (slices.length === 1) return slices[0]!;
  const segment = new Uint8Array(size);
  for (const [index, slice] of slices.entries()) {
    const at = index * length;
    if (at >= size) break;
    segment.set(at + length <= size ? slice : slice.subarray(0, size - at), at);
  }
  return segment;
}
