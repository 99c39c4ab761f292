// Estimates a job's remaining time, with a range.
import { formatTimeLeft } from '../../../data/text/format.ts';

export interface TimeLeft {
  readonly likelySeconds: number;
  readonly fromSeconds: number;
  readonly toSeconds: number;
}

/** With fewer samples, the variation of the rate is unknown. */
const observedSecondsMin = 8;
const windowCount = 6;

/**
 * `rates` are items per second, one sample per second, newest last. The estimate uses the mean of
 * the last minute, and the range the second slowest and second fastest of its six windows. null if
 * there is no progress or too few samples.
 */
export function timeLeftOf(itemsLeft: number, rates: readonly number[]): TimeLeft | null {
  // Before the first result and during a stall, the rate is unknown rather than low.
  const known = rates.slice(rates.lastIndexOf(0) + 1);
  // Parts grow and donors join at first, so the earlier half is left out.
  const recent = known.slice(-Math.min(60, Math.ceil(known.length / 2)));
  if (itemsLeft <= 0 || recent.length < observedSecondsMin) return null;
  const mean = meanOf(recent);
  const size = Math.ceil(recent.length / windowCount);
  const windowMeans = Array.from({ length: Math.ceil(recent.length / size) }, (_, i) =>
    meanOf(recent.slice(i * size, (i + 1) * size)),
  ).toSorted((a, b) => a - b);
  const slow = Math.max(windowMeans[Math.min(1, windowMeans.length - 1)]!, mean / 20);
  const fast = windowMeans[Math.max(0, windowMeans.length - 2)]!;
  return {
    likelySeconds: itemsLeft / mean,
    fromSeconds: itemsLeft / Math.max(fast, mean),
    toSeconds: itemsLeft / Math.min(slow, mean),
  };
}

const meanOf = (values: readonly number[]) =>
  values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);

/** For example '4 to 9 min left', or 'about 6 min left' if the range is narrow. */
export function formatEta(left: TimeLeft | null, etaSeconds: number | null): string {
  if (left === null) return formatTimeLeft(etaSeconds);
  const likely = formatTimeLeft(left.likelySeconds);
  if (left.likelySeconds < 30 || left.toSeconds < left.fromSeconds * 1.35) return likely;
  const [unit, per] =
    left.likelySeconds < 3_300
      ? (['min', 60] as const)
      : left.likelySeconds < 172_800
        ? (['h', 3_600] as const)
        : (['days', 86_400] as const);
  const from = Math.max(1, Math.floor(left.fromSeconds / per));
  const to = Math.ceil(left.toSeconds / per);
  return left.likelySeconds < 55 || to <= from ? likely : `${from} to ${to} ${unit} left`;
}
