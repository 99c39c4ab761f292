// Infers the columns of the results table from its first rows. Pure.
import { isRow } from '../../../data/text/csv/results-table.ts';
import type { ResultRow } from './result-row.ts';

/** More would be too narrow to read. */
const columnsMax = 8;

export interface TableShape {
  /**
   * The input's columns: one ('whole'), one per field of a table row, or 'none' if the input only
   * repeats the item index.
   */
  readonly inputColumns: 'none' | 'whole' | readonly string[];
  /** null if a result is shown in a single column. */
  readonly result: readonly string[] | null;
  /** The numeric, and therefore sortable, columns of `result`. */
  readonly numbers: readonly string[];
}

export const plainShape: TableShape = { inputColumns: 'whole', result: null, numbers: [] };

/** undefined until there is a successful result. */
export function tableShape(
  rows: readonly (readonly [index: number, row: ResultRow])[],
): TableShape | undefined {
  const values = rows.flatMap(([, { result }]) => ('error' in result ? [] : [result.value]));
  if (values.length === 0) return undefined;
  const result = keysOf(values);
  const numbers =
    result?.filter((key) =>
      values.some((value) => isRow(value) && typeof value[key] === 'number'),
    ) ?? [];
  const inputs = rows.map(([, { input }]) => input);
  if (rows.every(([index, { input }]) => input === index))
    return { inputColumns: 'none', result, numbers };
  const inputColumns = keysOf(inputs)?.filter((key) => result?.includes(key) !== true);
  const fits =
    inputColumns !== undefined && inputColumns.length + (result?.length ?? 1) <= columnsMax;
  return {
    inputColumns: fits ? (inputColumns.length === 0 ? 'none' : inputColumns) : 'whole',
    result,
    numbers,
  };
}

function keysOf(values: readonly unknown[]): readonly string[] | null {
  if (!values.every(isRow)) return null;
  const keys = [...new Set(values.flatMap((value) => Object.keys(value)))];
  return keys.length === 0 || keys.length > columnsMax ? null : keys;
}
