// Writes a job's results as a CSV table: the input columns, then the computed ones.
import type { TableCell } from '../../values/table-cell.ts';
import { cellsOf, rowOf } from '../../values/table-row-codec.ts';
import { csvColumnsOf, csvLine, type CsvOptions } from './write-csv.ts';

type Row = Readonly<Record<string, unknown>>;
/** The fields of a result that are written. */
type WrittenResult = (
  | { readonly value: unknown }
  | { readonly error: { readonly name?: string; readonly message: string } }
) & {
  readonly checked?: string;
};

/** Whether the item fits a table row: a plain object with scalar values. */
export const isRow = (item: unknown): item is Row =>
  typeof item === 'object' &&
  item !== null &&
  Object.getPrototypeOf(item) === Object.prototype &&
  Object.values(item).every((cell) => cell === null || typeof cell !== 'object');

interface InputSource {
  inputs(from: number, max: number): Promise<unknown[]>;
  /** The SDK of an older site lacks it. */
  cells?(from: number, max: number): Promise<(readonly TableCell[] | null)[]>;
}

/**
 * Like `job.inputs`, but table rows keep their cells, so that `resultsTable` can reproduce them as
 * written.
 */
export async function inputsWithCells(
  job: InputSource,
  from: number,
  max: number,
): Promise<unknown[]> {
  const cells = await job.cells?.(from, max).catch(unlessUnsupported);
  if (cells?.every((row) => row !== null)) return cells.map(rowOf);
  return (await job.inputs(from, max)).map((item, i) => (cells?.[i] ? rowOf(cells[i]) : item));
}

/** An older site does not support `cells`. */
function unlessUnsupported(error: unknown): undefined {
  if ((error as { code?: string }).code !== 'not-built') throw error;
  return undefined;
}

/**
 * CSV in chunks: the rows' columns, then an object's keys or `result`, then `error`. `outcomes[i]`
 * belongs to `rows[i]`. A result that only repeats a column, as `{ ...row, sum }` does, is not
 * written twice.
 * @param columns the order of the rows' columns, where it is not that of their keys
 */
export function* resultsTable(
  rows: readonly unknown[],
  outcomes: readonly WrittenResult[],
  columns: readonly string[] = keysOf(rows),
  options: CsvOptions = {},
): Generator<string> {
  const valueOf = (outcome: WrittenResult, key: string) =>
    'error' in outcome ? undefined : (outcome.value as Row)[key];
  const cellOf = (row: unknown, column: string) => (isRow(row) ? row[column] : undefined);
  const keys = csvColumnsOf(
    outcomes.flatMap((outcome) => ('error' in outcome ? [] : [outcome.value])),
  );
  const isNew = (key: string) =>
    !columns.includes(key) ||
    outcomes.some(
      (outcome, i) =>
        !('error' in outcome) && !Object.is(valueOf(outcome, key), cellOf(rows[i], key)),
    );
  const added = keys?.filter(isNew);
  const names: string[] = [...columns];
  const name = (preferred: string, prefix: string): void => {
    if (names.includes(preferred)) name(`${prefix}${preferred}`, prefix);
    else names.push(preferred);
  };
  for (const key of added ?? ['result']) name(key, 'result_');
  name('error', 'item_');
  const isChecked = outcomes.some(({ checked }) => checked !== undefined);
  if (isChecked) name('checked', 'item_');
  yield csvLine(names, options);
  for (const [i, outcome] of outcomes.entries()) {
    const isFailed = 'error' in outcome;
    const written = new Map(cellsOf(rows[i])?.map(({ column, text }) => [column, text]));
    yield csvLine(
      [
        ...columns.map((column) => written.get(column) ?? cellOf(rows[i], column)),
        ...(added?.map((key) => valueOf(outcome, key)) ?? [isFailed ? undefined : outcome.value]),
        // An empty cell would pass for a success.
        isFailed ? outcome.error.message || outcome.error.name : '',
        ...(isChecked ? [outcome.checked] : []),
      ],
      options,
    );
  }
}

function keysOf(rows: readonly unknown[]): string[] {
  const keys = new Set<string>();
  for (const row of rows)
    if (isRow(row))
      for (const key of cellsOf(row)?.map(({ column }) => column) ?? Object.keys(row))
        keys.add(key);
  return [...keys];
}
