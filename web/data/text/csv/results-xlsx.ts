// Writes a job's results table as a workbook. Import this module lazily, because it needs fflate.
import { workbookChunks } from '../table/xlsx/write-workbook.ts';
import type { TableRow } from './result-columns.ts';
import { resultsGrid, type GridLayout } from './results-grid.ts';

/**
 * The input's cells are those that the code got, so that its numbers are numbers here too.
 * @throws RangeError if a spreadsheet cannot hold the table
 */
export const resultsXlsx = (
  rows: readonly TableRow[],
  layout: GridLayout = {},
): Generator<Uint8Array<ArrayBuffer>> =>
  workbookChunks(
    resultsGrid(rows, layout, (columns, row) => columns.map((column) => column.cellOf(row))),
  );
