// Summarises the cost and findings of checking for a job's submitter. Nothing is decided here.
import { checksPerReplyMax, type Findings } from '../../../../protocol/jobs/votes.ts';
import { allResults, isNear, opinionOf, type CheckedPart } from './part-results.ts';
import type { Disagreement } from '../../../../protocol/jobs/activity.ts';

export function findingsIn(parts: readonly CheckedPart[]): Omit<Findings, 'disputed' | 'problem'> {
  const repeated = parts.flatMap(({ sampled }) => sampled?.repeated ?? []);
  const times = parts.map(timesOf);
  const onceMs = sum(times.map(({ once }) => once));
  return {
    price: onceMs > 0 ? sum(times.map(({ spent }) => spent)) / onceMs : 0,
    nearly: parts.filter(differsInLastDigits).length,
    intervals: repeated.length,
    faults: repeated
      .filter(({ body }) => !body.same)
      .slice(0, checksPerReplyMax)
      .map(({ identity, body: { item, interval, intervals, by } }) => ({
        item,
        interval,
        intervals,
        by,
        foundBy: identity,
      })),
  };
}

/**
 * Why these parts' results differ, if the cause is known not to be the job's function. `error` is
 * the comparator's error.
 */
export function disagreementCause(
  parts: readonly CheckedPart[],
  error: string,
): Disagreement | undefined {
  if (error !== '') return { cause: 'comparator', message: error };
  return parts.some(differsInLastDigits) ? { cause: 'rounding' } : undefined;
}

function differsInLastDigits(part: CheckedPart): boolean {
  const results = [...part.results.values()];
  return results.some((a) => results.some((b) => opinionOf(part, a, b) === false && isNear(a, b)));
}

/** Skips a part that no donor has computed from the start, because its duration is unknown. */
function timesOf(part: CheckedPart): { readonly once: number; readonly spent: number } {
  const { results, relayed, sampled, verdict } = part;
  const timed = [...(results.size > 0 ? results : relayed).values()];
  if (verdict === undefined || timed.length === 0) return { once: 0, spent: 0 };
  const events = [...allResults(part).map(({ event }) => event), ...(sampled?.repeated ?? [])];
  const once = sum(timed.map(({ event }) => event.body.tookMs)) / timed.length;
  // A shared lane's result reports only its last segment's time, but stands for a full computation.
  return { once, spent: sum(events.map(({ body }) => body.tookMs)) + relayed.size * once };
}

const sum = (amounts: readonly number[]): number =>
  amounts.reduce((total, amount) => total + amount, 0);
