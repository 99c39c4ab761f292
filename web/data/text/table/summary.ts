// Summarises a table for the New job form. The summary is small whatever the table's size, so a
// Worker can do the reading.
import { firstMiddleLast } from '../../../lib/collections/first-middle-last.ts';
import type { TableCell } from '../../values/table-cell.ts';
import { skippedRows } from './skipped-rows.ts';
import type { TableOptions } from './options.ts';
import { TableError } from './parse-grid.ts';
import { openTable, openText } from './open-table.ts';
import { readTable, type Table } from './read-table.ts';
import type { TableQuestion } from './table-question.ts';

export interface TableSummary extends Pick<Table, 'columns' | 'taken' | 'questions' | 'notes'> {
  /** How many rows are data, and how many the file has. */
  readonly dataRows: number;
  readonly fileRows: number;
  /** The first, the middle and the last row of data. */
  readonly sample: readonly (readonly TableCell[])[];
  /** The first and the last rows below the header. */
  readonly preview: readonly PreviewRow[];
}

interface PreviewRow {
  /** The row number, from 1 as in a spreadsheet. */
  readonly row: number;
  readonly cells: readonly string[];
  /** By column; null for a row that is left out. */
  readonly values: readonly TableCell['value'][] | null;
  readonly afterGap: boolean;
}

const firstRows = 5;
const lastRows = 2;

export interface UnreadableTable {
  readonly message: string;
  readonly question?: TableQuestion;
}

export const summarizeTable = (
  source: Uint8Array | string,
  options: TableOptions,
): Promise<TableSummary | UnreadableTable> =>
  openTable(source, options)
    .then((opened) => summaryOf(readTable(opened, options)))
    .catch(unreadable);

/** The synchronous form, for anything but a workbook. */
export function summarizeText(
  source: Uint8Array | string,
  options: TableOptions,
): TableSummary | UnreadableTable {
  try {
    return summaryOf(readTable(openText(source, options), options));
  } catch (error) {
    return unreadable(error);
  }
}

function unreadable(error: unknown): UnreadableTable {
  if (!(error instanceof TableError)) throw error;
  return { message: error.message, ...(error.question && { question: error.question }) };
}

function summaryOf(table: Table): TableSummary {
  const { columns, taken, questions, notes, lines, cells, cellsAt } = table;
  const sample = firstMiddleLast(lines.length).map((i) => cellsAt(lines[i]!));
  return {
    columns,
    taken,
    questions,
    notes,
    dataRows: lines.length,
    fileRows: cells.length,
    sample,
    preview: previewOf(table),
  };
}

function previewOf({ taken, lines, cells, cellsAt }: Table): PreviewRow[] {
  const leftOut = new Set(
    skippedRows(taken.skip).filter((row) => row > taken.header && row <= cells.length),
  );
  const all = [...lines, ...leftOut].sort((a, b) => a - b);
  const isShort = all.length <= firstRows + lastRows + 1;
  const shown = isShort ? all : [...all.slice(0, firstRows), ...all.slice(-lastRows)];
  return shown.map((row, i) => ({
    row,
    values: leftOut.has(row) ? null : cellsAt(row).map(({ value }) => value),
    cells: cells[row - 1]!,
    afterGap: !isShort && i === firstRows,
  }));
}
