// Sizes the pages of a job's input. A donor fetches whole pages, so they are as small as an
// object's number of segments allows.
import { objectSegmentsMax, segmentBytes, segmentBytesMax } from '../../../protocol/limits.ts';

/** For smaller pages, messages and hashes would cost more than they save. */
const pageBytesMin = 128 * 1024;
/** The other pages are a reserve, in case later items are much larger than earlier ones. */
const plannedPages = (3 * objectSegmentsMax) / 4;

export interface PackedSoFar {
  pages: number;
  items: number;
  bytes: number;
}

export function nextPageBytes({ pages, items, bytes }: PackedSoFar, itemsLeft: number): number {
  const share =
    pages < plannedPages
      ? (itemsLeft * (bytes / Math.max(1, items))) / (plannedPages - pages)
      : Infinity;
  return Math.ceil(Math.min(Math.max(pageBytesMin, share), segmentBytesMax / 2));
}

/** Rows repeat their column names, so they may take many times the size of their source. */
export const tablePageBytes = (sourceBytes: number): number =>
  Math.ceil(Math.min(Math.max(pageBytesMin, sourceBytes / 32), segmentBytes));
