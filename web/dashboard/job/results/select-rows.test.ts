// Sorting and filtering, against a plain calculation over the original values.
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { runInSlices } from '../../shell/time-slices.ts';
import type { Result } from '../../../client/api/types.ts';
import { rowOf } from '../../../data/values/table-row-codec.ts';
import { resultRowOf, RowShortener, tableRowOf } from './result-row.ts';
import { filterRows, noFilter, type Operator, type RowFilter } from './row-filter.ts';
import { sortRows } from './sort-rows.ts';
import { TableColumns } from './table-columns.ts';

const failure = Symbol('failure');

/** Item i has the input `inputs[i]`, and returns `{ x: cells[i] }`. */
function tableOf(cells: readonly unknown[], inputs: readonly unknown[] = []) {
  const [shortener, table] = [new RowShortener(), new TableColumns({})];
  const rows = cells.map((x, index) => {
    const error = { name: 'Error', message: 'No moon', stack: '', input: undefined };
    const outcome = x === failure ? { error } : { value: { x } };
    const result: Result = { index, by: [], tookMs: 1, ...outcome };
    const whole = tableRowOf(resultRowOf(result, inputs[index]));
    const row = shortener.shorten(whole, undefined, 1_000);
    table.add(whole, row);
    return row;
  });
  const columns = table.list();
  const indicesOf = (found: typeof rows) => found.map(({ result }) => result.index);
  return {
    sort: async (descending: boolean) =>
      indicesOf(
        await runInSlices(sortRows(rows, (row) => columns.at(-1)!.cellOf(row), descending)),
      ),
    filter: async (filter: Partial<RowFilter>) =>
      indicesOf(await runInSlices(filterRows(rows, { ...noFilter, ...filter }, columns))),
  };
}

const where = (operator: Operator, first = '', second = '', column = 'value x') => ({
  conditions: [{ column, operator, values: [first, second] as const }],
});

/** Each list holds cells that are equal, and the lists ascend. */
const ascending: readonly (readonly unknown[])[] = [
  [-Infinity],
  [-1e300],
  [-(2n ** 64n) - 1n],
  [-(2n ** 64n), -(2 ** 64)],
  [-3.5, '-3.50'],
  [0, -0, 0n],
  [1e-300],
  [9, '9'],
  [10, 10n],
  [2 ** 53],
  [2n ** 53n + 1n, '9007199254740993'],
  [Infinity],
  [false],
  [true],
  [new Date(-1)],
  [new Date(5), new Date(5)],
  ['apple'],
  ['Banana'],
  ['éclair'],
  ['file 9', 'file 009'],
  ['file 10'],
  ['pH 0.25'],
  ['pH 0.5'],
  ['zebra'],
  [[-2, 5], Int32Array.of(-2, 5)],
  [[-1]],
  [[9, 'a']],
  [[9, 'a', 0]],
  [[10]],
];
const missing = [undefined, null, Number.NaN, '', failure];
const ranked = [
  ...ascending.flatMap((cells, rank) => cells.map((cell) => ({ cell, rank }))),
  ...missing.map((cell) => ({ cell, rank: -1 })),
];

it('sorts cells of any types stably, with the missing ones last in both directions', async () => {
  // The long lists need several rounds of merging.
  const lists = fc
    .constantFrom(0, 1, 40, 512, 513, 2_100)
    .chain((size) => fc.array(fc.constantFrom(...ranked), { minLength: size, maxLength: size }));
  await fc.assert(
    fc.asyncProperty(lists, fc.boolean(), async (list, descending) => {
      const ranks = [...ascending.keys()];
      const expected = [...(descending ? ranks.toReversed() : ranks), -1].flatMap((rank) =>
        [...list.keys()].filter((i) => list[i]!.rank === rank),
      );
      expect(await tableOf(list.map(({ cell }) => cell)).sort(descending)).toEqual(expected);
    }),
    { seed: 130, numRuns: 40 },
  );
});

it('lets through the rows that meet the search, the outcome and a condition', async () => {
  const small = fc.integer({ min: -12, max: 12 });
  const number = fc.oneof(
    small.map((n) => n / 4),
    small.map((n) => 2n ** 70n + BigInt(n)),
  );
  const word = fc.constantFrom('tide', 'Tide pool', 'MOON', 'a.b', 'a+b', '(');
  const cell = fc.oneof(number, word, fc.boolean(), fc.constantFrom(...missing));
  type Num = number | bigint;
  const isNumber = (x: unknown): x is Num => typeof x === 'number' || typeof x === 'bigint';
  const textOf = (x: unknown) => (x === undefined || x === failure ? '' : String(x as string));
  const checks: Record<Operator, (x: unknown, a: Num, b: Num) => boolean> = {
    is: (x, a) => x === a,
    'is not': (x, a) => x !== a,
    contains: (x, a) => textOf(x).includes(String(a)),
    '>': (x, a) => isNumber(x) && x > a,
    '≥': (x, a) => isNumber(x) && x >= a,
    '<': (x, a) => isNumber(x) && x < a,
    '≤': (x, a) => isNumber(x) && x <= a,
    between: (x, a, b) => isNumber(x) && a <= x && x <= b,
    'is empty': (x) => missing.includes(x as never),
    'is not empty': (x) => !missing.includes(x as never),
  };
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.tuple(word, cell), { minLength: 30, maxLength: 80 }),
      fc.constantFrom(...(Object.keys(checks) as Operator[])),
      fc.tuple(number, number),
      fc.oneof(fc.constant(''), word),
      fc.constantFrom('all', 'all', 'succeeded', 'failed' as const),
      async (items, operator, [a, b], search, outcome) => {
        const expected = [...items.keys()].filter((i) => {
          const [input, x] = items[i]!;
          const text = `${input} ${x === failure ? 'Error: No moon' : textOf(x)}`.toLowerCase();
          return (
            checks[operator](x, a, b) &&
            search.split(' ').every((each) => text.includes(each.toLowerCase())) &&
            outcome !== (x === failure ? 'succeeded' : 'failed')
          );
        });
        const table = tableOf(
          items.map(([, x]) => x),
          items.map(([input]) => input),
        );
        const filter = { ...where(operator, String(a), String(b)), search, outcome };
        expect(await table.filter(filter)).toEqual(expected);
      },
    ),
    { seed: 130, numRuns: 300 },
  );
});

it('reads a condition’s value as people type it', async () => {
  const numbers = tableOf([0.5, 1_200, -2, '7.25']);
  expect(await numbers.filter(where('is', '0,5'))).toEqual([0]);
  expect(await numbers.filter(where('is', '1 200'))).toEqual([1]);
  expect(await numbers.filter(where('is', '7.2 5'))).toEqual([]);
  expect(await numbers.filter(where('is', '12 00'))).toEqual([]);
  expect(await numbers.filter(where('between', '', '.5'))).toEqual([0, 2]);
  expect(await numbers.filter(where('>', '7'))).toEqual([1, 3]);
  expect(await numbers.filter(where('>', 'many'))).toEqual([]);
  expect(await numbers.filter({ search: '#2' })).toEqual([2]);
  const others = tableOf([true, 'Tide', new Date('2024-05-06T12:00Z'), new Date('2024-05-07')]);
  expect(await others.filter(where('is', 'TRUE'))).toEqual([0]);
  expect(await others.filter(where('is', 'tide'))).toEqual([1]);
  expect(await others.filter(where('is', '2024-05-06'))).toEqual([2]);
  expect(await others.filter(where('between', '2024-01-01', '2024-05-06'))).toEqual([2]);
});

it('finds an input’s number by its spelling and by its value', async () => {
  const dose = (text: string) => rowOf([{ column: 'dose', value: +text, text, float: true }]);
  const table = tableOf([0, 0], [dose('1.10'), dose('2.5')]);
  expect(await table.filter({ search: '1.10' })).toEqual([0]);
  expect(await table.filter(where('is', '1.1', '', 'input dose'))).toEqual([0]);
});
