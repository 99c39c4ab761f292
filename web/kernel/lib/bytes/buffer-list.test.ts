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
const inPieces: fc.Arbitrary<BufferList> = fc.array(fc.uint8Array({ maxLength: 40 }), {
  maxLength: 9,
});
const anyLength = fc.integer({ min: 1, max: 50 });

describe('a buffer list', () => {
  it('joins to the same bytes, without copying a single buffer', () => {
    fc.assert(
      fc.property(inPieces, (pieces) =>
        equalBytes(joinBuffers(pieces), Uint8Array.from(pieces.flatMap((piece) => [...piece]))),
      ),
    );
    const only = Uint8Array.of(1, 2);
    expect(joinBuffers([only])).toBe(only);
  });

  it('splits into the same bytes, within the maximum count', () => {
    fc.assert(
      fc.property(
        inPieces,
        anyLength,
        fc.integer({ min: 1, max: 12 }),
        (pieces, bytesMax, piecesMax) => {
          const cut = splitBuffers(pieces, bytesMax, piecesMax);
          const each = Math.max(bytesMax, Math.ceil(totalLength(pieces) / piecesMax));
          return (
            equalBytes(joinBuffers(cut), joinBuffers(pieces)) &&
            cut.length <= piecesMax &&
            cut.every(({ length }) => length > 0 && length <= each)
          );
        },
      ),
    );
  });

  it('splits into views, unless too many buffers force a copy', () => {
    const whole = Uint8Array.of(1, 2, 3, 4, 5);
    expect(
      splitBuffers([whole], 2, 3).map((piece) => [piece.buffer === whole.buffer, ...piece]),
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
      fc.property(inPieces, fc.nat({ max: 400 }), (pieces, size) =>
        equalBytes(joinBuffers(prefixOf(pieces, size)), joinBuffers(pieces).subarray(0, size)),
      ),
    );
  });

  it('yields fixed-size chunks across buffer boundaries, then the remainder', () => {
    fc.assert(
      fc.property(inPieces, anyLength, (pieces, runBytes) => {
        // The next chunk overwrites this one.
        const runs = Array.from(fixedChunksOf(pieces, runBytes, new Uint8Array(runBytes)), (run) =>
          run.slice(),
        );
        return (
          equalBytes(joinBuffers(runs), joinBuffers(pieces)) &&
          runs.slice(0, -1).every(({ length }) => length === runBytes) &&
          runs.every(({ length }) => length > 0 && length <= runBytes)
        );
      }),
    );
  });
});
