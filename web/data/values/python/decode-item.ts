// Decodes an item for Python: Python values stay encoded, and table rows keep their column order
// and floats.
import { cellsOf, decodeItem } from '../table-row-codec.ts';
import { decodeForPython } from '../decode-value.ts';

export interface PythonRow {
  readonly 'lull:row': readonly (readonly [column: string, value: unknown, float: boolean])[];
}

export function decodeItemForPython(bytes: Uint8Array): unknown {
  const item = decodeItem(bytes, decodeForPython);
  const cells = cellsOf(item);
  return cells
    ? ({
        'lull:row': cells.map(({ column, value, float }) => [column, value, float]),
      } satisfies PythonRow)
    : item;
}
