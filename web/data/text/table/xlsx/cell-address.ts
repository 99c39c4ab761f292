// The addresses of a sheet's cells, such as B3.
import { excerpt } from '../note-format.ts';

export const sheetRowsMax = 2 ** 20;

/** "B3" is [2, 1]. */
export function parseAddress(address: string): [row: number, column: number] {
  const [, letters, digits] = /^([A-Z]{1,3})([1-9]\d*)$/i.exec(address) ?? [];
  if (letters === undefined || Number(digits) > sheetRowsMax)
    throw new Error(`${excerpt(address)} is not a cell address`);
  let column = 0;
  for (const letter of letters.toUpperCase()) column = column * 26 + letter.charCodeAt(0) - 64;
  return [Number(digits) - 1, column - 1];
}

/** Column 0 is "A". */
export const columnName = (column: number): string =>
  column < 0
    ? ''
    : columnName(Math.floor(column / 26) - 1) + String.fromCharCode(65 + (column % 26));
