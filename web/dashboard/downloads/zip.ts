// Writes a ZIP without compression, because most files worth saving are compressed already.
// Import this module lazily, to keep fflate out of the first page's bundle.
import { Zip, ZipPassThrough } from 'fflate';

export interface ZipEntry {
  readonly name: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/** The limits of the format without ZIP64. */
export const zipEntriesMax = 65_535;
const zipBytesMax = 0xf000_0000;

/** A fixed date, the earliest that ZIP allows, makes archives reproducible. */
const modifiedAt = new Date(1980, 0, 1);

/**
 * The chunks of the archive, for a Blob. Uses the streaming API, because `zipSync` would copy all
 * data and merge duplicate names.
 * @throws RangeError if the entries exceed the limits of the format
 */
export function zipChunks(entries: readonly ZipEntry[]): Uint8Array<ArrayBuffer>[] {
  if (entries.length > zipEntriesMax)
    throw new RangeError(`A ZIP holds at most ${zipEntriesMax} files.`);
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  let size = 0;
  let failure: Error | null = null;
  // Stored entries are emitted synchronously.
  const zip = new Zip((error, chunk) => {
    failure ??= error;
    if (error !== null) return;
    chunks.push(chunk as Uint8Array<ArrayBuffer>);
    size += chunk.length;
  });
  for (const { name, bytes } of entries) {
    const file = new ZipPassThrough(name);
    file.mtime = modifiedAt;
    zip.add(file);
    if (failure !== null) throw failure;
    file.push(bytes, true);
    if (size > zipBytesMax) throw new RangeError('The files are too large for one ZIP.');
  }
  zip.end();
  return chunks;
}
