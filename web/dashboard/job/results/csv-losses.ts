// Says which columns of a CSV download would give another job other values than this one returned.
import {
  ResultColumns,
  type TableLayout,
  type TableRow,
} from '../../../data/text/csv/result-columns.ts';
import { guarded } from '../../../data/text/formula-guard.ts';
import {
  isMissingValue,
  isNumeric,
  parseCellNumber,
} from '../../../data/text/table/parse-number.ts';

const namedMax = 5;

function readsBack(cell: unknown): boolean {
  if (typeof cell === 'number') return parseCellNumber(String(cell), '.') === cell;
  if (typeof cell !== 'string') return cell === null || cell === undefined;
  return guarded(cell.trim()) === cell && !isNumeric(cell) && !isMissingValue(cell);
}

/** '' if there are none. */
export function describeCsvLosses(rows: readonly TableRow[], layout: TableLayout): string {
  const table = new ResultColumns(layout);
  for (const row of rows) table.add(row);
  const names = table
    .list()
    .filter(
      (column) => column.source === 'value' && !rows.every((row) => readsBack(column.cellOf(row))),
    )
    .map(({ name }) => `“${name}”`);
  if (names.length === 0) return '';
  const more = names.length > namedMax ? ' and more' : '';
  return `CSV does not keep the exact values of ${names.slice(0, namedMax).join(', ')}${more}. To pass them to another job, press “Use as input”.`;
}
