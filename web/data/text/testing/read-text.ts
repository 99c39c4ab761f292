import { rowOf } from '../../values/table-row-codec.ts';
import type { TableOptions } from '../table/options.ts';
import { openText } from '../table/open-table.ts';
import { readTable, type Table } from '../table/read-table.ts';

export const rowsIn = ({ lines, cellsAt }: Table) => lines.map((line) => rowOf(cellsAt(line)));

/** A delimited text as a table, with its rows as code gets them. */
export function readText(source: Uint8Array | string, options: TableOptions = {}) {
  const table = readTable(openText(source, options), options);
  return { ...table, rows: rowsIn(table) };
}
