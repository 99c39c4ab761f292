// Statistics that are robust against outliers.

/** The two values in the middle, which are the same one if their number is odd. */
export function middleValues(values: readonly number[]): [lower: number, upper: number] {
  const sorted = Float64Array.from(values).toSorted();
  return [sorted[(sorted.length - 1) >> 1] ?? 0, sorted[sorted.length >> 1] ?? 0];
}

export function median(values: readonly number[]): number {
  const [lower, upper] = middleValues(values);
  return (lower + upper) / 2;
}

/**
 * The standard deviation of errors around 0, from the size that four in five stay below: 1.28
 * deviations, if they are normal.
 */
export function spreadOf(errors: readonly number[]): number {
  return (
    (Float64Array.from(errors, Math.abs).toSorted()[Math.floor(0.8 * errors.length)] ?? 0) / 1.28
  );
}

/** Appends to a list, retaining only its last `max` entries. */
export function pushBounded<T>(list: T[], entry: T, max: number): void {
  if (list.push(entry) > max) list.shift();
}
