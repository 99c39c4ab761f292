// The rows of a table as pages of items: donors know nothing of tables.
import type { TableOptions } from '../web/text/table-options.ts';
import { TableError } from '../web/text/table-rows.ts';
import { readCertainTable } from '../web/text/table.ts';
import { packPage } from './item-pages.ts';

export type PackedTable =
  | { readonly columns: readonly string[]; readonly pages: readonly { readonly page: Uint8Array; readonly items: number }[] }
  | { readonly sentence: string };

/** A sentence for what is no table, or may mean two things. */
export async function packTable(
  source: Uint8Array | string,
  options: TableOptions,
  bytesMax: number,
  itemBytesMax: number,
): Promise<PackedTable> {
  try {
    const { columns, rows } = readCertainTable(source, options);
    const pages = [];
    for (let at = 0; at < rows.length;) {
      const packed = await packPage(rows.slice(at), bytesMax, itemBytesMax);
      if (!packed.ok) return { sentence: `Item ${at + packed.index} ${packed.message}.` };
      pages.push(packed);
      at += packed.items;
    }
    return { columns: columns.map(({ name }) => name), pages };
  } catch (error) {
    if (error instanceof TableError) return { sentence: error.message };
    throw error;
  }
}
