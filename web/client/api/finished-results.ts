import type { Job, Result, Span } from './types.ts';
import { estimateBytes } from '../../lib/encoding/estimate-bytes.ts';
import { decidedRanges } from './decided-ranges.ts';
import { countItems } from '../../lib/collections/range-list.ts';
import { pageItemsMax } from './method.ts';

/** A page arrives whole, so this bounds both its memory and the wait for it. */
const pageBytes = 16 * 1024 * 1024;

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
  if (countItems(ranges) < committed + failed) ranges.push([ranges.at(-1)?.[1] ?? 0, items]);
  yield* resultsAround(job, ranges, from);
}

/** The results of these ascending ranges. A page may reach past a range, and is yielded whole. */
export async function* resultsAround(
  job: Pick<Job, 'peek'>,
  ranges: readonly Span['range'][],
  from = 0,
): AsyncGenerator<Result, void> {
  let next = from;
  let pageItems = 1;
  for (const [first, end] of ranges) {
    next = Math.max(next, first);
    while (next < end) {
      const page = await job.peek(next, pageItems);
      next += pageItems;
      const fitting =
        page.length === 0 ? Infinity : (page.length * pageBytes) / estimateBytes(page);
      pageItems = Math.min(Math.ceil(fitting), pageItemsMax);
      yield* page;
    }
  }
}
