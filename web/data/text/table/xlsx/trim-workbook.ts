// Cuts a large workbook down to the parts that `Archive` may unpack, by its ZIP directory alone.

const endSignature = 0x06_05_4b_50;
const entrySignature = 0x02_01_4b_50;
const endBytes = 22;
const entryBytes = 46;
const commentBytesMax = 0xff_ff;
const zip64Marker = 0xff_ff_ff_ff;
/** The offsets of fields in the end record and in a directory entry, from the ZIP specification. */
const endField = { entries: 10, size: 12, start: 16 };
const entryField = {
  packedBytes: 20,
  bytes: 24,
  nameBytes: 28,
  extraBytes: 30,
  commentBytes: 32,
  offset: 42,
};

interface Entry {
  /** The entry's position in the directory. */
  readonly at: number;
  /** The position of the entry's local header in the file. */
  readonly offset: number;
  readonly isNeeded: boolean;
}

const viewOf = async (blob: Blob) => new DataView(await blob.arrayBuffer());

/**
 * Returns a workbook in which parts other than XML, and those of over `partBytesMax`, stay listed
 * but have no data. Returns undefined if the directory is damaged, or has 64-bit fields.
 */
export async function trimWorkbook(file: Blob, partBytesMax: number): Promise<Blob | undefined> {
  const tail = await viewOf(file.slice(Math.max(0, file.size - endBytes - commentBytesMax)));
  let endAt = tail.byteLength - endBytes;
  while (endAt >= 0 && tail.getUint32(endAt, true) !== endSignature) endAt--;
  // Without a directory, the reader reports the damage from any start of the file.
  if (endAt < 0) return file.slice(0, 4);
  const end = new DataView(tail.buffer.slice(endAt));
  const [size, start] = [end.getUint32(endField.size, true), end.getUint32(endField.start, true)];
  if (size > partBytesMax || start === zip64Marker) return undefined;
  const directory = await viewOf(file.slice(start, start + size));
  const entries = entriesOf(directory, partBytesMax).toSorted((a, b) => a.offset - b.offset);
  if (entries.length !== end.getUint16(endField.entries, true)) return undefined;

  const parts = [file.slice(0, 4)];
  let length = 4;
  for (const [index, { at, offset, isNeeded }] of entries.entries()) {
    if (offset === zip64Marker) return undefined;
    directory.setUint32(at + entryField.offset, isNeeded ? length : 0, true);
    if (!isNeeded) {
      directory.setUint32(at + entryField.packedBytes, 0);
      continue;
    }
    parts.push(file.slice(offset, entries[index + 1]?.offset ?? start));
    length += parts.at(-1)!.size;
  }
  end.setUint32(endField.start, length, true);
  return new Blob([...parts, directory, end]);
}

function entriesOf(directory: DataView, partBytesMax: number): Entry[] {
  const entries: Entry[] = [];
  let at = 0;
  while (at + entryBytes <= directory.byteLength) {
    if (directory.getUint32(at, true) !== entrySignature) break;
    const nameEnd = at + entryBytes + directory.getUint16(at + entryField.nameBytes, true);
    const name = new TextDecoder().decode(directory.buffer.slice(at + entryBytes, nameEnd));
    const bytes = directory.getUint32(at + entryField.bytes, true);
    if (bytes === zip64Marker) break;
    const isNeeded = /\.(?:xml|rels)$/i.test(name) && bytes <= partBytesMax;
    entries.push({ at, offset: directory.getUint32(at + entryField.offset, true), isNeeded });
    at =
      nameEnd +
      directory.getUint16(at + entryField.extraBytes, true) +
      directory.getUint16(at + entryField.commentBytes, true);
  }
  return entries;
}
