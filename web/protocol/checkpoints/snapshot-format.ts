// The layout of a stoppable program's saved state, be it full or an increment.
//
//   snapshot = header length, header (all plain data, and the list of pages), pages
import { encodePlain } from '../../lib/encoding/value-codec.ts';

/** The version covers this format, and everything that determines what a machine does next. */
export const snapshotVersion = 1;
export const pageBytes = 4_096;
const lengthBytes = 4;

/**
 * The changed pages of a program's memory or of a file. The other pages are as before, or zero if
 * they are new.
 */
export interface SpaceChange {
  readonly id: number;
  readonly size: number;
  readonly pages: Uint32Array;
}

export interface SnapshotHead {
  readonly version: number;
  /** Whether this is an increment on the previous snapshot. */
  readonly follows: boolean;
  readonly spaces: readonly SpaceChange[];
}

/** Returns the length of a page. The last one of a space may be short. */
export const pageLength = (page: number, size: number): number =>
  Math.min(pageBytes, size - page * pageBytes);

export const changedBytesOf = (spaces: readonly SpaceChange[]): number =>
  spaces.reduce(
    (all, { size, pages }) => pages.reduce((sum, page) => sum + pageLength(page, size), all),
    0,
  );

/** Encodes what precedes the pages: the header's length, and the header. */
export function encodeHead(head: SnapshotHead): Uint8Array<ArrayBuffer> {
  const encoded = encodePlain(head);
  const bytes = new Uint8Array(lengthBytes + encoded.length);
  new DataView(bytes.buffer).setUint32(0, encoded.length, true);
  bytes.set(encoded, lengthBytes);
  return bytes;
}

export function splitSnapshot(snapshot: Uint8Array): Record<'head' | 'data', Uint8Array> {
  const end = lengthBytes + new DataView(snapshot.buffer, snapshot.byteOffset).getUint32(0, true);
  return { head: snapshot.subarray(lengthBytes, end), data: snapshot.subarray(end) };
}
