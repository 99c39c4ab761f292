import { expect, it } from 'vitest';
import { makeFile } from '../../../lib/encoding/file-values.ts';
import { shownInputOf } from './input-fields.ts';
import { unknownInput } from './missing-result.ts';
import type { TableLayout } from './result-columns.ts';
import { resultsCsv } from './results-csv.ts';

type Outcome = ({ value: unknown } | { error: { name?: string; message: string } }) & {
  index?: number;
  checked?: string;
};

const failed = (message: string) => ({ error: { message } });
function csv(inputs: unknown[], outcomes: Outcome[], layout?: TableLayout): string {
  const rows = outcomes.map((outcome, index) => ({
    input: shownInputOf(inputs[index]),
    result: { index, by: ['aa', 'bb'], tookMs: 1.23456, ...outcome },
  }));
  return [...resultsCsv(rows, layout)].join('').replaceAll('\r\n', '\n');
}
const detailed = (inputs: unknown[], outcomes: Outcome[]) =>
  csv(inputs, outcomes, { isDetailed: true });
const file = (name: string) => makeFile(Uint8Array.of(1, 2, 3), name, { type: 'a/b' });

it('has the columns of the rows first, then a single value as `result`', () => {
  expect(
    csv(
      [
        { id: '007', beta: 0.5 },
        { id: '008', beta: null },
      ],
      [{ value: 1.25 }, failed('no beta')],
    ),
  ).toBe('id,beta,result,error\n007,0.5,1.25,\n008,,,no beta\n');
});

it("writes an object's keys as columns, without duplicating those repeated from the row", () => {
  const rows = [
    { a: 1, b: 2 },
    { a: 3, b: 4 },
    { a: 5, b: 6 },
  ];
  expect(
    csv(rows, [
      ...rows.slice(0, 2).map((row) => ({ value: { ...row, b: row.b, sum: row.a + row.b } })),
      failed('x'),
    ]),
  ).toBe('a,b,sum,error\n1,2,3,\n3,4,7,\n5,6,,x\n');
  expect(csv(rows.slice(0, 1), [{ value: { a: 1, b: 20 } }])).toBe('a,b,result_b,error\n1,2,20,\n');
});

it('renames its own columns if the input already uses their names', () => {
  expect(csv([{ result: 1, error: 2 }], [{ value: 3 }])).toBe(
    'result,error,result_result,item_error\n1,2,3,\n',
  );
});

it('preserves the given column order, and guards against formulas', () => {
  expect(
    csv([{ 2020: 1, place: '=cmd()' }], [{ value: '+A1' }], { columns: ['place', '2020'] }),
  ).toBe("place,2020,result,error\n'=cmd(),1,'+A1,\n");
});

it('writes every row even if all items failed', () => {
  expect(csv([{ a: 1 }], [failed('x')])).toBe('a,result,error\n1,,x\n');
});

it('writes the name of an error that has no message', () => {
  expect(csv([1], [{ error: { name: 'AssertionError', message: '' } }])).toBe(
    'item,result,error\n1,,AssertionError\n',
  );
});

it.each([
  ['a file by its name', file('Zürich.txt'), 'file,result,error\nZürich.txt,1,\n'],
  ['a list', [1, 2], 'item,result,error\n"[1,2]",1,\n'],
  ['nested parameters', { a: 1, b: [2], c: file('x') }, 'a,b,c,result,error\n1,[2],x,1,\n'],
  ['no chunk of a file', new Uint8Array(4), 'result,error\n1,\n'],
])('shows %s beside the result', (_, input, expected) => {
  expect(csv([input], [{ value: 1 }])).toBe(expected);
});

it('abbreviates a large nested input', () => {
  expect(
    csv([{ data: Array.from({ length: 9_999 }, () => 1) }], [{ value: 1 }]).length,
  ).toBeLessThan(150);
});

it.each([{ input: [1, 2] }, { input: unknownInput }])(
  'keeps positions when no cell identifies the item: $input',
  ({ input }) => {
    const lines = csv([input], [{ index: 1, value: 5 }]).split('\n');
    expect(lines.slice(1)).toEqual([
      expect.stringMatching(/,This item has no result.$/),
      expect.stringMatching(/5,$/),
      '',
    ]);
  },
);

it('adds details, and omits an input that only repeats the index', () => {
  expect(detailed([0, 1], [{ value: 'two, "three"' }, failed('no, never')])).toBe(
    'index,value,error,by,took_ms\n0,"two, ""three""",,aa bb,1.235\n1,,"no, never",aa bb,1.235\n',
  );
  expect(detailed([{ beta: 2 }, { beta: 3 }], [{ value: { beta: 2, r0: [1] } }, failed('x')])).toBe(
    'index,beta,r0,error,by,took_ms\n0,2,[1],,aa bb,1.235\n1,3,,x,aa bb,1.235\n',
  );
});

it('renames an input rather than a column that scripts already read', () => {
  const header = (text: string) => text.split('\n')[0];
  expect(header(detailed([{ x: 1, by: 2 }], [{ value: { x: 5, error: 0, item_error: 0 } }]))).toBe(
    'index,input_x,input_by,x,error,item_error,item_item_error,by,took_ms',
  );
  expect(header(csv([file('a')], [{ value: { file: 'b' } }]))).toBe('input_file,file,error');
});

it('reports how each result was checked', () => {
  expect(csv([{ n: 5 }], [{ value: { checked: 1 }, checked: 'agreed' }])).toBe(
    'n,checked,error,item_checked\n5,1,,agreed\n',
  );
});

it.each([
  [new Float32Array([0.5, 2]), '"[0.5,2]"'],
  [new Uint8Array([1, 2, 3]).buffer, '"{""base64"":""AQID""}"'],
  [new Date('soon'), ''],
  [-0, '-0'],
  [-4, '-4'],
  [file('a.bin'), '"{""name"":""a.bin"",""type"":""a/b"",""base64"":""AQID""}"'],
])('writes the value %o to one cell', (value, cell) => {
  expect(csv([7], [{ value }])).toBe(`item,result,error\n7,${cell},\n`);
});

it('gives a Map with text keys a column for each, in its order', () => {
  const byYear = (name: string, year: string) =>
    new Map([
      [name, 3],
      [year, 1],
    ]);
  expect(csv([byYear('shop', '2022')], [{ value: byYear('total', '2023') }])).toBe(
    'shop,2022,total,2023,error\n3,1,3,1,\n',
  );
});
