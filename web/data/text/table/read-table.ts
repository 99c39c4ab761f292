// Reads a table and reports the detected options, so that the user can correct them. Each ambiguity
// becomes a question.
import type { TableCell } from '../../values/table-cell.ts';
import { isMissingValue, type DecimalSign } from './parse-number.ts';
import { detectDecimalSign } from './detect/decimal-sign.ts';
import { nameColumns, hasRowNames, detectHeader, withoutCommentSign } from './detect/header.ts';
import { excerpt, limitNotes, rowExcerpt, rowList } from './note-format.ts';
import { skippedRows } from './skipped-rows.ts';
import type { ColumnType, TableOptions } from './options.ts';
import { markupRows, repeatedHeaders, suspectRows } from './detect/data-rows.ts';
import { filledCount, TableError, type Cells, type Grid, type OpenedTable } from './parse-grid.ts';
import { openTable } from './open-table.ts';
import {
  parseBoolean,
  parseDeclaredNumber,
  typedColumn,
  type TableBody,
  type Column,
} from './detect/column-types.ts';
import { shortRowsQuestion } from './detect/short-rows.ts';
import { writtenResultsNotes } from './detect/written-results.ts';
import type { TableQuestion } from './table-question.ts';

/** Every option, as it was given or detected. */
export type ResolvedTableOptions = OpenedTable['format'] & {
  readonly decimal: DecimalSign;
  readonly fill: boolean;
  readonly header: number;
  readonly skip: NonNullable<TableOptions['skip']>;
  readonly types: Readonly<Record<string, ColumnType>>;
};

export interface ReportedQuestion extends TableQuestion {
  /** Whether the options answer the question. */
  readonly answered: boolean;
}

export interface Table {
  readonly columns: readonly Column[];
  /** The numbers of the data rows, from 1 as in a spreadsheet. */
  readonly lines: readonly number[];
  /** The cells of one of `lines`. */
  readonly cellsAt: (line: number) => TableCell[];
  /** The resolved options. Passing them back reproduces this table. */
  readonly taken: ResolvedTableOptions;
  readonly questions: readonly ReportedQuestion[];
  /** What was left out or left as text without an option saying so. */
  readonly notes: readonly string[];
  /** All rows, also those that are left out. */
  readonly cells: Cells;
}

/** @throws TableError */
export function readTable(opened: OpenedTable, options: TableOptions): Table {
  const { grid, format } = opened;
  const { cells } = grid;
  const layout = layoutOf(opened, options);
  const { header, names, isShifted } = layout;
  const requested = new Set(skippedRows(options.skip));
  const unskipped = layout.rows.filter((i) => !requested.has(i + 1));
  const headings = isShifted ? ['', ...names] : names;
  const positions = nameColumns(grid, unskipped, headings, format.separator);
  const renamed = positions.filter(
    ({ name, at }) => (headings[at] ?? '') !== '' && headings[at] !== name,
  );
  const declared = new Map(Object.entries(options.types ?? {}));
  const quotesMarkText =
    grid.typed ||
    unskipped.some((i) =>
      cells[i]!.some((cell, at) => grid.quoted[i]?.[at] !== true && !isMissingValue(cell)),
    );
  const candidates = positions.filter(({ name }) => declared.get(name) !== 'text');
  const decimal = grid.typed
    ? undefined
    : detectDecimalSign({ grid, rows: unskipped, quotesMarkText }, candidates, format.separator);
  const sign = decimal === undefined ? '.' : (options.decimal ?? decimal.sign);

  const suspects = suspectRows(cells, layout.rows, names, positions, sign);
  const { total, labelled } =
    options.skip === undefined ? suspects : { total: [] as number[], labelled: [] };
  const rows = unskipped.filter((i) => !total.includes(i));
  if (rows.length === 0)
    throw new TableError(
      'The table has a header but no data rows. If that row is data, set the header to 0.',
    );

  const body = { grid, rows, sign, quotesMarkText };
  const columns = positions.map((place) => typedColumn(body, place, declared.get(place.name)));
  if (grid.typed && options.decimal === ',') refuseTextDecimals(body, columns);
  const types = Object.fromEntries(columns.map(({ name, type }) => [name, type]));
  const unknown = [...declared.keys()].filter((name) => !Object.hasOwn(types, name));
  const firstRow = header === 0 ? rows[0]! : header - 1;
  const dialect = {
    padded: isPadded(grid, firstRow, /^\s|\s$/),
    paddedInQuotes: isPadded(grid, firstRow, /^\s.*\s$/s),
    decimalCommas: sign === ',' && format.separator !== ',',
  };
  const skip = options.skip === 'none' ? 'none' : [...requested, ...total.map((i) => i + 1)];
  const questions = [
    ...opened.questions,
    layout.question,
    decimal?.question,
    suspects.question,
    shortRowsQuestion(cells, rows, headings, positions),
  ];
  const inferred =
    options.decimal === undefined ? columns.filter(({ type }) => type === 'number') : [];
  return {
    columns,
    lines: rows.map((i) => i + 1),
    cellsAt: (line) => columns.map((column) => cellOf(body, line - 1, column, dialect)),
    taken: { ...format, fill: options.fill ?? false, decimal: sign, header, skip, types },
    questions: questions
      .filter((question) => question !== undefined)
      .map((question) => ({
        ...question,
        answered: (options[question.option] ?? false) !== false,
      })),
    notes: limitNotes([
      ...opened.notes,
      ...layout.notes,
      ...writtenResultsNotes(body, columns),
      ...total.map(
        (i) => `Left out row ${i + 1} (${rowExcerpt(cells[i]!)}): it is the sum of the rows above.`,
      ),
      ...labelled
        .slice(0, 1)
        .map(
          (i) =>
            `Kept ${rowList(labelled)} as data, although ${rowExcerpt(cells[i]!)} is labelled like a total.`,
        ),
      ...(isShifted
        ? [
            `The header is one field short, so the first column is read as row names: ${excerpt(columns[0]!.name)}.`,
          ]
        : []),
      ...renamed.map(
        ({ name, at }) =>
          `Column ${at + 1} is renamed to ${excerpt(name)}: the name ${excerpt(headings[at]!)} is taken.`,
      ),
      ...unknown.map((name) => `A type is set for ${excerpt(name)}, but there is no such column.`),
      ...columns.flatMap(({ note }) => note ?? []),
      ...inferred.flatMap(({ name }) => decimal?.notes?.get(name) ?? []),
    ]),
    cells,
  };
}

/**
 * For callers that cannot ask.
 * @throws TableError, with its `question` if the table is ambiguous
 */
export async function readUnambiguousTable(
  source: Uint8Array | string,
  options: TableOptions,
): Promise<Table> {
  const table = readTable(await openTable(source, options), options);
  const question = table.questions.find(({ answered }) => !answered);
  if (question !== undefined) throw new TableError(question.message, question);
  return table;
}

/**
 * The header, and the rows below it (from 0) that are neither empty, markup nor a repeated header.
 */
function layoutOf({ grid, format }: OpenedTable, options: TableOptions) {
  const { cells } = grid;
  const all = [...cells.keys()];
  const filled = all.filter((i) => filledCount(cells[i]!) > 0);
  if (filled.length === 0) throw new TableError('The table is empty.');
  const markup = markupRows(cells, filled, format.separator);
  const found = detectHeader(
    grid,
    filled.filter((i) => !markup.has(i)),
  );
  const header = options.header ?? found.header;
  if (!Number.isInteger(header) || header < 0 || header > cells.length)
    throw new TableError(`The header cannot be row ${header}: the table has ${cells.length} rows.`);
  const written = cells[header - 1] ?? [];
  const keepsName =
    grid.typed ||
    grid.quoted[header - 1]?.[0] === true ||
    Object.hasOwn(options.types ?? {}, written[0] ?? '');
  const names = keepsName
    ? written
    : withoutCommentSign(written, cells.slice(header), format.separator);

  // In a table of one column, "" is how CSV writers tell a missing value from a blank line.
  const isEmpty = (i: number) =>
    filledCount(cells[i]!) === 0 &&
    !(names.length <= 1 && cells[i]!.length === 1 && grid.quoted[i]?.[0] === true);
  const empty = all.filter(
    (i) =>
      i >= header && isEmpty(i) && (i < filled.at(-1)! || (!grid.typed && cells[i]!.length > 1)),
  );
  // Unlike a blank line, such a row has a missing value for each column.
  const allMissing = new Set(
    empty.filter((i) => grid.typed || cells[i]!.length > 1 || cells[filled.at(-1)!]!.length === 1),
  );
  const keepsEmpty = options.skip === 'none';
  const below = all.filter(
    (i) => i >= header && (!isEmpty(i) || (keepsEmpty && allMissing.has(i))) && !markup.has(i),
  );
  const repeated = repeatedHeaders(cells, below, names);
  const rows = below.filter((i) => !repeated.has(i));
  const requested = new Set(skippedRows(options.skip));
  const isShifted = hasRowNames(
    names,
    rows.filter((i) => !requested.has(i + 1) && !isEmpty(i)).map((i) => cells[i]!),
  );

  const titles =
    options.header === undefined ? filled.filter((i) => i < header - 1 && !markup.has(i)) : [];
  const leftOut = (some: readonly number[], cause: string) =>
    some.length === 0 ? [] : [`Left out ${rowList(some)}: ${cause}.`];
  const notes = [
    ...leftOut(titles, `above the header (${rowExcerpt(cells[titles[0] ?? 0]!)})`),
    ...leftOut(
      filled.filter((i) => markup.has(i)),
      'table markup',
    ),
    ...leftOut([...repeated], 'repeated header'),
    ...leftOut(
      empty.filter((i) => !allMissing.has(i)),
      'empty',
    ),
    ...leftOut(keepsEmpty ? [] : [...allMissing], 'empty (skip "none" keeps such rows)'),
    ...(names !== written && names.length === written.length
      ? [`The header is read as a comment, so the first column is ${excerpt(names[0]!)}.`]
      : []),
  ];
  return { header, names, rows, isShifted, notes, question: found.question };
}

/** A workbook is always read with decimal points, which would turn the text "1,234" into 1234. */
function refuseTextDecimals({ grid, rows }: TableBody, columns: readonly Column[]): void {
  for (const { name, at } of columns.filter(({ type }) => type === 'number')) {
    const row = rows.find(
      (i) => grid.quoted[i]?.[at] === true && /[.,]\d/.test(grid.cells[i]![at]!),
    );
    if (row !== undefined)
      throw new TableError(
        `In column ${excerpt(name)}, row ${row + 1} has a number stored as text, and the decimal option does not apply to workbooks. Convert it to a number, or save the sheet as CSV.`,
      );
  }
}

/**
 * Spaces beside the column names show that spaces beside cells are layout, as in "a, b" and in
 * Markdown. @param spaces matches a name that has them
 */
function isPadded({ written, cells, typed }: Grid, row: number, spaces: RegExp): boolean {
  const padded = written[row]!.filter((cell) => spaces.test(cell)).length;
  return !typed && padded > 0 && padded * 2 >= filledCount(cells[row]!);
}

/**
 * Conventions of the whole file. Like its separator, they do not carry over to the output, which is
 * plain CSV with decimal points.
 */
interface Dialect {
  readonly padded: boolean;
  /** A writer that puts spaces on both sides of each cell does so before it adds quotes. */
  readonly paddedInQuotes: boolean;
  readonly decimalCommas: boolean;
}

function cellOf(
  { grid, sign }: TableBody,
  row: number,
  { name, at, type, float }: Column,
  { padded, paddedInQuotes, decimalCommas }: Dialect,
): TableCell {
  const cell = grid.cells[row]![at] ?? '';
  const written = grid.written[row]![at] ?? '';
  const isQuoted = grid.quoted[row]?.[at] === true;
  const text = (isQuoted ? paddedInQuotes : padded) ? written.trim() : written;
  if (type === 'text') return { column: name, value: text || null, text, float: false };
  const value = (type === 'number' ? parseDeclaredNumber(cell, sign) : parseBoolean(cell)) ?? null;
  const digits =
    decimalCommas && typeof value === 'number' ? text.replaceAll('.', '').replace(',', '.') : text;
  return { column: name, value, text: digits, float: float === true && value !== null };
}
