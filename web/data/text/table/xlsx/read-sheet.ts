// Reads the cells of a worksheet as text.
import { rowList } from '../note-format.ts';
import { normalized, TableError, type Grid } from '../parse-grid.ts';
import { columnName, parseAddress } from './cell-address.ts';
import { plainNumber } from './number-format.ts';
import { plainText, unescaped, type Workbook } from './read-workbook.ts';
import { childOf, isTrue, type XmlElement } from './xml-elements.ts';

const cellsMax = 20_000_000;

interface Cell {
  readonly text: string;
  readonly isString: boolean;
  /** The digits of a whole number for which `text` has an exponent. */
  readonly digits?: string;
}

/** Stops at the first value or formula. */
export function hasData(workbook: Workbook, path: string): boolean {
  for (const cell of workbook.archive.elements(path, 'c'))
    if (hasFormula(cell) || (valueOf(cell, workbook)?.text ?? '') !== '') return true;
  return false;
}

export function readSheet(workbook: Workbook, path: string): { grid: Grid; notes: string[] } {
  // Sparse, as formatted but empty cells often extend to the edge of a sheet.
  const rows: (Cell[] | undefined)[] = [];
  const hidden: number[] = [];
  const results = new Set<string | undefined>();
  let merged: string | undefined;
  let row = -1;
  for (const { name, attributes, children } of workbook.archive.elements(
    path,
    'row',
    'mergeCell',
  )) {
    if (name === 'mergeCell') {
      const [first = '', last = first] = attributes['ref']?.split(':') ?? [];
      if (first.replace(/\D+/, '') !== last.replace(/\D+/, '')) merged ??= first;
      continue;
    }
    // Rows and cells without an address follow the previous one.
    row = attributes['r'] === undefined ? row + 1 : Number(attributes['r']) - 1;
    let column = -1;
    for (const element of children.filter((child) => child.name === 'c')) {
      const address = element.attributes['r'] ?? `${columnName(column + 1)}${row + 1}`;
      [row, column] = parseAddress(address);
      const cell = valueOf(element, workbook);
      if (hasFormula(element)) {
        if (cell === undefined)
          throw new TableError(
            `The formula in cell ${address} has no saved result. Open the workbook in a spreadsheet program and save it again.`,
          );
        results.add(childOf(element, 'v')?.text);
      }
      if (cell !== undefined && cell.text !== '') (rows[row] ??= [])[column] = cell;
    }
    if (isTrue(attributes['hidden']) && rows[row] !== undefined) hidden.push(row);
  }

  const notes: string[] = [];
  if (hidden.length > 0) notes.push(`Hidden or filtered rows are included: ${rowList(hidden)}.`);
  if (merged !== undefined)
    notes.push(`Merged cells such as ${merged} have a value in their first row only.`);
  // Libraries that write workbooks without calculating them store 0.
  if (results.size > 0 && [...results].every((result) => /^0(?:\.0)?$/.test(result ?? '')))
    notes.push(
      'Every formula has the saved result 0. If a script wrote this workbook, recalculate it in a spreadsheet program.',
    );
  return { grid: gridOf(rows), notes };
}

function gridOf(rows: readonly (readonly Cell[] | undefined)[]): Grid {
  const filled = rows.filter((row) => row !== undefined);
  const width = filled.reduce((widest, row) => Math.max(widest, row.length), 0);
  if (filled.length * width > cellsMax)
    throw new TableError(
      `The sheet has values up to column ${columnName(width - 1)}, which makes more than ${cellsMax.toLocaleString('en')} cells. Delete the cells outside the table.`,
    );
  const blank = [''];
  const texts = (textOf: (cell: Cell) => string) =>
    Array.from(rows, (row) =>
      row === undefined
        ? blank
        : Array.from({ length: width }, (_, at) => (row[at] ? textOf(row[at]) : '')),
    );
  const quoted = rows.map((row) => row?.map(({ isString }) => isString));
  return {
    cells: texts(({ text }) => text).map(normalized),
    written: texts(({ text, digits }) => digits ?? text),
    quoted,
    typed: true,
  };
}

function hasFormula(cell: XmlElement): boolean {
  const formula = childOf(cell, 'f');
  return formula !== undefined && (formula.text !== '' || formula.attributes['t'] === 'shared');
}

function valueOf(cell: XmlElement, { strings, formatters }: Workbook): Cell | undefined {
  const { t: type = 'n', s: style = '0' } = cell.attributes;
  const inline = childOf(cell, 'is');
  const stored = childOf(cell, 'v')?.text;
  if (inline !== undefined && (type === 'inlineStr' || stored === undefined))
    return { text: plainText(inline), isString: true };
  if (stored === undefined) return undefined;
  if (type === 'str' || type === 'inlineStr') return { text: unescaped(stored), isString: true };

  const value = stored.trim();
  if (value === '') return undefined;
  if (type === 'b') return { text: isTrue(value) ? 'TRUE' : 'FALSE', isString: false };
  const number = Number(value);
  if (type === 's') {
    const text = strings[number];
    if (text === undefined) throw new Error(`shared string ${value} is missing`);
    return { text, isString: true };
  }
  const isLong = /^-?\d{16,21}$/.test(value);
  // Errors, ISO dates, and ids whose last digits a float would change.
  if (Number.isNaN(number) || (isLong && String(number) !== value))
    return { text: value, isString: true };
  const text = (formatters[Number(style)] ?? plainNumber)(number);
  return { text, isString: false, ...(isLong && text.includes('e') && { digits: value }) };
}
