import { expect, test } from 'vitest';
import { pairedRows } from './paired-rows.ts';

const resultsAt = (indices: number[]) =>
  indices.map((index) => ({ index, value: 0, by: [], tookMs: 0 }));

function jobOf(itemOf: (index: number) => unknown) {
  const pages: number[] = [];
  const inputs = async (from: number, max: number) => {
    pages.push(max);
    return Array.from({ length: max }, (_, at) => itemOf(from + at));
  };
  return { pages, inputs };
}

test('pairs unordered results across gaps and pages', async () => {
  const { rows } = await pairedRows(
    jobOf((n) => ({ n })),
    resultsAt([9_000, 2_001, 1, 2_000]),
  );
  expect(rows.map(({ input, result }) => [input.fields['n'], result.index])).toEqual(
    [1, 2_000, 2_001, 9_000].map((index) => [index, index]),
  );
});

test('fetches large inputs a few at a time', async () => {
  const large = new Uint8Array(10 * 1024 * 1024);
  const job = jobOf(() => large);
  await pairedRows(job, resultsAt([0, 1, 2, 3, 4]));
  expect(job.pages).toEqual([1, 2, 2]);
});
