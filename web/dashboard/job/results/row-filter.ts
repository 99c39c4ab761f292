// Decides which rows of the results table a search and its conditions let through.
import { parseCellNumber } from '../../../data/text/table/parse-number.ts';
import type { Steps } from '../../shell/time-slices.ts';
import { compareKeys, isMissing, numberOfText, textKeyOf, textOf } from './cell-order.ts';
import type { ShortRow } from './result-row.ts';
import { errorColumn, type Column } from './table-columns.ts';

/** Each operator with the number of values that it takes. */
export const operators = {
  is: 1,
  'is not': 1,
  contains: 1,
  '>': 1,
  '≥': 1,
  '<': 1,
  '≤': 1,
  between: 2,
  'is empty': 0,
  'is not empty': 0,
} as const;
export type Operator = keyof typeof operators;

export interface Condition {
  /** The column's id. */
  readonly column: string;
  readonly operator: Operator;
  /** As they were typed. A value that is still empty lets every row through. */
  readonly values: readonly [string, string];
}

export interface RowFilter {
  /** Words that must all occur in the row. `#17` stands for item 17. */
  readonly search: string;
  readonly outcome: 'all' | 'succeeded' | 'failed';
  readonly conditions: readonly Condition[];
}

export const noFilter: RowFilter = { search: '', outcome: 'all', conditions: [] };

const isUsable = ({ operator, values }: Condition) =>
  operators[operator] === 0 || values.slice(0, operators[operator]).some((v) => v.trim() !== '');

/** The filter without the parts that let every row through; null if that leaves nothing. */
export function effectiveFilter({ search, outcome, conditions }: RowFilter): RowFilter | null {
  const filter = { search: search.trim(), outcome, conditions: conditions.filter(isUsable) };
  const isEmpty = filter.search === '' && outcome === 'all' && filter.conditions.length === 0;
  return isEmpty ? null : filter;
}

type RowTest = (row: ShortRow) => boolean;

/** The search covers the columns of inputs and values, and the error. */
export function* filterRows(
  rows: Iterable<ShortRow>,
  { search, outcome, conditions }: RowFilter,
  columns: readonly Column[],
): Steps<ShortRow[]> {
  const searched = [...columns.filter(({ source }) => source !== 'meta'), errorColumn];
  const tests: RowTest[] = [
    ({ result }) => outcome === 'all' || 'error' in result === (outcome === 'failed'),
    ...conditions.map((condition) => conditionTest(condition, columns)),
    ...wordsOf(search).map((word) => wordTest(word, searched)),
  ];
  const found: ShortRow[] = [];
  let seen = 0;
  for (const row of rows) {
    if (tests.every((test) => test(row))) found.push(row);
    if (++seen % 64 === 0) yield;
  }
  return found;
}

export const wordsOf = (search: string): string[] => search.split(/\s+/).filter(Boolean);

/** Matches a text that contains this one, in any case. */
export const patternOf = (text: string): RegExp =>
  new RegExp(text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'), 'iu');

const contains = (column: Column, row: ShortRow, pattern: RegExp) =>
  pattern.test(column.spellingOf?.(row) ?? textOf(column.cellOf(row)));

function wordTest(word: string, columns: readonly Column[]): RowTest {
  const pattern = patternOf(word);
  const item = Number(/^#?(\d+)$/.exec(word)?.[1]);
  return (row) =>
    row.result.index === item || columns.some((column) => contains(column, row, pattern));
}

function conditionTest({ column: id, operator, values }: Condition, columns: readonly Column[]) {
  const column = columns.find((each) => each.id === id);
  const [first, second] = [values[0].trim(), values[1].trim()];
  const pattern = patternOf(first);
  const [toFirst, toSecond] = [comparisonWith(first), comparisonWith(second)];
  const isEqual = (cell: unknown) =>
    typeof cell === 'number' || typeof cell === 'bigint' || cell instanceof Date
      ? toFirst(cell) === 0
      : textOf(cell).toLowerCase() === first.toLowerCase();
  const tests: Record<Operator, (cell: unknown, row: ShortRow) => boolean> = {
    is: isEqual,
    'is not': (cell) => !isEqual(cell),
    contains: (_, row) => column !== undefined && contains(column, row, pattern),
    '>': (cell) => toFirst(cell) > 0,
    '≥': (cell) => toFirst(cell) >= 0,
    '<': (cell) => toFirst(cell) < 0,
    '≤': (cell) => toFirst(cell) <= 0,
    between: (cell) =>
      (first === '' || toFirst(cell) >= 0) && (second === '' || toSecond(cell) <= 0),
    'is empty': isMissing,
    'is not empty': (cell) => !isMissing(cell),
  };
  return (row: ShortRow) => tests[operator](column?.cellOf(row), row);
}

/** Accepts either decimal sign, and digits that are grouped as the page shows them. */
function typedNumber(text: string): number | bigint | undefined {
  // Other spaces separate two numbers, and "1 5" must not become 15.
  const digits = text.replaceAll(/(?<=\d)\s(?=\d{3}(?!\d))|(?<=^[+-])\s/g, '');
  return numberOfText(digits) ?? parseCellNumber(digits, '.') ?? parseCellNumber(digits, ',');
}

/**
 * Compares cells with a typed value: numbers with a number, and dates and texts with a text. Any
 * other pair gives NaN, which is neither less, equal nor greater.
 */
function comparisonWith(typed: string): (cell: unknown) => number {
  const [number, textKey] = [typedNumber(typed), textKeyOf(typed)];
  return (cell) => {
    if (isMissing(cell)) return Number.NaN;
    // A day stands for all of its times, and a year for all of its days.
    if (cell instanceof Date)
      return compareKeys(textKeyOf(cell.toISOString().slice(0, typed.length)), textKey);
    const value = typeof cell === 'string' ? (numberOfText(cell) ?? cell) : cell;
    if (typeof value === 'number' || typeof value === 'bigint')
      return number === undefined ? Number.NaN : compareKeys(value, number);
    const areTexts = typeof value === 'string' && number === undefined;
    return areTexts ? compareKeys(textKeyOf(value), textKey) : Number.NaN;
  };
}
