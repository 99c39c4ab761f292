// Packs the rows of a table into pages of items.
import { pack } from '../../web/lib/bytes/packed-list.ts';
import { encodeRow } from '../../web/data/values/table-row-codec.ts';
import type { TableOptions } from '../../web/data/text/table/options.ts';
import { TableError } from '../../web/data/text/table/parse-grid.ts';
import { readUnambiguousTable, type Table } from '../../web/data/text/table/read-table.ts';

interface Page {
  readonly page: Uint8Array;
  readonly items: number;
}

export type PackedTable =
  | {
      readonly columns: readonly string[];
      readonly notes: readonly string[];
      readonly pages: readonly Page[];
    }
  | { readonly message: string };

/** Returns an error message if the source is not a table, or is ambiguous. */
export async function packTable(
  source: Uint8Array | string,
  options: TableOptions,
  bytesMax: number,
  itemBytesMax: number,
): Promise<PackedTable> {
  try {
    const table = await readUnambiguousTable(source, options);
    return {
      columns: table.columns.map(({ name }) => name),
      notes: table.notes,
      pages: [...pagesOf(table, bytesMax, itemBytesMax)],
    };
  } catch (error) {
    if (!(error instanceof TableError)) throw error;
    const { message, question } = error;
    if (question === undefined) return { message };
    const choices = question.choices.map(
      ({ value, words }) =>
        `${question.option}: ${JSON.stringify(value)}${words === value ? '' : ` (${words})`}`,
    );
    return { message: `${message} Say so with ${choices.join(' or ')}.` };
  }
}

function* pagesOf(
  { lines, cellsAt }: Table,
  bytesMax: number,
  itemBytesMax: number,
): Generator<Page> {
  let rows: Uint8Array[] = [];
  let size = 4;
  for (const line of lines) {
    const bytes = encodeRow(cellsAt(line));
    if (bytes.length > itemBytesMax)
      throw new TableError(
        `Row ${line} has ${bytes.length} bytes; the limit for an item is ${itemBytesMax}.`,
      );
    if (rows.length > 0 && size + 4 + bytes.length > bytesMax) {
      yield { page: pack(rows), items: rows.length };
      [rows, size] = [[], 4];
    }
    rows.push(bytes);
    size += 4 + bytes.length;
  }
  yield { page: pack(rows), items: rows.length };
}
