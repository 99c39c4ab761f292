import { expect, test } from 'vitest';
import { headerOf, restoreMemory, toSparse } from './sparse-snapshot.ts';

const MiB = 2 ** 20;
const header = Uint8Array.of(9, 9, 9, 9, 12, 0, 0, 0, 7, 7, 7, 7);
const memory = Buffer.alloc(3.5 * MiB)
  .fill(1, 0, 10)
  .fill(2, 3.25 * MiB);
const sparse = toSparse(Buffer.concat([header, memory]));

test('omits blocks of zeros, and restores a memory that had grown', () => {
  expect(sparse.length).toBeLessThan(1.6 * MiB);
  expect(headerOf(sparse)).toEqual(header);
  const heap = {
    HEAPU8: new Uint8Array(MiB),
    growMemory: (bytes: number) => void (heap.HEAPU8 = new Uint8Array(bytes)),
  };
  restoreMemory(sparse, heap);
  expect(memory.equals(heap.HEAPU8)).toBe(true);
});

test('names the memory limit if the memory cannot grow', () => {
  const heap = { HEAPU8: new Uint8Array(MiB), growMemory: () => undefined };
  expect(() => restoreMemory(sparse, heap)).toThrow('memory limit');
});
