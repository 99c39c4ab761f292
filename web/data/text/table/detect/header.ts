// Finds the header row of a table, and names its columns.
import { excerpt } from '../note-format.ts';
import { isMissingValue, isNumeric } from '../parse-number.ts';
import type { Separator } from '../separators.ts';
import {
  filledCount,
  rowsSampled,
  TableError,
  medianFilledCount,
  type Cells,
  type Grid,
} from '../parse-grid.ts';
import type { TableQuestion } from '../table-question.ts';

export interface ColumnPosition {
  readonly name: string;
  /** The index of its cell in a row, from 0. */
  readonly at: number;
}

const isYear = (cell: string) => /^(?:1[5-9]|20)\d\d$/.test(cell);
/** Years name columns too. */
const hasNumbers = (row: readonly string[]) => row.some((cell) => isNumeric(cell) && !isYear(cell));

/** Dates, times and booleans. */
const valueForms = [
  /^\d{1,4}[-./]\d\d?[-./]\d{1,4}(?:$|[T ]\d)/,
  /^\d+:\d\d[\d:.]*$/,
  /^(?:true|false)$/i,
];

/** A date may name a column of measurements, but hardly one of dates. */
const resemblesItsColumn = (cell: string, at: number, below: Cells): boolean =>
  valueForms.some((form) => form.test(cell) && below.some((row) => form.test(row[at] ?? '')));

/** Whether the row has no numbers, and a word above a column of numbers. */
export const looksLikeHeader = (row: readonly string[], below: Cells): boolean =>
  !hasNumbers(row) &&
  row.some(
    (cell, at) =>
      !isMissingValue(cell) &&
      !isNumeric(cell) &&
      below.filter((other) => isNumeric(other[at] ?? '')).length * 2 > below.length,
  );

/**
 * R's write.table omits the field above its row names. R and pandas recognise that by the same
 * rule.
 */
export const hasRowNames = (names: readonly string[], rows: Cells): boolean =>
  names.length > 0 &&
  rows.every((row) => row.length === names.length + 1) &&
  rows.some((row) => row.at(-1) !== '');

/** NumPy's savetxt writes its header as a comment: "# a b" or "# a,b". */
export function withoutCommentSign(
  names: readonly string[],
  below: Cells,
  separator: Separator,
): readonly string[] {
  if (!names[0]?.startsWith('#')) return names;
  const data = below.filter((row) => !row[0]?.startsWith('#'));
  if (separator === ' ')
    return names[0] === '#' && data.every((row) => row.length < names.length)
      ? names.slice(1)
      : names;
  // In "# of cells", and in tables with text, the sign more likely means "number".
  const isComment =
    /^# (?!of )/i.test(names[0]) &&
    data.every((row) => row.every((cell) => isNumeric(cell) || isMissingValue(cell)));
  return isComment ? names.with(0, names[0].slice(1).trim()) : names;
}

/** @param filled the indices of the non-empty rows */
export function detectHeader(
  { cells, quoted }: Grid,
  filled: readonly number[],
): { readonly header: number; readonly question?: TableQuestion } {
  const ask = (message: string, values: readonly number[]) => ({
    header: values[0]!,
    question: {
      option: 'header' as const,
      message,
      choices: values.map((value) => ({
        value,
        words:
          value === 0
            ? 'No header: all rows are data'
            : `Row ${value}: ${cells[value - 1]!.filter((cell) => cell !== '').join(', ')}`,
      })),
    },
  });
  const whichRow = 'Which row has the column names?';

  const [top, ...rest] = filled.slice(0, rowsSampled).filter((i) => !cells[i]![0]!.startsWith('#'));
  const body = rest.map((i) => cells[i]!);
  if (top !== undefined && rest[0] === top + 1 && hasRowNames(cells[top]!, body)) {
    const isQuoted = [top, ...rest].every((i) => quoted[i]?.[0] === true);
    const mayBeTitle = looksLikeHeader(body[0]!, body.slice(1));
    if (!mayBeTitle && (isQuoted || (hasNumbers(body[0]!) && !hasNumbers(cells[top]!))))
      return { header: top + 1 };
    if (!mayBeTitle || cells[top]!.length > 1)
      return ask(whichRow, mayBeTitle ? [top + 2, top + 1] : [top + 1, top + 2]);
  }

  // The header is the first row that is about as full as the others: titles fill a cell or two.
  const usual = medianFilledCount(cells, filled);
  // R's write.csv and pandas leave the cell above the row names empty.
  const lacksOnlyFirst = (row: readonly string[]) => row[0] === '' && filledCount(row) + 1 >= usual;
  const at = filled.findIndex(
    (i) => filledCount(cells[i]!) * 2 > usual || lacksOnlyFirst(cells[i]!),
  );
  const [row, below] = [filled[at]!, filled.slice(at + 1, at + 1 + rowsSampled)];
  const [names, next = [], ...others] = [row, ...below].map((i) => cells[i]!) as [
    readonly string[],
    ...Cells,
  ];
  // A comment that contains the separator is as full as a header.
  if (top !== undefined && top > row && looksLikeHeader(cells[top]!, body))
    return ask(whichRow, [top + 1, row + 1]);
  // A row of groups above the names leaves some of them out.
  const hasGaps = next.some((cell, i) => cell !== '' && (names[i] ?? '') === '');
  if (hasGaps && (lacksOnlyFirst(names) ? looksLikeHeader(next, others) : !hasNumbers(next)))
    return ask(whichRow, [below[0]! + 1, row + 1]);
  // Where the cells below a year are years too, it may be one of them.
  const isName = (cell: string, column: number) =>
    !isNumeric(cell) ||
    (quoted[row]?.[column] === true &&
      isNumeric(next[column] ?? '') &&
      quoted[below[0]!]?.[column] !== true) ||
    (isYear(cell) &&
      below.some((i) => (cells[i]![column] ?? '') !== '' && !isYear(cells[i]![column]!)));
  if (names.every(isName))
    return names.some((cell, column) => resemblesItsColumn(cell, column, [next, ...others]))
      ? ask(`Row ${row + 1} looks like the data below it. Does it have the column names?`, [
          0,
          row + 1,
        ])
      : { header: row + 1 };
  // A header with unnamed columns is no fuller than a title.
  const above = at > 0 ? [filled[at - 1]! + 1] : [];
  const isData = below.length === 0 || names.every((cell) => cell === '' || isNumeric(cell));
  return ask(`Row ${row + 1} has numbers. Are they column names?`, [
    ...above,
    ...(isData ? [0, row + 1] : [row + 1, 0]),
  ]);
}

/**
 * Returns the columns that have a name or a value.
 * @throws TableError if a row has cells that belong to no column
 */
export function nameColumns(
  { cells, typed }: Grid,
  data: readonly number[],
  names: readonly string[],
  separator: Separator,
): ColumnPosition[] {
  const counts: number[] = [];
  for (const i of data)
    for (const [at, cell] of cells[i]!.entries())
      if (cell !== '') counts[at] = (counts[at] ?? 0) + 1;
  const named = names.findLastIndex((name) => name !== '') + 1;
  const stray =
    named === 0 ? -1 : counts.findIndex((count, at) => at >= named && count * 2 < data.length);
  if (stray >= 0) {
    const row = data.find((i) => (cells[i]![stray] ?? '') !== '')!;
    const remedy = typed
      ? `Name the column of ${excerpt(cells[row]![stray]!)}, clear that cell, or choose another header row.`
      : `A cell that contains ${separator === '\t' ? 'a tab' : `"${separator}"`} must be quoted.`;
    throw new TableError(
      `Row ${(row + 1).toLocaleString('en')} has ${cells[row]!.findLastIndex((cell) => cell !== '') + 1} cells, but only ${named} columns have names. ${remedy}`,
    );
  }
  // No object may have a key of this name.
  const used = new Set(['__proto__', ...names]);
  const seen = new Set<string>();
  const free = (base: string, number: number): string => {
    const name = `${base}_${number}`;
    return used.has(name) ? free(base, number + 1) : name;
  };
  const columns: ColumnPosition[] = [];
  for (let at = 0; at < Math.max(named, counts.length); at++) {
    const written = names[at] ?? '';
    if (written === '' && counts[at] === undefined) continue;
    const isFree = written !== '' && written !== '__proto__' && !seen.has(written);
    const name = isFree ? written : written === '' ? free('column', at + 1) : free(written, 2);
    seen.add(name);
    used.add(name);
    columns.push({ name, at });
  }
  return columns;
}
