import { expect, test } from 'vitest';
import { totalLength } from '../../lib/bytes/buffer-list.ts';
import { checkpointChainMax } from '../limits.ts';
import { incrementBytesMax, withMerge } from './chain.ts';

const chunkOf = (bytes: number) => new Uint8Array(bytes);

test.each([1, 300, 899])('without merges, increments of %i bytes stay bounded', (bytes) => {
  const chunks = [chunkOf(1_000)];
  while (bytes <= incrementBytesMax(chunks, false)) chunks.push(chunkOf(bytes));
  expect(chunks.length).toBeGreaterThan(1);
  expect(chunks.length).toBeLessThan(checkpointChainMax);
  expect(totalLength(chunks)).toBeLessThanOrEqual(2_000);
});

test('a merge applies once, and a later increment keeps its number', () => {
  const chain = { before: 5, chunks: [9, 1, 2, 3].map(chunkOf), inherited: [] };
  const merge = { before: 5, from: 1, end: 3, chunk: chunkOf(4) };
  const merged = withMerge(chain, merge);
  expect(merged).toMatchObject({ before: 6, chunks: [9, 4, 3].map(chunkOf) });
  expect(withMerge(merged, merge)).toBe(merged);
});
