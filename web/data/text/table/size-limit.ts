// How large a table may be. Every reader asks before it loads one.

/** A larger table would exhaust a page's memory and take minutes. */
export const tableBytesMax = 64 * 2 ** 20;
/** A workbook's pictures are never unpacked, so its file may be larger. */
export const workbookBytesMax = 4 * tableBytesMax;
export const tableTooLarge = `A table must be at most ${tableBytesMax / 2 ** 20} MiB. For a larger file, use its lines as items and split each line in your code.`;
export const workbookTooLarge = `A workbook must be at most ${workbookBytesMax / 2 ** 20} MiB. Save the sheet as CSV.`;

const zipSignature = [0x50, 0x4b, 3, 4];

export const isWorkbook = (source: Uint8Array | string): source is Uint8Array =>
  typeof source !== 'string' && zipSignature.every((byte, i) => source[i] === byte);

/** Undefined if a table of this size may be read. `head` is its first four bytes or more. */
export function tableSizeError(size: number, head: Uint8Array | string): string | undefined {
  if (isWorkbook(head)) return size > workbookBytesMax ? workbookTooLarge : undefined;
  return size > tableBytesMax ? tableTooLarge : undefined;
}

export const tableFileError = async (file: Blob): Promise<string | undefined> =>
  tableSizeError(file.size, new Uint8Array(await file.slice(0, 4).arrayBuffer()));
