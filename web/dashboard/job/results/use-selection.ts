// The rows that the results card shows: those that pass its filter, in the chosen order.
import { useMemo } from 'react';
import { decidedRows, type DecidedRows } from '../../../client/api/decided-ranges.ts';
import type { Steps } from '../../shell/time-slices.ts';
import type { ShortRow } from './result-row.ts';
import type { Coverage, Demand, ResultStore } from './result-store.ts';
import { filterRows, noFilter, type RowFilter } from './row-filter.ts';
import { sortRows } from './sort-rows.ts';
import { indexColumn, type Column } from './table-columns.ts';
import { useDemand, useDerived } from './use-result-store.ts';

export interface Sorting {
  /** The column's id. */
  readonly column: string;
  readonly descending: boolean;
}

export const byIndex: Sorting = { column: indexColumn.id, descending: false };

export interface Selection {
  /** The items of the table, in its order. */
  readonly items: DecidedRows;
  /** The rows that pass the filter, in the order of their items; empty unless they were needed. */
  readonly rows: readonly ShortRow[];
  /** null if the table needs only the rows in view. */
  readonly coverage: Coverage | null;
  /** Whether `items` and `rows` follow from the present filter, order and results. */
  readonly isCurrent: boolean;
}

const noRows: readonly ShortRow[] = [];

/** Without a filter, an order or `needsRows`, nothing is read, so that a job of any size shows. */
export function useSelection(
  store: ResultStore,
  columns: readonly Column[],
  filter: RowFilter | null,
  sorting: Sorting,
  needsRows: boolean,
): Selection {
  const isPlain = filter === null && sorting.column === byIndex.column && !needsRows;
  const all = isPlain ? undefined : demandOf(columns, filter, sorting);
  useDemand(store, { all });
  function* select(): Steps<{ rows: ShortRow[]; sorted: ShortRow[] } | undefined> {
    if (isPlain) return undefined;
    const rows = yield* filterRows(store.rows(), filter ?? noFilter, columns);
    const column = columns.find(({ id }) => id === sorting.column) ?? indexColumn;
    if (column === indexColumn)
      return { rows, sorted: sorting.descending ? rows.toReversed() : rows };
    return { rows, sorted: yield* sortRows(rows, (row) => column.cellOf(row), sorting.descending) };
  }
  const { value, isCurrent } = useDerived(
    select,
    JSON.stringify([isPlain, filter, sorting]),
    isPlain ? null : store.version,
  );
  const { decided } = store;
  const sorted = isPlain ? undefined : value?.sorted;
  const items = useMemo((): DecidedRows => {
    if (sorted !== undefined)
      return { count: sorted.length, itemAt: (row) => sorted[row]!.result.index };
    const list = decidedRows(decided);
    const isReversed = isPlain && sorting.descending;
    return isReversed ? { ...list, itemAt: (row) => list.itemAt(list.count - 1 - row) } : list;
  }, [sorted, decided, isPlain, sorting.descending]);
  return {
    items,
    rows: value?.rows ?? noRows,
    coverage: all === undefined ? null : store.coverage(all),
    isCurrent: isPlain || isCurrent,
  };
}

function demandOf(
  columns: readonly Column[],
  filter: RowFilter | null,
  sorting: Sorting,
): NonNullable<Demand['all']> {
  const used = [sorting, ...(filter?.conditions ?? [])].map(({ column }) => column);
  const usesInputs = columns.some(({ id, source }) => source === 'input' && used.includes(id));
  return usesInputs || filter?.search ? 'results and inputs' : 'results';
}
