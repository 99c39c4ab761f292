// The workbooks in testing/ were written by XlsxWriter, which shares no code with the reader.
import { readFileSync } from 'node:fs';
import { zipSync } from 'fflate';
import { writeXlsx } from 'hucre/xlsx';
import { expect, it } from 'vitest';
import { readUnambiguousTable } from './read-table.ts';
import { rowsIn } from '../testing/read-text.ts';

const fixtures = new URL('../testing/', import.meta.url);
const fixture = (name: string) => readFileSync(new URL(`${name}.xlsx`, fixtures));
const samples = fixture('samples');

it.each(['samples', 'samples-1904'])(
  '%s: text, numbers, formula results, booleans, dates and times',
  async (name) => {
    const table = await readUnambiguousTable(fixture(name), { sheet: 'Samples' });
    const rows = rowsIn(table);
    expect(
      Object.fromEntries(
        table.columns.map((column) => [column.name, rows.map((row) => row[column.name])]),
      ),
    ).toEqual({
      id: ['1.10', '1.1'],
      zip: ['00501', '10001'],
      dose: [1.234, 2],
      double: [2.468, 4],
      ok: [true, false],
      day: ['2024-03-05', '2024-03-06'],
      at: ['2024-03-05T14:30:01', '2024-03-06T00:00:00'],
      time: ['14:30:01', '00:00:00'],
      took: ['36:00:00', '2000:00:00'],
      ratio: ['#DIV/0!', '0.5'],
    });
    expect(table.notes).toContain('Hidden or filtered rows are included: row 3.');
    expect(table.notes).toContain(
      'Column "ratio" is read as text: "#DIV/0!" in row 2 is not a number.',
    );
    expect(rowsIn(await readUnambiguousTable(fixture(name), table.taken))).toEqual(rows);
  },
);

it.each([
  [1002, '000-000', '001-002'],
  [-18_260, 'yyyy-mm-dd', '1850-01-01'],
])('%d in the format %s is %s', async (x, numFmt, text) => {
  const bytes = await writeXlsx({
    sheets: [{ name: 'Data', columns: [{ header: 'x', key: 'x', numFmt }], data: [{ x }] }],
  });
  expect(rowsIn(await readUnambiguousTable(bytes, {}))).toEqual([{ x: text }]);
});

it('asks which of the visible sheets with data to read', async () => {
  await expect(readUnambiguousTable(samples, {})).rejects.toMatchObject({
    question: { option: 'sheet', choices: [{ value: 'Read me' }, { value: 'Samples' }] },
  });
});

const compoundFile = (stream: string) =>
  Buffer.concat([Buffer.from('d0cf11e0a1b11ae1', 'hex'), Buffer.from(stream, 'utf16le')]);
const oversized = zipSync({ 'xl/workbook.xml': new Uint8Array(65 * 2 ** 20) }, { level: 0 });

it.each<[string, Uint8Array, string?]>([
  ['no sheet named "Other". Its sheets are "Read me", "Samples"', samples, 'Other'],
  ['The formula in cell A2 has no saved result', samples, 'Uncalculated'],
  ['The table is empty', samples, 'Empty'],
  ['it has no sheets', Buffer.from('a\n1'), 'Samples'],
  ['The workbook cannot be read', samples.subarray(0, 2_000)],
  ['the limit is 64 MiB', oversized],
  ['not an .xlsx workbook', zipSync({ 'content.xml': new Uint8Array(1) })],
  ['.xls format is not supported', compoundFile('Workbook')],
  ['The workbook is encrypted', compoundFile('EncryptedPackage')],
])('refuses with: %s', async (message, bytes, sheet?) => {
  await expect(readUnambiguousTable(bytes, { sheet })).rejects.toThrow(message);
});
