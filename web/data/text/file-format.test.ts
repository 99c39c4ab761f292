import { expect, test } from 'vitest';
import { linesIn } from './split-lines.ts';
import { openText } from './table/open-table.ts';

test.each([
  ['a JPEG image', '\xFF\xD8\xFF\xE0\0\x10JFIF\0'],
  ['a PNG image', '\x89PNG\r\n\x1A\n\0\0'],
  ['a PDF document', '%PDF-1.7\n%\xE2\xE3\xCF\xD3\n1 0 obj'],
  ['a gzip archive', '\x1F\x8B\x08\0'],
  ['a Parquet file', 'PAR1\x15\0'],
])('%s is refused by name, as a table and as lines', (name, head) => {
  const bytes = Buffer.from(head, 'latin1');
  expect(() => openText(bytes, {})).toThrow(`The file is ${name}, but a table`);
  expect(() => linesIn(bytes)).toThrow(`The file is ${name}, not text.`);
});

test('a table whose header resembles a signature is read', () => {
  expect(openText(Buffer.from('PAR1,PAR2\n1,2'), {}).grid.cells[0]).toEqual(['PAR1', 'PAR2']);
});
