// Decodes delimited text and parses it into a grid of uninterpreted cells.
import Papa from 'papaparse';
import { guessEncodings, type EncodingGuess } from './detect/encoding.ts';
import { encodingOf, linesOf, NotTextError, textIn } from '../split-lines.ts';
import type { Separator } from './separators.ts';
import type { TableQuestion } from './table-question.ts';

export interface OpenedTable {
  readonly grid: Grid;
  readonly format: {
    readonly encoding: string;
    readonly separator: Separator;
    readonly quote?: 'double' | 'none';
    readonly sheet?: string;
  };
  readonly questions: readonly (TableQuestion | undefined)[];
  readonly notes: readonly string[];
}

/** A table that cannot be read. The message names the location and the cause. */
export class TableError extends Error {
  constructor(
    message: string,
    /** Present if setting an option would resolve the error. */
    readonly question?: TableQuestion,
  ) {
    super(message);
  }
}

export type Cells = readonly (readonly string[])[];

/** Row i + 1 of the table, as a spreadsheet counts, is at index i. */
export interface Grid {
  /** What detection and column names use: trimmed, and with composed accents. */
  readonly cells: Cells;
  /** The text that a job gets. */
  readonly written: Cells;
  /** Which cells were quoted or, in a workbook, stored as text. */
  readonly quoted: readonly (readonly boolean[] | undefined)[];
  /** From a workbook, which stores the type of each cell. */
  readonly typed: boolean;
}

export interface MalformedQuote {
  /** The line of the opening quote, from 1. */
  readonly line: number;
  /** If so, text follows the closing quote. */
  readonly isClosed: boolean;
}

/** How many rows detection looks at. */
export const rowsSampled = 500;

export const filledCount = (row: readonly string[]): number =>
  row.reduce((count, cell) => (cell === '' ? count : count + 1), 0);

/** The median number of filled cells. */
export function medianFilledCount(cells: Cells, rows: readonly number[]): number {
  const fills = rows.slice(0, rowsSampled).map((i) => filledCount(cells[i]!));
  return fills.toSorted((a, b) => a - b)[Math.floor(fills.length / 2)] ?? 0;
}

export interface TableText {
  readonly text: string;
  readonly encoding: string;
  /**
   * Candidate encodings, if the file does not declare one. `text` uses the first, unless an
   * encoding was specified.
   */
  readonly readings: readonly EncodingGuess[];
}

/** @throws TableError */
export function tableText(source: Uint8Array | string, encoding: string | undefined): TableText {
  if (typeof source === 'string')
    return { text: linesOf(source).join('\n'), encoding: 'utf-8', readings: [] };
  try {
    const text = textIn(source, encoding);
    return {
      text,
      encoding: encoding ?? encodingOf(source),
      readings: encoding === undefined || encoding.startsWith('utf') ? [] : guessEncodings(source),
    };
  } catch (error) {
    if (error instanceof RangeError) throw new TableError(`Unknown encoding "${encoding}".`);
    if (!(error instanceof NotTextError)) throw error;
    const readings = encoding === undefined ? guessEncodings(source) : [];
    if (readings.length === 0) throw new TableError(error.message);
    return tableText(source, readings[0]!.encoding);
  }
}

/** Reads quotes as enclosing cells. `malformed` locates the first quote that cannot. */
export function parseGrid(
  raw: string,
  separator: Separator,
): { readonly grid: Grid; readonly malformed?: MalformedQuote } {
  const { text, data, wrong } = parsed(raw, separator);
  const grid = gridOf(data, text.includes('"') ? quotedCells(text, data, separator) : []);
  if (wrong === undefined) return { grid };
  const line = text.slice(0, wrong.index).split('\n').length;
  return { grid, malformed: { line, isClosed: wrong.code !== 'MissingQuotes' } };
}

/** Reads quotes as ordinary characters, so that each line is a row. */
export function parseUnquotedGrid(text: string, separator: Separator): Grid {
  const cellsOf = (line: string) =>
    separator === ' ' ? line.trim().split(/ +/) : line.split(delimiterOf(separator));
  return gridOf(text.split('\n').map(cellsOf), []);
}

const gridOf = (written: Cells, quoted: Grid['quoted']): Grid => ({
  cells: written.map(normalized),
  written,
  quoted,
  typed: false,
});

/** No text contains NUL, because the reader of lines refuses it. */
export const delimiterOf = (separator: Separator): string =>
  separator === 'none' ? '\0' : separator;

export const sampleRows = (text: string, separator: Separator): Cells =>
  parsed(text, separator, rowsSampled).data.map(normalized);

export function normalized(row: readonly string[]): readonly string[] {
  const cells = row.map((cell) => composed(cell.trim()));
  // Most rows are unchanged, and need no second copy in memory.
  return cells.every((cell, i) => cell === row[i]) ? row : cells;
}

function parsed(raw: string, separator: Separator, preview = 0) {
  const aligned = withoutAlignment(separator === '|' ? quoteEscapedBars(raw) : raw, separator);
  const parse = (escapeChar: string, text = aligned) => {
    const { data, errors } = Papa.parse<string[]>(text, {
      delimiter: delimiterOf(separator),
      newline: '\n',
      preview,
      escapeChar,
    });
    return { text, data, wrong: errors.find(({ type }) => type === 'Quotes') };
  };
  const standard = parse('"');
  // R's write.table escapes quotes with a backslash. Between spaces, as in "5\" pipe", that is no
  // syntax error.
  if ((standard.wrong !== undefined || separator === ' ') && aligned.includes('\\"')) {
    const escaped = parse('\\');
    if (escaped.wrong === undefined) return escaped;
  }
  if (standard.wrong === undefined || separator === ' ') return standard;
  const enclosed = parse('"', encloseQuotations(aligned, separator));
  return enclosed.wrong === undefined ? enclosed : standard;
}

/**
 * A spreadsheet copies a cell such as `"big" bolt` as it is, where Papa Parse needs it quoted. A
 * cell counts as one only if no later quote could as well be its end.
 */
function encloseQuotations(text: string, separator: Separator): string {
  const delimiter = delimiterOf(separator);
  const [plain, end] = [`[^"\n${delimiter}]`, `(?![^\n${delimiter}])`];
  const wellFormed = `"[^"]*(?:""[^"]*)*" *${end}`;
  // Cells hardly ever hold a tab, so there a cell ends at the next one, whatever its quotes.
  const quotation =
    separator === '\t'
      ? `"${plain}*"[^\n\t]+`
      : `(?:"${plain}*"${plain}+)+${end}(?![^"\n]*${plain}"${end})`;
  return text.replaceAll(
    new RegExp(`(?<![^\n${delimiter}])(?:${wellFormed}|(${quotation}))`, 'g'),
    (cell, bare?: string) => (bare === undefined ? cell : `"${cell.replaceAll('"', '""')}"`),
  );
}

/** Markdown escapes a bar inside a cell with a backslash. Papa Parse needs such a cell quoted. */
function quoteEscapedBars(text: string): string {
  if (!text.includes('\\|') || !/^\|? *:?-+:? *\|[-:| ]*$/m.test(text)) return text;
  return text.replaceAll(/(?:\\\||[^|\n])+/g, (cell) =>
    cell.includes('\\|') ? `"${cell.trim().replaceAll('\\|', '|').replaceAll('"', '""')}"` : cell,
  );
}

/**
 * Removes the spaces that align columns, because Papa Parse sees a quote only at the very start of a
 * cell. Each quoted cell is matched whole, so that its text stays as it is.
 */
function withoutAlignment(text: string, separator: Separator): string {
  if (separator === ' ')
    return text.replaceAll(/(?<![^ \n])("(?:\\"|""|[^"])*")|^ +| +$|( ) +/gm, '$1$2');
  if (separator === 'none' || !text.includes(`${separator} "`)) return text;
  const quotedCell = new RegExp(`(^|[\n${separator}]) *("[^"]*(?:""[^"]*)*")`, 'g');
  return text.replaceAll(quotedCell, '$1$2');
}

/**
 * Papa Parse does not report which cells were quoted, so this follows its cells through the text.
 */
function quotedCells(text: string, rows: Cells, separator: Separator): boolean[][] {
  let at = 0;
  return rows.map((row) =>
    row.map((cell, column) => {
      const isQuoted = text[at] === '"';
      // Each quote inside the cell took two characters, and spaces may follow the closing one.
      const length = isQuoted ? cell.length + cell.split('"').length + 1 : cell.length;
      at = text.indexOf(column === row.length - 1 ? '\n' : separator, at + length) + 1;
      return isQuoted;
    }),
  );
}

/**
 * Normalises accents to NFC, because macOS stores them decomposed and a column name must match
 * either way.
 */
const composed = (text: string): string =>
  !/[\u0300-\u036f]/.test(text)
    ? text
    : text.replaceAll(/\p{L}[\u0300-\u036f]+/gu, (letter) => letter.normalize('NFC'));
