// Writes a job's results table as CSV.
import { cellsAsWritten, ResultColumns } from './result-columns.ts';
import type { TableLayout, TableRow } from './result-columns.ts';
import { missingResult } from './missing-result.ts';
import { shownInputOf } from './input-fields.ts';
import { csvLine, type CsvOptions } from './write-csv.ts';

/** Yields the header and a line for each row. `rows` are in input order. */
export function* resultsCsv(
  rows: readonly TableRow[],
  options: TableLayout & CsvOptions = {},
): Generator<string> {
  const table = new ResultColumns(options);
  for (const row of rows) table.add(row);
  const columns = table.list();
  yield csvLine(
    columns.map(({ name }) => name),
    options,
  );
  const isIdentified = options.isDetailed === true || rows.every(({ input }) => input.isFlat);
  for (const row of isIdentified ? rows : withoutGaps(rows))
    yield csvLine(cellsAsWritten(columns, row), options);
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
