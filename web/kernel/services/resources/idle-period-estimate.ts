// Estimates how long this machine usually stays idle before its user returns. The group uses this
// to place long items. Pure.
export const idlePeriodsMax = 16;
/** Shorter periods say more about a hand on the mouse than about the machine. */
const idlePeriodMsMin = 1_000;

/** In seconds, the latest last. */
export function addIdlePeriod(periods: readonly number[], lengthMs: number): readonly number[] {
  if (lengthMs < idlePeriodMsMin) return periods;
  return [...periods, Math.round(lengthMs / 1_000)].slice(-idlePeriodsMax);
}

/**
 * The median, or the current period once that is much longer. Undefined until one period has ended.
 */
export function typicalIdleSeconds(
  periods: readonly number[],
  currentMs: number,
): number | undefined {
  if (periods.length === 0) return undefined;
  const sorted = periods.toSorted((a, b) => a - b);
  const median = sorted[sorted.length >> 1]!;
  return Math.max(
    median,
    Math.floor(currentMs / 1_000) > 2 * median ? Math.floor(currentMs / 1_000) : 0,
  );
}
