// Pairs results with their inputs by index. A job that is running, or has ended early, has gaps in
// its results.
import { estimateBytes } from '../../../lib/encoding/estimate-bytes.ts';
import type { TableCell } from '../../values/table-cell.ts';
import { cellsOf, rowOf } from '../../values/table-row-codec.ts';
import { withReturnedValue } from '../describe-call.ts';
import { isRow, shownInputOf } from './input-fields.ts';
import { unknownInput } from './missing-result.ts';
import type { TableResult, TableRow } from './result-columns.ts';

/** The most inputs that the SDK returns per call. */
const pageItemsMax = 2_000;
/** Inputs may be large files, so the size of each page follows from the one before. */
const pageBytes = 16 * 1024 * 1024;

export interface InputSource {
  inputs(from: number, max: number): Promise<unknown[]>;
  cells?(from: number, max: number): Promise<(readonly TableCell[] | null)[]>;
}

/** The rows in input order, and whether some input could not be fetched. */
export async function pairedRows(
  job: InputSource,
  results: readonly TableResult[],
): Promise<{ rows: TableRow[]; lacksInputs: boolean }> {
  const sorted = results.toSorted((a, b) => a.index - b.index);
  const end = (sorted.at(-1)?.index ?? -1) + 1;
  const rows: TableRow[] = [];
  let lacksInputs = false;
  let [first, pageItems] = [0, 1];
  let page: readonly unknown[] = [];
  for (const result of sorted) {
    if (result.index >= first + page.length) {
      first = result.index;
      page = await inputsWithCells(job, first, Math.min(pageItems, end - first));
      const fitting = Math.ceil((page.length * pageBytes) / estimateBytes(page));
      pageItems = Math.min(Math.max(fitting, 1), pageItemsMax);
    }
    const input = page[result.index - first];
    lacksInputs ||= input === unknownInput;
    rows.push({ input: shownInputOf(input), result: withReturnedValue(input, result) });
  }
  return { rows, lacksInputs };
}

/** Table rows lose their cells, and so their spelling, on the way through a port. */
async function inputsWithCells(job: InputSource, from: number, max: number): Promise<unknown[]> {
  const inputs = await job.inputs(from, max);
  if (!inputs.some((item) => isRow(item) && cellsOf(item) === undefined)) return inputs;
  const cells = await job.cells?.(from, max);
  return inputs.map((item, i) => (cells?.[i] ? rowOf(cells[i]) : item));
}
