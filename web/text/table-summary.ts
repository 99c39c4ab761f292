// What a form needs to know of a table. It is small whatever the table's size, so a Worker can do the reading.
import { spread } from '../kernel/lib/spread.ts';
import type { TableOptions } from './table-options.ts';
import { TableError } from './table-rows.ts';
import { readTable, type Table, type TableRow } from './table.ts';

export interface TableSummary extends Pick<Table, 'columns' | 'taken' | 'questions'> {
  /** How many rows are data, and how many the file has. */
  readonly dataRows: number;
  readonly fileRows: number;
  /** The first, the middle and the last row of data. */
  readonly sample: readonly TableRow[];
  /** The rows above the names of the columns. */
  readonly above: readonly (readonly string[])[];
  /** The first and the last rows below the names. */
  readonly preview: readonly PreviewRow[];
}

interface PreviewRow {
  /** As a spreadsheet counts. */
  readonly row: number;
  readonly cells: readonly string[];
  /** null for a row that is left out. */
  readonly values: TableRow | null;
  readonly afterGap: boolean;
}

const firstRows = 5;
const lastRows = 2;

/** A sentence where it is no table. */
export function summarizeTable(source: Uint8Array | string, options: TableOptions): TableSummary | { readonly sentence: string } {
  try {
    const table = readTable(source, options);
    const { columns, taken, questions, rows, cells } = table;
    return {
      columns,
      taken,
      questions,
      dataRows: rows.length,
      fileRows: cells.length,
      sample: spread(rows.length).map((i) => rows[i]!),
      above: cells.slice(0, Math.max(0, taken.header - 1)),
      preview: previewOf(table),
    };
  } catch (error) {
    if (error instanceof TableError) return { sentence: error.message };
    throw error;
  }
}

function previewOf({ taken, rows, lines, cells }: Table): PreviewRow[] {
  const data = lines.map((row, i) => ({ row, values: rows[i]! }));
  const leftOut = taken.skip.filter((row) => row > taken.header && row <= cells.length).map((row) => ({ row, values: null }));
  const all = [...data, ...leftOut].sort((a, b) => a.row - b.row);
  const isShort = all.length <= firstRows + lastRows + 1;
  const shown = isShort ? all : [...all.slice(0, firstRows), ...all.slice(-lastRows)];
  return shown.map(({ row, values }, i) => ({ row, values, cells: cells[row - 1]!, afterGap: !isShort && i === firstRows }));
}
