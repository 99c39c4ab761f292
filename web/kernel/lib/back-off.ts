/** Exponential backoff after this many consecutive failures: `firstMs`, doubling up to `maxMs`. */
export const backOffMs = (failures: number, firstMs: number, mostMs = Infinity): number => Math.min(mostMs, firstMs * 2 ** (failures - 1));
