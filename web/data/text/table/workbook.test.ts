// The workbooks in testing/ were written by XlsxWriter, which shares no code with the reader.
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readUnambiguousTable } from './read-table.ts';
import { trimWorkbook } from './xlsx/trim-workbook.ts';
import { tableBytesMax, tablePartOf } from './size-limit.ts';
import { workbookParts, zipped } from '../testing/build-workbook.ts';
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

const seven = '<row><c><v>7</v></c></row>';
const withRows = (rows: string) => zipped(workbookParts(rows));
const read = async (bytes: Uint8Array, sheet?: string) =>
  rowsIn(await readUnambiguousTable(bytes, { sheet, header: 1 }));

it.each([
  [1002, '000-000', '001-002'],
  [-18_260, 'yyyy-mm-dd', '1850-01-01'],
  [59, 'yyyy-mm-dd', '1900-02-28'],
  [20_240_305, 'yyyy-mm-dd', 20_240_305],
  [0.5, 'h"时"mm"分"ss"秒";@', '12:00:00'],
  [0.5, 'mm:ss.00', '12:00:00'],
  [60.5, '[h]:mm', '1452:00:00'],
  [12.5, '0.00 USD', 12.5],
  [12.5, '[Red]General" days"', 12.5],
])('%d in the format %s is %s', async (value, format, x) => {
  const parts = workbookParts(`<row><c s="1"><v>${value}</v></c></row>`, { format });
  expect(await read(zipped(parts))).toEqual([{ x }]);
});

it.each([
  ['<c t="s"/>', null],
  ['<c t="s"><v/></c>', null],
  ['<c t="b"/>', null],
  ['<c t="str"><f>""</f><v/></c>', null],
  ['<c t="inlineStr"><is><t>a</t><r><t>b</t></r><rPh><t>c</t></rPh></is></c>', 'ab'],
  ['<c t="str"><v>a_x000A_<![CDATA[&]]></v></c>', 'a\n&'],
  ['<c t="d"><v>2024-03-05</v></c>', '2024-03-05'],
  ['<c><v>1234567890123456789</v></c>', '1234567890123456789'],
  ['<x:c><x:v>7</x:v></x:c>', 7],
  [
    '<mc:AlternateContent><mc:Choice><c/></mc:Choice><mc:Fallback><c><v>7</v></c></mc:Fallback></mc:AlternateContent>',
    7,
  ],
])('the cell %s is %j', async (cell, x) => {
  expect(await read(withRows(`<row>${cell}<c><v>1</v></c></row>`))).toEqual([{ x, column_2: 1 }]);
});

it.each([
  [
    ['1700000000123450', '1700000000123457'],
    [1_700_000_000_123_450, 1_700_000_000_123_457],
  ],
  [
    ['12345678901234568', '12345678901234567'],
    ['12345678901234568', '12345678901234567'],
  ],
])('the whole numbers %j keep their digits', async (stored, values) => {
  const rows = stored.map((digits) => `<row><c><v>${digits}</v></c></row>`).join('');
  const { lines, cellsAt } = await readUnambiguousTable(withRows(rows), {});
  expect(lines.flatMap(cellsAt)).toEqual(
    values.map((value, i) => ({ column: 'x', value, text: stored[i], float: false })),
  );
});

const rewritten = (rewrite: (path: string, xml: string) => [string, string | Uint8Array]) =>
  zipped(Object.fromEntries(Object.entries(workbookParts(seven)).map((part) => rewrite(...part))));
const withChart = zipped(workbookParts(seven, { otherSheet: 'chartsheet' }));
const oversized = zipped({ ...workbookParts(seven), 'xl/other.xml': new Uint8Array(65 * 2 ** 20) });

it.each<[string, Uint8Array, string?]>([
  ['a chart sheet', withChart],
  ['a macro sheet', zipped(workbookParts(seven, { otherSheet: 'xlMacrosheet' }))],
  ['a macro module', rewritten((path, xml) => [path, xml.replace('r:id="r0"', 'r:id=""')])],
  ['a formatted last cell', withRows(`${seven}<row><c r="XFD1048576" s="1"/></row>`)],
  ['Windows paths', rewritten((path, xml) => [path.toUpperCase().replaceAll('/', '\\'), xml])],
  ['UTF-16 parts', rewritten((path, xml) => [path, Buffer.from(`\ufeff${xml}`, 'utf16le')])],
  ['another sheet that is too large', oversized, 'Data'],
])('reads a workbook with %s', async (_, bytes, sheet?) => {
  expect(await read(bytes, sheet)).toEqual([{ x: 7 }]);
});

it('refuses a workbook in which a digit was damaged', async () => {
  const bytes = Buffer.from(withRows(seven));
  bytes.write('<v>8', bytes.indexOf('<v>7'));
  await expect(read(bytes)).rejects.toThrow('wrong checksum');
});

it('does not take a declared decimal comma for a thousands separator', async () => {
  const bytes = withRows('<row><c t="str"><v>1,234</v></c></row>');
  await expect(
    readUnambiguousTable(bytes, { decimal: ',', types: { x: 'number' } }),
  ).rejects.toThrow('row 2 has a number stored as text');
});

it('asks which of the visible sheets with data to read', async () => {
  await expect(readUnambiguousTable(samples, {})).rejects.toMatchObject({
    question: { option: 'sheet', choices: [{ value: 'Read me' }, { value: 'Samples' }] },
  });
});

const compoundFile = (stream: string) =>
  Buffer.concat([Buffer.from('d0cf11e0a1b11ae1', 'hex'), Buffer.from(stream, 'utf16le')]);

it.each<[string, Uint8Array, string?]>([
  ['no sheet named "Other". Its sheets are "Read me", "Samples"', samples, 'Other'],
  ['The formula in cell A2 has no saved result', samples, 'Uncalculated'],
  ['The table is empty', samples, 'Empty'],
  ['it has no sheets', Buffer.from('a\n1'), 'Samples'],
  ['The workbook cannot be read', samples.subarray(0, 2_000)],
  ['the limit is 64 MiB', oversized, 'Other'],
  ['"Other" holds a chart', withChart, 'Other'],
  ['shared string 1 is missing', withRows('<row><c t="s"><v>1</v></c></row>')],
  ['cell A2 has no saved result', withRows('<row><c t="b"><f>1=1</f></c></row>')],
  [
    'values up to column XFD',
    withRows(`${seven.repeat(2_000)}<row><c r="XFD1"><v>1</v></c></row>`),
  ],
  ['Name the column of "9"', withRows(`${seven.repeat(3)}<row><c r="C5"><v>9</v></c></row>`)],
  ['occurs twice', zipped({ ...workbookParts(seven), 'xl/DATA.xml': '<worksheet/>' })],
  ['.ods format is not supported', zipped({ mimetype: '', 'content.xml': '' })],
  ['.xlsb format is not supported', rewritten((path, xml) => [path, xml.replace('.xml', '.bin')])],
  ['not an .xlsx workbook', zipped({ 'data.csv': '' })],
  ['.xls format is not supported', compoundFile('Workbook')],
  ['The workbook is encrypted', compoundFile('EncryptedPackage')],
])('refuses with: %s', async (message, bytes, sheet?) => {
  await expect(readUnambiguousTable(bytes, { sheet })).rejects.toThrow(message);
});

const blobOf = (bytes: Uint8Array) => new Blob([bytes as Uint8Array<ArrayBuffer>]);
const bytesOf = async (part: unknown) => new Uint8Array(await (part as Blob).arrayBuffer());

it.each([
  ['xl/media/image1.png', [{ x: 7 }]],
  ['xl/other.xml', [{ x: 7 }]],
  ['xl/data.xml', expect.stringContaining('unpacks to at least 65 MiB')],
])('a large %s is not read', async (path, outcome) => {
  const large = zipped({ ...workbookParts(seven), [path]: new Uint8Array(tableBytesMax + 1) });
  const part = await bytesOf(await tablePartOf(blobOf(large)));
  expect(part.length).toBeLessThan(10_000);
  expect(await read(part, 'Data').catch(String)).toEqual(outcome);
});

it('trimming keeps the rows of a workbook, and the error of a truncated one', async () => {
  const trimmed = async (bytes: Uint8Array) =>
    read(await bytesOf(await trimWorkbook(blobOf(bytes), tableBytesMax)), 'Samples');
  expect(await trimmed(samples)).toEqual(await read(samples, 'Samples'));
  await expect(trimmed(samples.subarray(0, -30))).rejects.toThrow('damaged or incomplete');
});
