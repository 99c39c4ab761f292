// The histogram and the summary statistics of a column of numbers.
import { bisectLeft, bisectRight } from 'd3-array';
import { roundNumbersAround } from './scale.ts';

/** Describes the finite values of a column. */
export interface Distribution {
  readonly count: number;
  /** How many infinite values were left out. NaN stands for a missing value, and is not counted. */
  readonly infinite: number;
  readonly min: number;
  readonly median: number;
  readonly mean: number;
  readonly max: number;
  /** Bin `i` counts the values from `edges[i]` up to, but without, `edges[i + 1]`. */
  readonly edges: readonly number[];
  readonly counts: readonly number[];
}

/** Null if no value is finite. Equal values get one bin without width. */
export function distributionOf(column: ArrayLike<number>): Distribution | null {
  const numbers = new Float64Array(column).filter((value) => !Number.isNaN(value));
  const sorted = numbers.filter((value) => Number.isFinite(value)).toSorted();
  const count = sorted.length;
  if (count === 0) return null;
  const edges = edgesOf(sorted);
  const starts = edges.slice(0, -1).map((edge) => bisectLeft(sorted, edge));
  return {
    count,
    infinite: numbers.length - count,
    min: sorted[0]!,
    median: meanOf(sorted.subarray((count - 1) >> 1, (count >> 1) + 1)),
    mean: meanOf(sorted),
    max: sorted.at(-1)!,
    edges,
    counts: starts.map((start, i) => (starts[i + 1] ?? count) - start),
  };
}

function edgesOf(sorted: Float64Array): number[] {
  const [min, max] = [sorted[0]!, sorted.at(-1)!];
  if (min === max) return [min, max];
  const bins = Math.min(25, Math.max(5, Math.sqrt(sorted.length)));
  const edges = roundNumbersAround(min, max, bins, resolutionOf(sorted));
  const first = Math.min(bisectRight(edges, min) - 1, edges.length - 2);
  return edges.slice(first, bisectRight(edges, max) + 1);
}

/** Bins that are finer than the data, such as halves for dice, would leave gaps that mean nothing. */
function resolutionOf(sorted: Float64Array): number {
  let gap = 1;
  for (let i = 1; i < sorted.length; i++) gap = Math.min(gap, sorted[i]! - sorted[i - 1]! || gap);
  // The tolerance is for differences such as 0.3 - 0.2, which is just under 0.1.
  return 10 ** Math.floor(Math.log10(gap) + 0.01);
}

/**
 * The exact mean, rounded once. A sum of doubles can overflow or cancel, and D3's `fsum` drops
 * terms if their magnitudes are too many.
 */
function meanOf(values: Float64Array): number {
  const words = new DataView(values.buffer, values.byteOffset, values.byteLength);
  const sumsByExponent = new Map<number, bigint>();
  for (let i = 0; i < values.length; i++) {
    const exponent = Math.max(1, (words.getUint16(8 * i + 6, true) >> 4) & 0x7ff);
    const significand = BigInt((values[i]! / 2 ** (exponent - 1023)) * 2 ** 52);
    sumsByExponent.set(exponent, (sumsByExponent.get(exponent) ?? 0n) + significand);
  }
  // The unit is the smallest double, 2^-1074, which is 5^1074 × 10^-1074.
  let total = 0n;
  for (const [exponent, sum] of sumsByExponent) total += sum << BigInt(exponent - 1);
  return Number(`${(total * 5n ** 1074n * 10n ** 30n) / BigInt(values.length)}e-1104`);
}
