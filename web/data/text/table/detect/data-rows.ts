// Which rows below the header are data. A row is left out only on structural evidence or on
// request; any other doubt becomes a question.
import { isMissingValue, isNumeric, parseCellNumber, type DecimalSign } from '../parse-number.ts';
import type { Separator } from '../separators.ts';
import type { ColumnPosition } from './header.ts';
import { rowExcerpt, rowList } from '../note-format.ts';
import { filledCount, rowsSampled, medianFilledCount, type Cells } from '../parse-grid.ts';
import type { TableQuestion } from '../table-question.ts';

const isRule = (row: readonly string[]) =>
  row.every((cell) => /^(?:[-–—=_:+]{3,})?$/.test(cell)) && filledCount(row) > 0;

/**
 * The fence around pasted code, rules above the header, and the borders of Markdown and database
 * output. Rows count from 0.
 */
export function markupRows(
  cells: Cells,
  filled: readonly number[],
  separator: Separator,
): ReadonlySet<number> {
  const isFence = (i: number) => cells[i]!.length === 1 && /^```\w*$/.test(cells[i]![0]!);
  const first = filled.findIndex((i) => !isFence(i) && !isRule(cells[i]!));
  if (first < 0) return new Set();
  const markup = new Set(filled.slice(0, first));
  if (isFence(filled[0]!) && isFence(filled.at(-1)!)) markup.add(filled.at(-1)!);
  if (separator !== '|') return markup;
  const below = filled.filter((i) => cells[i]!.length > 1)[1];
  // Without outer bars, "-|-" is more likely a row of signs than Markdown's delimiter row.
  if (
    below !== undefined &&
    /^(?:(?:\|:?-+:?)+\||:?---+:?(?:\|:?---+:?)+)$/.test(cells[below]!.join('|'))
  )
    markup.add(below);
  for (const i of filled)
    if (cells[i]!.length === 1 && /^[-+=]*[-=]\+[-=][-+=]*$/.test(cells[i]![0]!)) markup.add(i);
  // The row count that psql prints.
  if (/^\(\d+ rows?\)$/.test(cells[filled.at(-1)!]!.join('|'))) markup.add(filled.at(-1)!);
  return markup;
}

const equalsHeader = (row: readonly string[], names: readonly string[]) =>
  names.every((name, i) => name === (row[i] ?? '')) &&
  filledCount(row) === filledCount(names) &&
  filledCount(names) > 1;

/** As in concatenated files. Only a name amid numbers proves that such a row is not data. */
export function repeatedHeaders(
  cells: Cells,
  rows: readonly number[],
  names: readonly string[],
): ReadonlySet<number> {
  const repeated = new Set(rows.filter((i) => equalsHeader(cells[i]!, names)));
  const others = rows.filter((i) => !repeated.has(i));
  return repeated.size > 0 &&
    names.some(
      (name, at) => !isMissingValue(name) && !isNumeric(name) && hasOnlyNumbers(cells, others, at),
    )
    ? repeated
    : new Set();
}

const hasOnlyNumbers = (cells: Cells, rows: readonly number[], at: number) =>
  rows.some((i) => isNumeric(cells[i]![at] ?? '')) &&
  rows.every((i) => isMissingValue(cells[i]![at] ?? '') || isNumeric(cells[i]![at]!));

const totalLabel =
  /^(?:grand |sub-?)?(?:totals?|totale|totaal|sum|suma|summe|gesamt|gesamtsumme|insgesamt|somme|razem|итого|всего|合计|总计|合計|計)(?![\p{L}_])/iu;

interface Suspects {
  /** Rows count from 0. A verified total, if there is one. */
  readonly total: readonly number[];
  /** Labelled like a total, and otherwise like data. */
  readonly labelled: readonly number[];
  readonly question?: TableQuestion;
}

export function suspectRows(
  cells: Cells,
  data: readonly number[],
  names: readonly string[],
  columns: readonly ColumnPosition[],
  sign: DecimalSign,
): Suspects {
  const doubts = new Map<number, string>();
  for (const i of data) {
    if (isRule(cells[i]!)) doubts.set(i, 'a ruled line');
    else if (equalsHeader(cells[i]!, names)) doubts.set(i, 'a repeated header');
  }
  const rows = data.filter((i) => !doubts.has(i));
  // A footnote fills one cell, but so may a row of data.
  const usual = medianFilledCount(cells, rows);
  while (usual > 2 && rows.length > 1 && filledCount(cells[rows.at(-1)!]!) === 1)
    doubts.set(rows.pop()!, 'a footnote');
  if (mayStartWithUnits(cells, rows, columns)) doubts.set(rows.shift()!, 'units');

  const labelled = rows.filter(
    (i) =>
      totalLabel.test(cells[i]!.find((cell) => cell !== '') ?? '') && cells[i]!.some(isNumeric),
  );
  const total: number[] = [];
  if (rows.length > 1 && labelled.at(-1) === rows.at(-1)) {
    const { sums, others, breaksPattern } = totalEvidence(
      cells,
      rows.slice(0, -1),
      cells[rows.at(-1)!]!,
      columns,
      sign,
    );
    if (sums > 0 && others === 0 && breaksPattern) total.push(labelled.pop()!);
    else if (sums > 0 || breaksPattern || /total/i.test(cells[rows.at(-1)!]!.join()))
      doubts.set(labelled.pop()!, 'a total');
  }
  return {
    total,
    labelled,
    ...(doubts.size > 0 && { question: skipQuestion(cells, doubts, total) }),
  };
}

function skipQuestion(
  cells: Cells,
  doubts: ReadonlyMap<number, string>,
  certain: readonly number[],
): TableQuestion {
  const rows = [...doubts.keys()].sort((a, b) => a - b);
  const described = rows
    .slice(0, 3)
    .map((i) => `Row ${i + 1} (${rowExcerpt(cells[i]!)}) may be ${doubts.get(i)}.`);
  const option = (skipped: readonly number[]) => skipped.map((i) => i + 1).sort((a, b) => a - b);
  const pronoun = rows.length === 1 ? 'it' : 'them';
  return {
    option: 'skip',
    message: `${described.join(' ')} ${rows.length === 1 ? 'Is it' : `Are ${rowList(rows)}`} data?`,
    choices: [
      { value: option(certain), words: `Yes, keep ${pronoun}` },
      { value: option([...certain, ...rows]), words: `No, leave ${pronoun} out` },
    ],
  };
}

/** The first row has no number, and a word in a column that has only numbers below it. */
function mayStartWithUnits(
  cells: Cells,
  rows: readonly number[],
  columns: readonly ColumnPosition[],
): boolean {
  const [first, ...rest] = rows.slice(0, rowsSampled);
  if (first === undefined || columns.length < 2) return false;
  return (
    columns.every(
      ({ at }) => isMissingValue(cells[first]![at] ?? '') || hasOnlyNumbers(cells, rest, at),
    ) &&
    !cells[first]!.some(isNumeric) &&
    !cells[first]!.every(isMissingValue)
  );
}

/**
 * Counts the cells after the label that are the sum of their column, and those that are not. Small
 * numbers add up by chance, so a total must also break the table's pattern: its label stands in a
 * column of digits, or it has a gap in a column that has none.
 */
function totalEvidence(
  cells: Cells,
  above: readonly number[],
  row: readonly string[],
  columns: readonly ColumnPosition[],
  sign: DecimalSign,
) {
  const labelAt = row.findIndex((cell) => cell !== '');
  const evidence = { sums: 0, others: 0, breaksPattern: false };
  for (const { at } of columns) {
    const cell = row[at] ?? '';
    const column = above.map((i) => cells[i]![at] ?? '');
    if (at === labelAt) evidence.breaksPattern ||= column.every((other) => /^\d+$/.test(other));
    else if (cell === '') evidence.breaksPattern ||= !column.includes('');
    else {
      const sum = column.reduce(
        (partial, other) => partial + (parseCellNumber(other, sign) ?? 0),
        0,
      );
      const decimals = cell.split(sign)[1]?.length ?? 0;
      const matches =
        Math.abs(sum - (parseCellNumber(cell, sign) ?? NaN)) <=
        0.5 * 10 ** -decimals + 1e-9 * Math.abs(sum);
      if (!matches) evidence.others++;
      else if (sum !== 0 && above.length > 1) evidence.sums++;
    }
  }
  return evidence;
}
