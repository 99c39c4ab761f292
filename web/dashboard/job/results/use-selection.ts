// The rows that the results card shows: those that pass its filter, in the chosen order.
import { useMemo } from 'react';
import { decidedRows, type DecidedRows } from '../../../client/api/decided-ranges.ts';
import type { Steps } from '../../shell/time-slices.ts';
import type { ShortRow } from './result-row.ts';
import type { Coverage, Demand, ResultStore } from './result-store.ts';
import { filterRows, type RowFilter } from './row-filter.ts';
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
  /** The rows of those items; empty unless they were needed. */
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
  // The sort is the slower step. It comes first, so that typing a filter does not repeat it.
  function* sort(): Steps<readonly ShortRow[] | undefined> {
    if (isPlain) return undefined;
    const rows = Array.from(store.rows());
    const column = columns.find(({ id }) => id === sorting.column) ?? indexColumn;
    if (column === indexColumn) return sorting.descending ? rows.toReversed() : rows;
    return yield* sortRows(rows, (row) => column.cellOf(row), sorting.descending);
  }
  const sorted = useDerived(sort, JSON.stringify([isPlain, sorting]), isPlain || store.version);
  function* select(): Steps<readonly ShortRow[] | undefined> {
    if (sorted.value === undefined || filter === null) return sorted.value;
    return yield* filterRows(sorted.value, filter, columns);
  }
  const selected = useDerived(select, JSON.stringify(filter), sorted.value);
  const rows = isPlain ? undefined : selected.value;
  const { decided } = store;
  const items = useMemo((): DecidedRows => {
    if (rows !== undefined) return { count: rows.length, itemAt: (row) => rows[row]!.result.index };
    const list = decidedRows(decided);
    const isReversed = isPlain && sorting.descending;
    return isReversed ? { ...list, itemAt: (row) => list.itemAt(list.count - 1 - row) } : list;
  }, [rows, decided, isPlain, sorting.descending]);
  return {
    items,
    rows: rows ?? noRows,
    coverage: all === undefined ? null : store.coverage(all),
    isCurrent: isPlain || (sorted.isCurrent && selected.isCurrent),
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
