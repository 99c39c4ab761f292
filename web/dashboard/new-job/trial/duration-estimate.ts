// Estimates a job's duration from a local trial and the cores that the network offers now.
import { plural } from '../../../data/text/format.ts';
import { jobLifeMsDefault } from '../../../protocol/limits.ts';

export interface DurationEstimate {
  /** The cores currently available. */
  readonly cores: number;
  /** From the mean, fastest and slowest trial item. Other machines may be slower or faster. */
  readonly likelyMs: number;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Time to distribute code and input, and to collect the last results. */
const overheadMs = 1_500;
/** The minimum share of time spent computing, after the gaps between items and parts. */
const efficiency = 0.9;

/** null without trial items or available cores. */
export function estimateDuration(
  items: number,
  tookMs: readonly number[],
  cores: number,
): DurationEstimate | null {
  if (tookMs.length === 0 || cores <= 0 || items <= 0) return null;
  const lanes = Math.min(cores, items);
  const totalMs = (ms: number) => overheadMs + (ms * items) / lanes / efficiency;
  const mean = tookMs.reduce((sum, ms) => sum + ms, 0) / tookMs.length;
  // Three items are a small sample, so the range is at least 2/3 to 1.5 times the mean.
  return {
    cores,
    likelyMs: totalMs(mean),
    fromMs: totalMs(Math.min(mean / 1.5, ...tookMs)),
    toMs: totalMs(Math.max(mean * 1.5, ...tookMs)),
  };
}

/** '' if the job is likely to end while it is certain to be kept. `keepMs` is null by default. */
export function lifeWarning(likelyMs: number, keepMs: number | null): string {
  const lifeMs = keepMs ?? jobLifeMsDefault;
  if (likelyMs <= lifeMs) return '';
  const days = plural(Number((lifeMs / 86_400_000).toFixed(1)), 'day');
  return keepMs === null
    ? `That exceeds the ${days} for which a job is certain to be kept. An open tab extends it: come back every few days.`
    : `That exceeds the ${days} that you chose to keep it, so it would be deleted unfinished.`;
}
