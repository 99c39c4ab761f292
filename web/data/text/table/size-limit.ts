// Limits the size of tables. Every reader checks it before loading one.
import { trimWorkbook } from './xlsx/trim-workbook.ts';

/** A larger table would exhaust a page's memory and take minutes. */
export const tableBytesMax = 64 * 2 ** 20;
/** A workbook's pictures are never unpacked, so it only has to fit in one array. */
export const workbookBytesMax = 2 ** 31;
export const tableTooLarge = `A table must be at most ${tableBytesMax / 2 ** 20} MiB. For a larger file, use its lines as items and split each line in your code.`;
export const workbookTooLarge = `A workbook must be at most ${workbookBytesMax / 2 ** 20} MiB. Save the sheet as CSV.`;

const zipSignature = [0x50, 0x4b, 3, 4];

export const isWorkbook = (source: Uint8Array | string): source is Uint8Array =>
  typeof source !== 'string' && zipSignature.every((byte, i) => source[i] === byte);

/**
 * Returns why a table of this size is refused, or undefined if it may be read. `head` is its first
 * four bytes or more.
 */
export function tableSizeError(size: number, head: Uint8Array | string): string | undefined {
  if (isWorkbook(head)) return size > workbookBytesMax ? workbookTooLarge : undefined;
  return size > tableBytesMax ? tableTooLarge : undefined;
}

/** Returns the part of a table's file that has to be read, or why that is too much. */
export async function tablePartOf(file: Blob): Promise<Blob | { readonly message: string }> {
  if (file.size <= tableBytesMax) return file;
  const head = new Uint8Array(await file.slice(0, 4).arrayBuffer());
  const part = (isWorkbook(head) && (await trimWorkbook(file, tableBytesMax))) || file;
  const message = tableSizeError(part.size, head);
  return message === undefined ? part : { message };
}
