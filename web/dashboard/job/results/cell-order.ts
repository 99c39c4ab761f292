// The order of a column's cells, whatever their types: numbers, booleans, dates, texts and then
// lists.
import { formatInline } from '../../../data/text/format.ts';

/** What a cell is compared by. A missing value has none. */
export type SortKey = number | bigint | boolean | Date | string | readonly (SortKey | undefined)[];

const collator = new Intl.Collator();
const integer = /^-?\d{1,400}$/;
const decimal = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;

/** Undefined if the text is not a number. An integer is exact, however long it is. */
export function numberOfText(text: string): number | bigint | undefined {
  if (!decimal.test(text)) return undefined;
  return text.length > 15 && integer.test(text) ? BigInt(text) : Number(text);
}

/** All that the page has kept of a cell, as text. */
export function textOf(cell: unknown): string {
  if (typeof cell !== 'object') return cell === undefined ? '' : String(cell as string);
  if (cell === null || cell instanceof Date) return formatInline(cell);
  if (Array.isArray(cell)) return `[${cell.map(textOf).join(', ')}]`;
  const fields = Object.entries(cell).map(([key, value]) => `${key}: ${textOf(value)}`);
  return `{ ${fields.join(', ')} }`;
}

/**
 * Puts its length before each integer, so that "file 9" precedes "file 10". The collator can do
 * that too, but it is then several times slower.
 */
export const textKeyOf = (text: string): string =>
  text.replaceAll(
    /0*(\d+)(\.\d+)?/g,
    (_, digits: string, fraction = '') =>
      `${String(digits.length).padStart(3, '0')}${digits}${fraction}`,
  );

export const isMissing = (cell: unknown): boolean =>
  cell === undefined ||
  cell === null ||
  cell === '' ||
  Number.isNaN(cell instanceof Date ? cell.getTime() : cell);

/** A text that spells a number counts as that number, as a program's output does. */
export function sortKeyOf(cell: unknown): SortKey | undefined {
  if (isMissing(cell)) return undefined;
  if (typeof cell === 'string') return numberOfText(cell) ?? textKeyOf(cell);
  if (typeof cell !== 'object' || cell instanceof Date) return cell as SortKey;
  return Array.isArray(cell) ? cell.map(sortKeyOf) : textKeyOf(textOf(cell));
}

function rankOf(key: SortKey | undefined): number {
  if (typeof key === 'number' || typeof key === 'bigint') return 0;
  if (typeof key === 'string') return 3;
  return typeof key === 'boolean' ? 1 : key instanceof Date ? 2 : key === undefined ? 5 : 4;
}

export function compareKeys(a: SortKey | undefined, b: SortKey | undefined): number {
  const difference = rankOf(a) - rankOf(b);
  if (difference !== 0 || a === b) return difference;
  if (typeof a === 'string') return collator.compare(a, b as string);
  if (!Array.isArray(a)) return a! < b! ? -1 : a! > b! ? 1 : 0;
  const other = b as typeof a;
  for (let i = 0; i < Math.min(a.length, other.length); i++) {
    const order = compareKeys(a[i], other[i]);
    if (order !== 0) return order;
  }
  return a.length - other.length;
}
