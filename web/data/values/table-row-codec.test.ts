import { decode } from '@msgpack/msgpack';
import { expect, test } from 'vitest';
import { cellsOf, decodeItem, encodeRow } from './table-row-codec.ts';
import { encodeValue } from '../../lib/encoding/value-codec.ts';

const cells = [
  { column: 'version', value: 1.1, text: '1.10', float: true },
  { column: '2021', value: 2, text: '2', float: true },
  { column: '2020', value: null, text: 'NA', float: false },
  { column: 'ok', value: true, text: 'TRUE', float: false },
];

test('a row keeps its column order, spelling and floats', () => {
  expect(cellsOf(decodeItem(encodeRow(cells)))).toEqual(cells);
});

test('a plain MessagePack decoder, as in older tabs, reads the values alone', () => {
  expect(decode(encodeRow(cells))).toStrictEqual({ version: 1.1, 2021: 2, 2020: null, ok: true });
});

test.each([1, 6, 7, 32_767])('a row of %i columns round-trips', (length) => {
  const wide = Array.from({ length }, (_, i) => ({
    column: `c${i}`,
    value: i,
    text: `+${i}`,
    float: false,
  }));
  expect(cellsOf(decodeItem(encodeRow(wide)))).toEqual(wide);
});

test('other items have no cells, not even an object with the same header', () => {
  const large = Object.fromEntries(Array.from({ length: 65_536 }, (_, i) => [`k${i}`, i]));
  for (const item of [null, 1, { a: 1 }, large]) {
    const decoded = decodeItem(encodeValue(item));
    expect(decoded).toEqual(item);
    expect(cellsOf(decoded)).toBeUndefined();
  }
});
