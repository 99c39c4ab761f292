// Parses numbers in table cells, with either decimal sign and with thousands separators.

export type DecimalSign = '.' | ',';

/** Spreadsheets group thousands in these ways too, whatever the decimal sign. */
const gaps = "'’\u00a0\u2009\u202f";
/**
 * Identifiers that look like numbers stay text: 007, ids with more digits than a number can hold,
 * +491761234567, and ordinals such as "1.".
 */
const shapeOf = (decimal: string, thousands: string) =>
  new RegExp(
    `^(?!\\+\\d{7})([+-]?)(?=[.,]?\\d)(0|[1-9]\\d{0,14}|[1-9]\\d{0,2}([${thousands}${gaps}])\\d{3}(?:\\3\\d{3}){0,3})?(?:[${decimal}](\\d+))?(e[+-]?\\d+)?$`,
    'i',
  );
const shapes: Record<DecimalSign, RegExp> = { '.': shapeOf('.', ','), ',': shapeOf(',', '.') };
const simple = /^-?(?:0|[1-9]\d{0,14})(?:\.\d{1,20})?$/;
/** A fast pre-check, because most cells of a large table are text. */
const mayBe = /^[-+\u2212]?[.,\di\uff0b-\uff19]/i;
const wide = /[\uff0b-\uff19\u2212]/;
const infinite = /^([+-]?)inf(?:inity)?$/i;

/** Undefined if the cell is not a number. */
export function parseCellNumber(cell: string, decimal: DecimalSign): number | undefined {
  if (simple.test(cell) && (decimal === '.' || !cell.includes('.'))) return Number(cell);
  if (!mayBe.test(cell)) return undefined;
  const written = wide.test(cell) ? narrow(cell) : cell;
  const match = shapes[decimal].exec(written);
  if (match === null) {
    const sign = infinite.exec(written)?.[1];
    return sign === undefined ? undefined : sign === '-' ? -Infinity : Infinity;
  }
  const [, sign, integer = '0', thousands, fraction = '0', exponent = ''] = match;
  const value = Number(
    `${sign}${thousands === undefined ? integer : integer.replaceAll(thousands, '')}.${fraction}${exponent}`,
  );
  // An id such as 12E4567 would overflow.
  return !Number.isFinite(value) || (value === 0 && /[1-9]/.test(integer + fraction))
    ? undefined
    : value;
}

/** With either decimal sign. */
export const isNumeric = (cell: string): boolean =>
  parseCellNumber(cell, '.') !== undefined || parseCellNumber(cell, ',') !== undefined;

/**
 * Input methods for Chinese and Japanese type full-width digits, typesetting has a minus of its
 * own.
 */
const narrow = (cell: string): string =>
  cell
    .replaceAll(/[\uff0b-\uff19]/g, (letter) => String.fromCharCode(letter.charCodeAt(0) - 0xfee0))
    .replace('\u2212', '-');

/** Whether the cell is empty or marks a missing value, such as NA. */
export const isMissingValue = (cell: string): boolean =>
  cell === '' || (cell.length < 5 && /^(?:#?n\/?a|nan|null|[-–—.]|\.\.)$/i.test(cell));
