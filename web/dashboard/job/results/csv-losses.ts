// Says which columns of a CSV download would give another job other values than this one returned.
import type { ResultColumn, TableRow } from '../../../data/text/csv/result-columns.ts';
import { guarded } from '../../../data/text/formula-guard.ts';
import {
  isMissingValue,
  isNumeric,
  parseCellNumber,
} from '../../../data/text/table/parse-number.ts';
import { forEachInSlices } from '../../shell/time-slices.ts';

const namedMax = 5;

function readsBack(cell: unknown): boolean {
  if (typeof cell === 'number') return parseCellNumber(String(cell), '.') === cell;
  if (typeof cell !== 'string') return cell === null || cell === undefined;
  return guarded(cell.trim()) === cell && !isNumeric(cell) && !isMissingValue(cell);
}

/** '' if there are none. */
export async function describeCsvLosses(
  rows: readonly TableRow[],
  columns: readonly ResultColumn[],
): Promise<string> {
  const exact = new Set(columns.filter(({ source }) => source === 'value'));
  await forEachInSlices(rows, (row) => {
    for (const column of exact) if (!readsBack(column.cellOf(row))) exact.delete(column);
  });
  const names = columns
    .filter((column) => column.source === 'value' && !exact.has(column))
    .map(({ name }) => `“${name}”`);
  if (names.length === 0) return '';
  const more = names.length > namedMax ? ' and more' : '';
  return `CSV does not keep the exact values of ${names.slice(0, namedMax).join(', ')}${more}. To pass them to another job, press “Use as input”.`;
}
