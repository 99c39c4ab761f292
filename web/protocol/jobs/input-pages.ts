// Maps the pages of a job's input to segments. A page is one segment, unless its only item is too
// large for that. It then continues in the next segments, which count as having no items.
import { segmentBytesMax } from '../limits.ts';
import { forEachConcurrently } from '../../lib/async/for-each-concurrently.ts';
import { unpack, type Packed } from '../../lib/bytes/packed-list.ts';

/** The size of each segment of a split page, except the last. */
const pieceBytes = 4 * 1024 * 1024;
const piecesInFlight = 3;

export const segmentCountOf = ({ length }: Uint8Array): number =>
  length > segmentBytesMax ? Math.ceil(length / pieceBytes) : 1;

export function* segmentsOfPage(page: Uint8Array): Generator<Uint8Array> {
  if (segmentCountOf(page) === 1) yield page;
  else for (let at = 0; at < page.length; at += pieceBytes) yield page.slice(at, at + pieceBytes);
}

/** The size of the largest split page without its last segment; 0 if no page is split. */
export function largestSplitPageBytes(perSegment: readonly number[]): number {
  let longest = 0;
  let run = 0;
  for (const items of perSegment) {
    run = items === 0 ? run + 1 : 0;
    longest = Math.max(longest, run);
  }
  return longest * pieceBytes;
}

/** Reads the page that begins in segment `first`. Undefined if it is malformed. */
export async function readPage(
  perSegment: readonly number[],
  first: number,
  fetchSegment: (index: number) => Promise<Uint8Array>,
): Promise<Packed | undefined> {
  const pieces = [0];
  while (perSegment[first + pieces.length] === 0) pieces.push(pieces.length);
  if (pieces.length === 1) return unpack(await fetchSegment(first));
  const page = new Uint8Array(pieces.length * pieceBytes);
  let size = 0;
  let isWellFormed = true;
  await forEachConcurrently(pieces, piecesInFlight, async (piece) => {
    const bytes = await fetchSegment(first + piece);
    isWellFormed &&=
      piece === pieces.length - 1 ? bytes.length <= pieceBytes : bytes.length === pieceBytes;
    if (isWellFormed) page.set(bytes, piece * pieceBytes);
    size += bytes.length;
  });
  return isWellFormed ? unpack(page.subarray(0, size)) : undefined;
}
