// Notices where a table that Lull wrote (csv/write-csv.ts) does not read back as the values that it
// was written from. Nothing is undone, because a cell may have been typed that way.
import { isGuarded } from '../../formula-guard.ts';
import { excerpt, rowList } from '../note-format.ts';
import type { Column, TableBody } from './column-types.ts';

const remedy =
  'For exact values, use the job\'s results as input: "Use as input" on its page, { results } or --results-of.';
const namedMax = 8;

interface Loss {
  readonly isIn: (cell: string, column: Column) => boolean;
  readonly effect: string;
}

const escaping: Loss = {
  isIn: isGuarded,
  effect: 'keeps an apostrophe that may only guard against formulas in spreadsheets',
};

/**
 * These losses are reported only for a table of results, because such cells are also common in
 * other tables, where they mean just what they say.
 */
const conversions: readonly Loss[] = [
  { isIn: (cell, { type }) => cell === 'NaN' && type !== 'text', effect: 'is read as null' },
  {
    isIn: (cell, { type }) => type === 'text' && /^(?:NaN|-?Infinity)$/.test(cell),
    effect: 'is read as text, not as a number',
  },
  {
    isIn: (cell) => /^(?:\[.*\]|\{(?:".*)?\})$/s.test(cell),
    effect: 'is read as text, not as a list or an object',
  },
  {
    isIn: (cell) => /^\d{4}-\d\d-\d\dT[\d:]{8}\.\d{3,}Z$/.test(cell),
    effect: 'is read as text, not as a date',
  },
];

export function writtenResultsNotes(body: TableBody, columns: readonly Column[]): string[] {
  // Every table of results has this column.
  const error = columns.findLast(
    ({ name, type }) => type === 'text' && /^(?:item_)*error$/i.test(name),
  );
  const data = columns.filter((column) => column !== error);
  const failed = error ? body.rows.filter((row) => cellAt(body, row, error) !== '') : [];
  const losses = [
    ...describe(body, columns, escaping),
    ...columns
      .filter(({ name }) => isGuarded(name))
      .slice(0, 1)
      .map(({ name }) => `The column name ${excerpt(name)} ${escaping.effect}.`),
    ...(error ? conversions.flatMap((loss) => describe(body, data, loss)) : []),
  ];
  return [
    ...(losses.length > 0 ? [`${losses.join(' ')} ${remedy}`] : []),
    ...(failed.length > 0
      ? [
          `Kept ${rowList(failed)} as data, although column ${excerpt(error!.name)} reports a failure.`,
        ]
      : []),
  ];
}

const cellAt = ({ grid }: TableBody, row: number, { at }: Column) => grid.cells[row]![at] ?? '';

function describe(body: TableBody, columns: readonly Column[], { isIn, effect }: Loss): string[] {
  const [first, ...others] = columns.flatMap((column) => {
    const row = body.rows.find((each) => isIn(cellAt(body, each, column), column));
    return row === undefined ? [] : [{ column, row }];
  });
  if (first === undefined) return [];
  const { column, row } = first;
  const names = others.slice(0, namedMax).map((other) => excerpt(other.column.name));
  const more = others.length > namedMax ? ` and ${others.length - namedMax} more` : '';
  const likewise = others.length === 0 ? '' : `; likewise in ${names.join(', ')}${more}`;
  return [
    `In column ${excerpt(column.name)}, ${excerpt(cellAt(body, row, column))} in row ${row + 1} ${effect}${likewise}.`,
  ];
}
