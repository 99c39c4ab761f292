// Edits a zip archive without inflating it. It works only for fflate's archives, which have neither
// comments nor ZIP64 records. The offsets are those of APPNOTE.TXT, 4.3.12 and 4.3.16.
const endBytes = 22;
const [entryCountAt, directorySizeAt, directoryStartAt] = [10, 12, 16];
const headerBytes = 46;
const [nameLengthAt, extraLengthAt, entryStartAt] = [28, 30, 42];

/** Replaces as many entries at the end of `archive` as `replacements` has. */
export function replaceLastEntries(archive: Uint8Array, replacements: Uint8Array): Buffer {
  const [old, added] = [partsOf(archive), partsOf(replacements)];
  const kept = old.headers.slice(0, -added.headers.length);
  const keptBytes = old.headers[kept.length]!.readUInt32LE(entryStartAt);
  for (const header of added.headers)
    header.writeUInt32LE(header.readUInt32LE(entryStartAt) + keptBytes, entryStartAt);
  const directory = Buffer.concat([...kept, ...added.headers]);
  old.end.writeUInt32LE(directory.length, directorySizeAt);
  old.end.writeUInt32LE(keptBytes + added.entries.length, directoryStartAt);
  return Buffer.concat([old.entries.subarray(0, keptBytes), added.entries, directory, old.end]);
}

/**
 * Splits an archive into its entries and copies of its central directory's headers and end record.
 */
function partsOf(archive: Uint8Array) {
  const end = Buffer.from(archive.subarray(-endBytes));
  const directoryStart = end.readUInt32LE(directoryStartAt);
  let rest = Buffer.from(archive.subarray(directoryStart));
  const headers = Array.from({ length: end.readUInt16LE(entryCountAt) }, () => {
    const length = headerBytes + rest.readUInt16LE(nameLengthAt) + rest.readUInt16LE(extraLengthAt);
    const header = rest.subarray(0, length);
    rest = rest.subarray(length);
    return header;
  });
  return { entries: archive.subarray(0, directoryStart), headers, end };
}
