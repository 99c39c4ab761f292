// Histogram bins with round edges, and summary statistics.

export interface Bin {
  readonly from: number;
  /** Exclusive, except in the last bin. */
  readonly to: number;
  readonly count: number;
}

const binsMax = 40;

/** Uses about sqrt(n) bins of a round width. Non-finite values are ignored. */
export function histogramOf(values: ArrayLike<number>): Bin[] {
  let [min, max, count] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0];
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    if (!Number.isFinite(value)) continue;
    count++;
    if (value < min) min = value;
    if (value > max) max = value;
  }
  if (count === 0) return [];
  if (!isDivisible(min, max)) return [{ from: min, to: max, count }];
  const targetBins = Math.min(binsMax, Math.max(5, Math.ceil(Math.sqrt(count))));
  const step = roundStep((max - min) / targetBins);
  const first = Math.floor(min / step);
  const bins = Math.max(1, Math.floor(max / step) - first + 1);
  const counts = new Uint32Array(bins);
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    if (Number.isFinite(value))
      counts[Math.min(bins - 1, Math.max(0, Math.floor(value / step) - first))]!++;
  }
  return Array.from(counts, (each, i) => ({
    from: roundOff((first + i) * step),
    to: roundOff((first + i + 1) * step),
    count: each,
  }));
}

/**
 * Whether round steps can divide the range. They cannot if its ends differ only by rounding errors,
 * or if its width underflows or overflows.
 */
export const isDivisible = (min: number, max: number): boolean =>
  max - min > Math.max(Math.abs(max) * 1e-13, 1e-300) && Number.isFinite(max - min);

/** The smallest step of 1, 2 or 5 times a power of ten that is at least the argument. */
export function roundStep(min: number): number {
  const power = 10 ** Math.floor(Math.log10(min));
  return (
    [1, 2, 5, 10].map((factor) => factor * power).find((step) => step >= min * 0.999_999) ??
    10 * power
  );
}

/** Removes floating-point noise, as in 0.1 + 0.2. */
export const roundOff = (value: number): number => Number(value.toPrecision(15));

/** Minimum, median, maximum and mean; null if there are no finite values. */
export function statisticsOf(
  values: ArrayLike<number>,
): { min: number; median: number; max: number; mean: number } | null {
  const sorted = Float64Array.from(
    Array.from(values).filter((value) => Number.isFinite(value)),
  ).sort();
  if (sorted.length === 0) return null;
  const mean = sorted.reduce((sum, value) => sum + value, 0) / sorted.length;
  const half = sorted.length >> 1;
  const median = sorted.length % 2 === 1 ? sorted[half]! : (sorted[half - 1]! + sorted[half]!) / 2;
  return { min: sorted[0]!, median, max: sorted.at(-1)!, mean };
}
