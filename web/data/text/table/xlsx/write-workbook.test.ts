import fc from 'fast-check';
import { expect, it } from 'vitest';
import { openWorkbook } from '../workbook.ts';
import { workbookChunks } from './write-workbook.ts';

const gridOf = (rows: readonly (readonly unknown[])[]) =>
  openWorkbook(Buffer.concat([...workbookChunks(rows)]), 'Results').grid;

it('any text reads back exactly, and as text', () => {
  const unit = fc.oneof(
    fc.string({ unit: 'binary', minLength: 1, maxLength: 1 }),
    fc.constantFrom(...'=+-@\'" \t\r\n\0<&_1'.split(''), '_x0041', '_x005F_', '\ud800', '\uffff'),
  );
  const texts = fc.array(fc.string({ unit, minLength: 1 }), { minLength: 1, maxLength: 30 });
  fc.assert(
    fc.property(texts, (row) => {
      expect(gridOf([row])).toMatchObject({ written: [row], quoted: [row.map(() => true)] });
    }),
    { seed: 1, numRuns: 20 },
  );
});

it('numbers and booleans keep their types, and what a sheet has no type for becomes text', () => {
  const { written, quoted } = gridOf([
    [0.1 + 0.2, 2 ** 53 - 1, true, null, 2n ** 70n, Number.NaN, [1, 'a']],
  ]);
  expect(written[0]).toEqual([
    '0.30000000000000004',
    '9007199254740991',
    'TRUE',
    '',
    '1180591620717411303424',
    'NaN',
    '[1,"a"]',
  ]);
  expect([...quoted[0]!]).toEqual([false, false, false, undefined, true, true, true]);
});

it('refuses a text that Excel would cut', () => {
  expect(() => [...workbookChunks([[], [1, 'x'.repeat(32_768)]])]).toThrow(
    'Cell B2 would have 32,768 characters',
  );
});
