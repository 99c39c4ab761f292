// A table row as an item. Code sees a plain object, which loses column order, the spelling of
// numbers, and int versus float.
//
// The row is encoded as a MessagePack map whose first key occurs twice: once with that metadata,
// then with its value. Decoders keep the last occurrence, so tabs of every version read the plain
// object, and a table needs no newer manifest.
//
// Rows describe themselves, so appended tables and trial runs need nothing from the manifest.
import * as v from 'valibot';
import type { TableCell } from './table-cell.ts';
import { encodeValue } from '../../lib/encoding/value-codec.ts';
import { decodeValue } from './decode-value.ts';

export type TableRow = Readonly<Record<string, TableCell['value']>>;

const [array16, array32, map32] = [0xdc, 0xdd, 0xdf];
/** By column: the text, or null where it follows from the value; and "f" for floating point. */
const metadataSchema = v.tuple([v.array(v.nullable(v.string())), v.string()]);
const valueSchema = v.nullable(v.union([v.string(), v.number(), v.boolean()]));
const cellsByRow = new WeakMap<object, readonly TableCell[]>();

export function rowOf(cells: readonly TableCell[]): TableRow {
  const row = Object.fromEntries(cells.map(({ column, value }) => [column, value]));
  cellsByRow.set(row, cells);
  return row;
}

/**
 * The cells, in column order, of a row from `rowOf` or `decodeItem`; undefined for any other item.
 */
export const cellsOf = (item: unknown): readonly TableCell[] | undefined =>
  cellsByRow.get(item as object);

export function encodeRow(cells: readonly TableCell[]): Uint8Array<ArrayBuffer> {
  const texts = cells.map(({ value, text }) => (text === String(value ?? '') ? null : text));
  const entries: unknown[] = [
    cells[0]!.column,
    [texts, cells.map(({ float }) => (float ? 'f' : '-')).join('')],
  ];
  for (const { column, value } of cells) entries.push(column, value);
  // A map and the array of its keys and values differ only in their header.
  const array = encodeValue(entries);
  return withHeader(
    map32,
    entries.length / 2,
    array.subarray(array[0] === array32 ? 5 : array[0] === array16 ? 3 : 1),
  );
}

/** Like `decodeValue`, but a table row keeps its cells. @throws Error if the bytes are malformed */
export function decodeItem(bytes: Uint8Array, decodeOther = decodeValue): unknown {
  if (bytes[0] !== map32) return decodeOther(bytes);
  const size = new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(1);
  const [firstKey, metadata, ...entries] = decodeValue(
    withHeader(array32, 2 * size, bytes.subarray(5)),
  ) as unknown[];
  if (firstKey !== entries[0] || !v.is(metadataSchema, metadata)) return decodeOther(bytes);
  const [texts, floats] = metadata;
  return rowOf(
    Array.from({ length: size - 1 }, (_, i) => {
      const value = v.parse(valueSchema, entries[2 * i + 1]);
      return {
        column: String(entries[2 * i]),
        value,
        text: texts[i] ?? String(value ?? ''),
        float: floats[i] === 'f',
      };
    }),
  );
}

function withHeader(type: number, size: number, body: Uint8Array): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(5 + body.length);
  bytes.set([type, size >>> 24, size >>> 16, size >>> 8, size]);
  bytes.set(body, 5);
  return bytes;
}
