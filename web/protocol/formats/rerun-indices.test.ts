import { expect, test } from 'vitest';
import { indexSegments, readIndices } from './rerun-indices.ts';

const indices = Uint32Array.from({ length: 300_000 }, (_, i) => 7 * i);
const segments = [...indexSegments(indices)];
const read = (first: number, end: number) => readIndices(async (i) => segments[i]!, [first, end]);

test('a range is read across segments', async () => {
  expect(segments).toHaveLength(2);
  expect(await read(262_140, 262_150)).toEqual(indices.slice(262_140, 262_150));
});

test('a list that is too short is refused', async () => {
  await expect(read(299_999, 300_001)).rejects.toThrow('index of every item');
});
