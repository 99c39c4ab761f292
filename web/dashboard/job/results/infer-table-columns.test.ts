import { describe, expect, it } from 'vitest';
import { tableShape } from './infer-table-columns.ts';

const rows = (...pairs: [input: unknown, value: unknown][]) =>
  pairs.map(
    ([input, value], index) =>
      [index, { input, result: { index, value, by: [], tookMs: 1 } }] as const,
  );

describe('the columns of the results table', () => {
  it.each([
    ['numbers from a range', rows([0, 1], [1, 2]), { inputColumns: 'none', result: null }],
    [
      'lines that give records',
      rows(['a', { n: 1, m: 2 }]),
      { inputColumns: 'whole', result: ['n', 'm'] },
    ],
    [
      'rows that give records, without what is repeated',
      rows([
        { x: 1, y: 2 },
        { x: 1, sum: 3 },
      ]),
      { inputColumns: ['y'], result: ['x', 'sum'] },
    ],
    [
      'rows that come back longer',
      rows([{ x: 1 }, { x: 1, sum: 3 }]),
      { inputColumns: 'none', result: ['x', 'sum'] },
    ],
    [
      'records with more in them',
      rows(['a', { list: [1] }]),
      { inputColumns: 'whole', result: null },
    ],
    [
      'records with too many keys',
      rows(['a', Object.fromEntries(Array.from({ length: 9 }, (_, i) => [`k${i}`, 1]))]),
      { inputColumns: 'whole', result: null },
    ],
  ])('%s', (_, inputColumns, shape) => expect(tableShape(inputColumns)).toMatchObject(shape));

  it('are not inferred from failures', () => {
    const error = { name: 'Error', message: 'odd', stack: '' };
    expect(
      tableShape([[0, { input: 'a', result: { index: 0, error, by: [], tookMs: 1 } as never }]]),
    ).toBeUndefined();
  });
});
