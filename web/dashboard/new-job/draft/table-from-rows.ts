// The rows of an earlier job as a pasted table. As JSON they would lose their spelling, floats and
// column order.
import type { TableCell } from '../../../data/values/table-cell.ts';
import { parseCellNumber } from '../../../data/text/table/parse-number.ts';
import type { ColumnType } from '../../../data/text/table/options.ts';
import { readUnambiguousTable } from '../../../data/text/table/read-table.ts';
import { encodeRow } from '../../../data/values/table-row-codec.ts';
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { textInput, type InputDraft } from './input-draft.ts';

/** Undefined if the text would be read as other cells. */
export async function tableDraft(rows: readonly (readonly TableCell[])[]) {
  const draft = pastedTable(rows);
  const table = await readUnambiguousTable(draft.text.table, draft.tableOptions).catch(() => null);
  const encoded = (all: typeof rows) => all.map((row) => hexOf(encodeRow(row))).join();
  return table && encoded(table.lines.map(table.cellsAt)) === encoded(rows) ? draft : undefined;
}

function pastedTable(rows: readonly (readonly TableCell[])[]): InputDraft {
  const names = rows[0]!.map(({ column }) => column);
  const types = Object.fromEntries(
    names.map((name, at) => [name, typeOf(rows.flatMap((row) => row[at] ?? []))]),
  );
  const hasDecimalCommas = rows
    .flat()
    .some(
      ({ value, text }) =>
        typeof value === 'number' &&
        text.includes(',') &&
        parseCellNumber(text.trim(), '.') !== value,
    );
  const lines = [
    names.map((name) => field({ text: name, value: name })),
    ...rows.map((row) => row.map(field)),
  ];
  return {
    ...textInput('table', lines.map((line) => line.join(',') || '""').join('\n')),
    tableOptions: {
      separator: ',',
      quote: 'double',
      decimal: hasDecimalCommas ? ',' : '.',
      header: 1,
      skip: 'none',
      types,
    },
  };
}

function typeOf(cells: readonly TableCell[]): ColumnType {
  if (cells.some(({ value }) => typeof value === 'string')) return 'text';
  return cells.some(({ value }) => typeof value === 'boolean') ? 'boolean' : 'number';
}

/** Spaces at the ends belong to the value only inside quotes. */
const field = ({ text, value }: Pick<TableCell, 'text' | 'value'>) =>
  /[",\n]/.test(text) || /^\s|\s$/.test(String(value)) ? `"${text.replaceAll('"', '""')}"` : text;
