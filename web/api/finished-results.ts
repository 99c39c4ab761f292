import type { Job, Result } from '../sdk/types.ts';
import { decidedRanges, itemsInRanges } from './decided-ranges.ts';

/** The maximum number of results that the SDK returns per call. */
const pageItems = 2_000;

/**
 * The results that exist now, from item `from` on, in input order. Does not wait for unfinished
 * items.
 */
export async function* finishedResults(
  job: Pick<Job, 'overview' | 'peek' | 'progress'>,
  from = 0,
): AsyncGenerator<Result, void> {
  const { items, committed, failed } = job.progress;
  const ranges = decidedRanges((await job.overview()).spans);
  // An overview is truncated when a job has very many spans.
  if (itemsInRanges(ranges) < committed + failed) ranges.push([ranges.at(-1)?.[1] ?? 0, items]);
  let next = from;
  for (const [first, end] of ranges) {
    for (next = Math.max(next, first); next < end; next += pageItems)
      yield* await job.peek(next, pageItems);
  }
}
