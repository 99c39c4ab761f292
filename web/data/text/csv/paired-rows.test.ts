import { expect, test } from 'vitest';
import { missingResult } from './missing-result.ts';
import { pairedRows, unknownInput } from './paired-rows.ts';

const inputs = (itemOf: (index: number) => unknown) => async (from: number, max: number) =>
  Array.from({ length: max }, (_, at) => itemOf(from + at));

test('pairs unordered results across gaps and pages', async () => {
  const { rows, outcomes } = await pairedRows(
    [9_000, 2_001, 1, 2_000].map((index) => ({ index })),
    inputs((n) => ({ n })),
  );
  expect(outcomes.map(({ index }) => index)).toEqual([1, 2_000, 2_001, 9_000]);
  expect(rows).toEqual(outcomes.map(({ index }) => ({ n: index })));
});

test.each([{ item: [1, 2] }, { item: unknownInput }])(
  'keeps positions when no cell identifies the item: $item',
  async ({ item }) => {
    const { outcomes } = await pairedRows(
      [{ index: 1 }],
      inputs(() => item),
    );
    expect(outcomes).toEqual([missingResult(0), { index: 1 }]);
  },
);
