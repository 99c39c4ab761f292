// Finds quotes that are part of a cell's text, as in `"never closed` and `a pipe of 5"`. A parser
// takes everything between two of them for one cell, and so loses rows.
import { excerpt } from '../note-format.ts';
import {
  delimiterOf,
  filledCount,
  rowsSampled,
  type Cells,
  type Grid,
  type MalformedQuote,
} from '../parse-grid.ts';
import { isMissingValue, isNumeric } from '../parse-number.ts';
import type { Separator } from '../separators.ts';
import type { TableQuestion } from '../table-question.ts';

const asText = { value: 'none', words: 'Quotes are ordinary characters' } as const;

export const malformedQuoteQuestion = ({ line, isClosed }: MalformedQuote): TableQuestion => ({
  option: 'quote',
  message: `Line ${line.toLocaleString('en')} has a quoted cell with ${isClosed ? 'text after its closing quote' : 'no closing quote'}. Write a quote inside a cell twice, unless the file never puts quotes around cells.`,
  choices: [asText],
});

/**
 * Asks if the lines of each quoted cell could as well be rows. One cell whose lines could not shows
 * that the file's writer does enclose line breaks in quotes.
 */
export function swallowedRowsQuestion(
  { cells, written, quoted }: Grid,
  separator: Separator,
): TableQuestion | undefined {
  const spanning = new Set([...quoted.keys()].filter((i) => written[i]!.some(hasLineBreak)));
  const [first] = spanning;
  if (first === undefined) return undefined;
  const others = cells.filter((row, i) => !spanning.has(i) && filledCount(row) > 0);
  const fits = fitsAmong(others.slice(0, rowsSampled));
  const mayBeRows = (lines: Cells) => lines.length > 1 && lines.every(fits);
  if (![...spanning].every((i) => mayBeRows(linesAsRows(written[i]!, separator)))) return undefined;
  return {
    option: 'quote',
    message: `Row ${first + 1} has a quoted cell whose lines look like rows of their own: ${excerpt(written[first]!.find(hasLineBreak)!)}. Is it one cell?`,
    choices: [{ value: 'double', words: 'Yes, quotes enclose cells' }, asText],
  };
}

const hasLineBreak = (cell: string) => cell.includes('\n');

/** The rows that result if only the cells with line breaks lose their quotes. */
function linesAsRows(row: readonly string[], separator: Separator): Cells {
  const delimiter = delimiterOf(separator);
  return row
    .map((cell) => (hasLineBreak(cell) ? cell : cell.replaceAll(delimiter, '_')))
    .join(delimiter)
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => line.split(delimiter).map((cell) => cell.trim()));
}

/** Tests whether a row is as wide as most of `rows`, and has numbers where they have. */
function fitsAmong(rows: Cells): (row: readonly string[]) => boolean {
  const widths = rows.map(({ length }) => length).toSorted((a, b) => a - b);
  const width = widths[Math.floor(widths.length / 2)];
  const isNumber = (cell = '') => isNumeric(cell) || isMissingValue(cell);
  const body = rows.filter(({ length }) => length === width).slice(1);
  const numeric = [...(body[0] ?? []).keys()].filter(
    (at) => body.every((row) => isNumber(row[at])) && body.some((row) => isNumeric(row[at]!)),
  );
  return (row) => row.length === (width ?? row.length) && numeric.every((at) => isNumber(row[at]));
}
