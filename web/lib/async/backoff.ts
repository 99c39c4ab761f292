/** Exponential backoff after this many consecutive failures: `firstMs`, doubling up to `maxMs`. */
export const backoffMs = (failures: number, firstMs: number, maxMs = Infinity): number =>
  Math.min(maxMs, firstMs * 2 ** (failures - 1));
