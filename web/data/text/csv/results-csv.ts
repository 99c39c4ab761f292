// Writes a job's results table as CSV.
import { cellsAsWritten, type TableRow } from './result-columns.ts';
import { resultsGrid, type GridLayout } from './results-grid.ts';
import { csvLine, type CsvOptions } from './write-csv.ts';

/** Yields the header and a line for each row. `rows` are in input order. */
export function* resultsCsv(
  rows: readonly TableRow[],
  options: GridLayout & CsvOptions = {},
): Generator<string> {
  for (const cells of resultsGrid(rows, options, cellsAsWritten)) yield csvLine(cells, options);
}
