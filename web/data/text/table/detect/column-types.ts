// Infers the types of a table's columns.
import { isMissingValue, parseCellNumber, type DecimalSign } from '../parse-number.ts';
import type { ColumnPosition } from './header.ts';
import { areAddresses, areLists } from './number-lookalikes.ts';
import { excerpt } from '../note-format.ts';
import type { ColumnType } from '../options.ts';
import { TableError, type Grid } from '../parse-grid.ts';

export interface Column extends ColumnPosition {
  readonly type: ColumnType;
  /** Some number in it has a fraction or an exponent. */
  readonly float?: boolean;
  /** What the user may not expect, such as why it is text. */
  readonly note?: string | undefined;
}

/** The data rows of a table, from 0, and what applies to all of its columns. */
export interface TableBody {
  readonly grid: Grid;
  readonly rows: readonly number[];
  readonly sign: DecimalSign;
  /** False if every cell is quoted: then quotes say nothing about types. */
  readonly quotesMarkText: boolean;
}

/** Also accepts leading zeros: in a column declared as numbers, 007 is 7. */
export const parseDeclaredNumber = (cell: string, sign: DecimalSign): number | undefined =>
  parseCellNumber(cell, sign) ?? parseCellNumber(cell.replace(/^([+-]?)0+(?=\d)/, '$1'), sign);

export const parseBoolean = (cell: string): boolean | undefined =>
  /^(?:true|t|yes|y|1)$/i.test(cell)
    ? true
    : /^(?:false|f|no|n|0)$/i.test(cell)
      ? false
      : undefined;

/** @throws TableError if a cell does not have the declared type */
export function typedColumn(
  body: TableBody,
  position: ColumnPosition,
  declared: ColumnType | undefined,
): Column {
  const { grid, sign } = body;
  const cell = (row: number) => grid.cells[row]![position.at] ?? '';
  const present = body.rows.filter((row) => !isMissingValue(cell(row)));
  if (declared === 'number' || declared === 'boolean') {
    const wrong = present.find(
      (row) =>
        (declared === 'number' ? parseDeclaredNumber(cell(row), sign) : parseBoolean(cell(row))) ===
        undefined,
    );
    if (wrong !== undefined) {
      const cause =
        declared === 'number'
          ? nonNumberReason(cell(wrong))
          : 'is not a boolean (true/false, yes/no, T/F, Y/N or 1/0)';
      throw new TableError(
        `In column ${excerpt(position.name)}, ${excerpt(cell(wrong))} in row ${wrong + 1} ${cause}. Correct the cell, or set the type to text.`,
      );
    }
  }
  const { type, note } =
    declared === undefined ? inferType(body, position, present) : { type: declared };
  return {
    ...position,
    type,
    note,
    float:
      type === 'number' && present.some((row) => isFloat(grid.written[row]![position.at]!, sign)),
  };
}

const isFloat = (cell: string, sign: DecimalSign) =>
  (sign === '.' ? /[.\uff0ee]|inf/i : /[,\uff0ce]|inf/i).test(cell);

/** Also with a currency, a unit, or an accountant's negative sign. */
const numberLike = /^[(<>+-]?\p{Sc}? ?-?\d[\d., ]*(?:e[+-]?\d+)?(?:[)-]|[\p{L}\p{Sc}%°/]{0,5})$/iu;

function nonNumberReason(cell: string): string {
  if (/^[+-]?\d{16,}(?:[.,]\d+)?$/.test(cell)) return 'has more than 15 digits';
  return /^[+-]?0\d+$/.test(cell) ? 'has a leading zero' : 'is not a number';
}

/** @param present the rows in which the column has a value */
function inferType(
  { grid, rows, sign, quotesMarkText }: TableBody,
  { name, at }: ColumnPosition,
  present: readonly number[],
): Pick<Column, 'type' | 'note'> {
  const cell = (row: number) => grid.cells[row]![at] ?? '';
  const isQuoted = (row: number) => grid.quoted[row]?.[at] === true;
  const located = (row: number) => `${excerpt(cell(row))} in row ${row + 1}`;
  const text = (cause: string) => ({
    type: 'text' as const,
    note: `Column ${excerpt(name)} is read as text: ${cause}.`,
  });
  const numbers = (caveat: string) => ({
    type: 'number' as const,
    note: `Column ${excerpt(name)} is read as numbers, so ${caveat}.`,
  });
  if (present.length === 0) return { type: 'text' };

  // Existing code compares such CSV cells with strings, so only a workbook's own booleans are
  // converted unasked.
  if (present.every((row) => /^(?:true|false)$/i.test(cell(row))))
    return grid.typed && !present.some(isQuoted)
      ? { type: 'boolean' }
      : text('set its type to boolean to get true and false');

  const written = present.map(cell);
  if (areAddresses(written)) return text(`${located(present[0]!)} looks like an IP address`);
  if (areLists(written))
    return text('its cells look like lists. If they are numbers, set its type to number');

  const values = written.map((each) => parseCellNumber(each, sign));
  const other = present.find((_, i) => values[i] === undefined);
  if (other !== undefined) {
    const numeric = present.filter((row) => numberLike.test(cell(row))).length;
    const causes =
      numeric * 2 >= present.length ? [`${located(other)} ${nonNumberReason(cell(other))}`] : [];
    const missing = rows.find((row) => cell(row) === 'NA' && !isQuoted(row));
    if (missing !== undefined)
      causes.push(`${located(missing)} stays a string, not a missing value`);
    return causes.length > 0 ? text(causes.join('; ')) : { type: 'text' };
  }

  const respelled = present.filter((row, i) => String(values[i]) !== cell(row));
  // A comma in a CSV cell is reason enough for its quotes.
  const isMarked = (row: number) => isQuoted(row) && (grid.typed || !cell(row).includes(','));
  const marked = respelled.find(isMarked);
  if (marked !== undefined && quotesMarkText)
    return text(`${located(marked)} is ${grid.typed ? 'a text cell' : 'quoted'}`);

  const merged = respelled.length > 0 ? firstMerged(present, values, cell) : undefined;
  if (merged !== undefined) {
    const pair = merged.map(located).join(' and ');
    return merged.every(isMarked)
      ? text(`${pair} would be the same number`)
      : numbers(`${pair} are equal`);
  }
  const dash = rows.find((row) => /^[-–—.]+$/.test(cell(row)));
  return dash === undefined ? { type: 'number' } : numbers(`${located(dash)} is a missing value`);
}

/** The first two rows that spell one number differently. */
function firstMerged(
  rows: readonly number[],
  values: readonly unknown[],
  cell: (row: number) => string,
): readonly number[] | undefined {
  const rowByValue = new Map<unknown, number>();
  for (const [i, row] of rows.entries()) {
    const value = values[i];
    const earlier = rowByValue.get(value);
    if (earlier === undefined) rowByValue.set(value, row);
    // Rounding gives both 0.0 and -0.0.
    else if (value !== 0 && cell(earlier) !== cell(row)) return [earlier, row];
  }
  return undefined;
}
