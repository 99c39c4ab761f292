import { expect, test } from 'vitest';
import { csvLine } from '../../csv/write-csv.ts';
import { readUnambiguousTable } from '../read-table.ts';

const notesOf = async (...rows: unknown[][]) =>
  (await readUnambiguousTable(rows.map((row) => csvLine(row)).join(''), { header: 1 })).notes;

test.each<[unknown, unknown, string]>([
  ['@ada', 'bo', `"'@ada" in row 2 keeps an apostrophe`],
  ['bo', '=1+1', `"'=1+1" in row 3 keeps an apostrophe`],
  [NaN, 1, '"NaN" in row 2 is read as null'],
  [NaN, NaN, '"NaN" in row 2 is read as text'],
  [-Infinity, 'none', '"-Infinity" in row 2 is read as text'],
  [[1, 2], [], '"[1,2]" in row 2 is read as text'],
  [null, { a: 1 }, '"{"a":1}" in row 3 is read as text'],
  [new Date(0), null, '"1970-01-01T00:00:00.000Z" in row 2 is read as text'],
])('results %o and %o have a note with the column and the remedy', async (a, b, loss) => {
  const [note] = await notesOf(['item', 'x', 'error'], [1, a, ''], [2, b, '']);
  expect(note).toContain(`In column "x", ${loss}`);
  expect(note).toContain('--results-of');
});

test('an apostrophe is noticed in any table, in every column and in the header', async () => {
  expect(await notesOf(['a', '=b'], ['@x', '-y'])).toEqual([
    expect.stringMatching(/^In column "a", .*likewise in "'=b"\. The column name "'=b" keeps/),
  ]);
});

test('the rows of failed items are pointed out', async () => {
  const notes = await notesOf(['value', 'error', 'by'], [1, '', 'a'], [null, 'no', 'a']);
  expect(notes).toEqual(['Kept row 3 as data, although column "error" reports a failure.']);
});

test('other tables, and results that read back, have no note', async () => {
  expect(await notesOf(['x', 'y', 'error'], [NaN, [1], 0.1], [1, "'tis", 0.2])).toEqual([]);
  expect(await notesOf(['x', 'y', 'error'], [Infinity, '-', ''], [-1, 'a', ''])).toEqual([]);
});
