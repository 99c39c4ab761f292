import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { equalBytes } from './bytes.ts';
import {
  splitBuffers,
  prefixOf,
  joinBuffers,
  totalLength,
  fixedChunksOf,
  type BufferList,
} from './buffer-list.ts';

/** Bytes split over up to nine buffers, some of them empty. */
const inChunks: fc.Arbitrary<BufferList> = fc.array(fc.uint8Array({ maxLength: 40 }), {
  maxLength: 9,
});
const anyLength = fc.integer({ min: 1, max: 50 });

describe('a buffer list', () => {
  it('joins to the same bytes, without copying a single buffer', () => {
    fc.assert(
      fc.property(inChunks, (chunks) =>
        equalBytes(joinBuffers(chunks), Uint8Array.from(chunks.flatMap((chunk) => [...chunk]))),
      ),
    );
    const only = Uint8Array.of(1, 2);
    expect(joinBuffers([only])).toBe(only);
  });

  it('splits into the same bytes, within the maximum count', () => {
    fc.assert(
      fc.property(
        inChunks,
        anyLength,
        fc.integer({ min: 1, max: 12 }),
        (chunks, bytesMax, chunksMax) => {
          const cut = splitBuffers(chunks, bytesMax, chunksMax);
          const each = Math.max(bytesMax, Math.ceil(totalLength(chunks) / chunksMax));
          return (
            equalBytes(joinBuffers(cut), joinBuffers(chunks)) &&
            cut.length <= chunksMax &&
            cut.every(({ length }) => length > 0 && length <= each)
          );
        },
      ),
    );
  });

  it('splits into views, unless too many buffers force a copy', () => {
    const whole = Uint8Array.of(1, 2, 3, 4, 5);
    expect(
      splitBuffers([whole], 2, 3).map((chunk) => [chunk.buffer === whole.buffer, ...chunk]),
    ).toEqual([
      [true, 1, 2],
      [true, 3, 4],
      [true, 5],
    ]);
    expect(splitBuffers([Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3)], 2, 2)).toEqual([
      Uint8Array.of(1, 2),
      Uint8Array.of(3),
    ]);
  });

  it('returns a prefix of the requested size', () => {
    fc.assert(
      fc.property(inChunks, fc.nat({ max: 400 }), (chunks, size) =>
        equalBytes(joinBuffers(prefixOf(chunks, size)), joinBuffers(chunks).subarray(0, size)),
      ),
    );
  });

  it('yields fixed-size chunks across buffer boundaries, then the remainder', () => {
    fc.assert(
      fc.property(inChunks, anyLength, (chunks, runBytes) => {
        // The next chunk overwrites this one.
        const runs = Array.from(fixedChunksOf(chunks, runBytes, new Uint8Array(runBytes)), (run) =>
          run.slice(),
        );
        return (
          equalBytes(joinBuffers(runs), joinBuffers(chunks)) &&
          runs.slice(0, -1).every(({ length }) => length === runBytes) &&
          runs.every(({ length }) => length > 0 && length <= runBytes)
        );
      }),
    );
  });
});
