// Lays out a job's results table as rows of cells, for the writers of CSV and workbooks.
import { shownInputOf } from './input-fields.ts';
import { missingResult } from './missing-result.ts';
import { ResultColumns } from './result-columns.ts';
import type { ResultColumn, TableLayout, TableRow } from './result-columns.ts';

export interface GridLayout extends TableLayout {
  /** The table's columns, if the caller has already inferred them from the rows. */
  readonly inferred?: readonly ResultColumn[];
}

/** Yields the header, and then the cells of each row. `rows` are in input order. */
export function* resultsGrid(
  rows: readonly TableRow[],
  layout: GridLayout,
  cellsOf: (columns: readonly ResultColumn[], row: TableRow) => readonly unknown[],
): Generator<readonly unknown[]> {
  const columns = layout.inferred ?? columnsOf(rows, layout);
  yield columns.map(({ name }) => name);
  const isIdentified = layout.isDetailed === true || rows.every(({ input }) => input.isFlat);
  for (const row of isIdentified ? rows : withoutGaps(rows)) yield cellsOf(columns, row);
}

function columnsOf(rows: readonly TableRow[], layout: TableLayout): ResultColumn[] {
  const table = new ResultColumns(layout);
  for (const row of rows) table.add(row);
  return table.list();
}

/** Where cells may not identify an item, its position must: line i is item i. */
function* withoutGaps(rows: readonly TableRow[]): Generator<TableRow> {
  let next = 0;
  for (const row of rows) {
    while (next < row.result.index)
      yield { input: shownInputOf(undefined), result: missingResult(next++) };
    next++;
    yield row;
  }
}
