import { expect, it } from 'vitest';
import { resultsTable } from './results-table.ts';

const failed = (message: string) => ({ error: { message } });
const csv = (...args: Parameters<typeof resultsTable>) =>
  [...resultsTable(...args)].join('').replaceAll('\r\n', '\n');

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
  expect(csv([{ 2020: 1, place: '=cmd()' }], [{ value: '+A1' }], ['place', '2020'])).toBe(
    "place,2020,result,error\n'=cmd(),1,'+A1,\n",
  );
});

it('writes every row even if all items failed', () => {
  expect(csv([{ a: 1 }], [failed('x')])).toBe('a,result,error\n1,,x\n');
});

it('writes the name of an error that has no message', () => {
  expect([...resultsTable([1], [{ error: { name: 'AssertionError', message: '' } }])][1]).toBe(
    ',AssertionError\r\n',
  );
});
