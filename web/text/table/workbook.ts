// Reads one sheet of an .xlsx workbook as a grid.
import { unzipSync } from 'fflate';
import { cellRef, readXlsx, type CellValue, type Sheet, type Workbook } from 'hucre/xlsx';
import { excerpt, rowList } from './note-format.ts';
import { normalized, TableError, type OpenedTable } from './parse-grid.ts';
import type { TableQuestion } from './table-question.ts';

const unpackedMiBMax = 64;
const dayMs = 86_400_000;

/** @throws TableError */
export async function openWorkbook(
  bytes: Uint8Array,
  name: string | undefined,
): Promise<OpenedTable> {
  const { sheets, dateSystem } = await parse(bytes);
  const offered = sheets.filter(
    ({ hidden, veryHidden, rows }) =>
      hidden !== true &&
      veryHidden !== true &&
      rows.some((row) => row.some((cell) => cell !== null)),
  );
  const sheet = name === undefined ? offered[0] : sheets.find((each) => each.name === name);
  if (sheet === undefined)
    throw new TableError(
      `The workbook has no ${name === undefined ? 'visible sheet with data' : `sheet named ${excerpt(name)}`}. Its sheets are ${sheets.map((each) => excerpt(each.name)).join(', ')}.`,
    );
  const whichSheet: TableQuestion = {
    option: 'sheet',
    message: 'The workbook has several sheets. Which one is the table?',
    choices: offered.map((each) => ({ value: each.name, words: each.name })),
  };
  // Nothing that is wrong with the first sheet may stand in the way of choosing another.
  if (name === undefined && offered.length > 1)
    throw new TableError(whichSheet.message, whichSheet);

  const written = sheet.rows.map((values, row) =>
    values.map((value, column) => {
      const cell = sheet.cells?.get(`${row},${column}`);
      if (cell?.formula !== undefined && value === null)
        throw new TableError(
          `The formula in cell ${cellRef(row, column)} has no saved result. Open the workbook in a spreadsheet program and save it again.`,
        );
      return cellText(value, cell?.style?.numFmt ?? '', dateSystem === '1904');
    }),
  );
  const quoted = sheet.rows.map((values) =>
    values.map((value) => typeof value === 'string' && value !== ''),
  );
  return {
    grid: { cells: written.map(normalized), written, quoted, typed: true },
    format: { encoding: 'utf-8', separator: ',', sheet: sheet.name },
    questions: offered.length > 1 ? [whichSheet] : [],
    notes: [...notesOn(sheet)],
  };
}

async function parse(bytes: Uint8Array): Promise<Workbook> {
  try {
    // Only the archive's directory is read here, so an oversized workbook is refused before it is
    // unpacked.
    const sizes = new Map<string, number>();
    unzipSync(bytes, {
      filter: ({ name, originalSize }) => {
        sizes.set(name, originalSize);
        return false;
      },
    });
    if (![...sizes.keys()].some((name) => /workbook\d*\.xml$/i.test(name)))
      throw new TableError(
        'The file is a ZIP archive, but not an .xlsx workbook. Unpack it, or save the sheet as .xlsx or CSV.',
      );
    const mebibytes = Math.ceil([...sizes.values()].reduce((sum, size) => sum + size, 0) / 2 ** 20);
    if (mebibytes > unpackedMiBMax)
      throw new TableError(
        `The workbook unpacks to ${mebibytes} MiB, and the limit is ${unpackedMiBMax} MiB. Save the sheet as CSV.`,
      );
    return await readXlsx(bytes, { readStyles: true });
  } catch (error) {
    if (error instanceof TableError) throw error;
    const cause = error instanceof Error ? error.message : String(error);
    throw new TableError(
      `The workbook cannot be read (${cause.slice(0, 200)}). Save it again, or save the sheet as CSV.`,
    );
  }
}

/** The stored value at full precision, not the rounded one that a spreadsheet displays. */
function cellText(value: CellValue, format: string, is1904: boolean): string {
  if (value instanceof Date) return dateText(value, format, is1904);
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE';
  if (typeof value !== 'number') return value ?? '';
  // Postal codes and ids are often numbers that only their format pads with zeros.
  if (/^0(?:(?:\\?-)?0)+$/.test(format) && Number.isSafeInteger(value) && value >= 0)
    return zeroPadded(value, format);
  // In plain digits it would be taken for a long id.
  return Math.abs(value) >= 1e15 ? value.toExponential() : String(value);
}

/** Fills a format such as 00000 or 000-000 from the right. */
function zeroPadded(value: number, format: string): string {
  const digits = String(value).split('');
  const filled = format
    .replaceAll('\\', '')
    .split('')
    .toReversed()
    .map((char) => (char === '0' ? (digits.pop() ?? '0') : char));
  return [...digits, ...filled.toReversed()].join('');
}

/**
 * ISO 8601 without a time zone, as workbooks have none. Times of day and durations are hh:mm:ss.
 */
function dateText(date: Date, format: string, is1904: boolean): string {
  if (Number.isNaN(date.getTime())) return '#NUM!';
  const iso = (ms: number) => new Date(ms).toISOString().replace(/(?:\.000)?Z$/, '');
  const ms = date.getTime();
  // Excel counts a 29 February 1900.
  const elapsed =
    ms - (is1904 ? Date.UTC(1904, 0, 1) : Date.UTC(1899, 11, ms < Date.UTC(1900, 2, 1) ? 31 : 30));
  const hasTime = /[hs]/i.test(format.replaceAll(/"[^"]*"|\[[^\]]*\]|\\./g, ''));
  if (/\[(?:h+|m+|s+)\]/i.test(format) || (hasTime && elapsed >= 0 && elapsed < dayMs)) {
    const hours = String(Math.floor(Math.abs(elapsed) / 3_600_000)).padStart(2, '0');
    return `${elapsed < 0 ? '-' : ''}${hours}${iso(Math.abs(elapsed)).slice('1970-01-01T00'.length)}`;
  }
  // Excel has no negative dates. The programs that write them count from 30 December 1899.
  const text = iso(!is1904 && elapsed < 0 ? ms - dayMs : ms);
  return hasTime ? text : text.replace('T00:00:00', '');
}

function* notesOn({ rowDefs, merges = [], cells }: Sheet): Generator<string> {
  const hidden = [...(rowDefs ?? [])].flatMap(([row, definition]) =>
    definition.hidden === true ? [row] : [],
  );
  if (hidden.length > 0) yield `Hidden or filtered rows are included: ${rowList(hidden)}.`;
  const merged = merges.find(({ startRow, endRow }) => endRow > startRow);
  if (merged !== undefined)
    yield `Merged cells such as ${cellRef(merged.startRow, merged.startCol)} have a value in their first row only.`;
  // Libraries that write workbooks without calculating them store 0.
  const formulas = [...(cells?.values() ?? [])].filter(({ formula }) => formula !== undefined);
  if (formulas.length > 0 && formulas.every(({ value }) => value === 0))
    yield 'Every formula has the saved result 0. If a script wrote this workbook, recalculate it in a spreadsheet program.';
}
