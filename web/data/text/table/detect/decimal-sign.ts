// Infers the decimal sign of a table. Weak evidence becomes a question, and an inference that may
// surprise becomes a note.
import { isMissingValue, isNumeric, parseCellNumber, type DecimalSign } from '../parse-number.ts';
import type { Separator } from '../separators.ts';
import type { ColumnPosition } from './header.ts';
import {
  areAddresses,
  areLists,
  mayBePairs,
  mayBeRareLists,
  provesSign,
} from './number-lookalikes.ts';
import { excerpt } from '../note-format.ts';
import type { TableBody } from './column-types.ts';
import type { TableQuestion } from '../table-question.ts';

/** A cell whose value depends on the sign, and what its column says about the sign. */
interface Evidence {
  readonly kind: DecimalSign | 'both' | 'pairs';
  readonly cell: string;
  readonly name: string;
  readonly row: number;
  /** All numbers of the column. */
  readonly numbers: readonly string[];
}

interface Decimal {
  readonly sign: DecimalSign;
  readonly question?: TableQuestion;
  /** By column name. They apply if the column is read as numbers. */
  readonly notes?: ReadonlyMap<string, string>;
}

export function detectDecimalSign(
  body: Omit<TableBody, 'sign'>,
  columns: readonly ColumnPosition[],
  separator: Separator,
): Decimal {
  const all = columns.flatMap((column) => evidenceIn(body, column, separator) ?? []);
  const [point, comma, both, pairs] = ['.', ',', 'both', 'pairs'].map((wanted) =>
    all.find(({ kind }) => kind === wanted),
  );
  if (point && (comma ?? pairs)) return both ? ask(both) : ask(point, comma ?? pairs);
  if (pairs && !comma) return ask(pairs, both);

  const sign = comma ? ',' : '.';
  const usual = separator === ';' ? ',' : [',', ' ', 'none'].includes(separator) ? '.' : undefined;
  const doubtful = all.find(({ kind, cell }) => {
    if (kind !== 'both') return false;
    if (!point && !comma) return usual !== '.' || cell.includes(',');
    // Another column cannot turn the format's usual decimal sign into a thousands separator.
    return usual !== undefined && usual !== sign && cell.includes(usual);
  });
  if (doubtful) return ask(doubtful);

  // 7,2 may be a list and 7.2 a version: too little to multiply another cell by a thousand.
  const isProven = all.some(({ kind, numbers }) => kind === sign && numbers.some(provesSign));
  const grouped = all.find(({ cell }) => !cell.includes(sign));
  if (grouped && !isProven && !(sign === '.' && usual === '.')) return ask(grouped);

  const mayBeLists = (numbers: readonly string[]) =>
    mayBePairs(numbers) || (!isProven && !numbers.some((cell) => cell.startsWith('0,')));
  const notes = all
    .filter(
      ({ cell, numbers }) =>
        !cell.includes(sign) || (sign === ',' && (usual !== ',' || mayBeLists(numbers))),
    )
    .map(({ name, cell }) => {
      const reading = `In column ${excerpt(name)}, ${excerpt(cell)} is read as ${parseCellNumber(cell, sign)}.`;
      return [
        name,
        `${reading} If that is wrong, set the decimal sign, or set the type to text.`,
      ] as const;
    });
  return { sign, notes: new Map(notes) };
}

function evidenceIn(
  { grid, rows, quotesMarkText }: Omit<TableBody, 'sign'>,
  { name, at }: ColumnPosition,
  separator: Separator,
): Evidence | undefined {
  const cellAt = (row: number) => grid.cells[row]![at] ?? '';
  const row = rows.findLast(
    (i) => parseCellNumber(cellAt(i), '.') !== parseCellNumber(cellAt(i), ','),
  );
  if (row === undefined) return undefined;
  const cell = cellAt(row);
  // R's write.csv2 quotes text such as "1.2".
  if (quotesMarkText && grid.quoted[row]?.[at] === true && !cell.includes(',') && separator === ';')
    return undefined;

  const present = rows.map(cellAt).filter((each) => !isMissingValue(each));
  const numbers = present.filter(isNumeric);
  // A few other cells may be units or footnotes, but 1,2,3 or 1.2.3 shows a column of lists or
  // versions.
  const hasSequences =
    numbers.length < present.length &&
    present.some((each) => /^\d+(?:[.,]\d+){2,}$/.test(each) && !isNumeric(each));
  if (
    numbers.length * 2 <= present.length ||
    hasSequences ||
    areAddresses(numbers) ||
    areLists(numbers)
  )
    return undefined;

  const example = { cell, name, row: row + 1, numbers };
  if ((separator !== ';' && mayBePairs(numbers)) || (separator === ',' && mayBeRareLists(numbers)))
    return { ...example, kind: 'pairs' };
  const [sign, second] = (['.', ','] as const).filter((candidate) =>
    numbers.every((each) => parseCellNumber(each, candidate) !== undefined),
  );
  if (sign === undefined) return undefined;
  if (second) return { ...example, kind: 'both' };
  // A cell that would be read as thousands is the one to show.
  const shown =
    rows.find((i) => !cellAt(i).includes(sign) && /[.,]/.test(cellAt(i)) && isNumeric(cellAt(i))) ??
    row;
  return { ...example, kind: sign, cell: cellAt(shown), row: shown + 1 };
}

function ask(shown: Evidence, other?: Evidence): Decimal {
  const words = (sign: DecimalSign, { cell }: Evidence) =>
    `"${cell}" is ${parseCellNumber(cell, sign) ?? 'text'}`;
  const choice = (value: DecimalSign) => ({
    value,
    words: `${value === '.' ? 'A point' : 'A comma'}: ${words(value, shown)}${other === undefined ? '' : `, ${words(value, other)}`}`,
  });
  return {
    sign: '.',
    question: {
      option: 'decimal',
      message: `Row ${shown.row.toLocaleString('en')} has "${shown.cell}" in the column "${shown.name}"${other === undefined ? '' : `, row ${other.row.toLocaleString('en')} has "${other.cell}" in "${other.name}"`}. Which is the decimal sign?`,
      choices: [choice('.'), choice(',')],
    },
  };
}
