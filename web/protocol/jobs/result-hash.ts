import { sha256 } from '@noble/hashes/sha2.js';
import { concatBytes, hexOf } from '../../lib/bytes/bytes.ts';
import { slicePacked, type Packed } from '../../lib/bytes/packed-list.ts';
import type { ResultBlob } from './result-blob.ts';

/**
 * What a `computed` event calls `resultHash`. It is a hash of hashes, so that large results need
 * not be copied just to be hashed.
 */
export const hashOfPacked = ({ ends, bytes }: Packed): string =>
  hexOf(
    sha256(
      concatBytes([
        sha256(new Uint8Array(ends.buffer, ends.byteOffset, ends.byteLength)),
        sha256(bytes),
      ]),
    ),
  );

/** The values of items [first, end), if the blob has them and they match the announced hash. */
export function announcedIn(
  blob: ResultBlob | undefined,
  [first, end]: readonly [number, number],
  resultHash: string,
): Packed | undefined {
  if (blob === undefined || first < blob.first || end > blob.first + blob.values.ends.length)
    return undefined;
  const values = slicePacked(blob.values, first - blob.first, end - blob.first);
  return hashOfPacked(values) === resultHash ? values : undefined;
}
