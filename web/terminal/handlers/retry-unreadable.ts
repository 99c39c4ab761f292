// Implements `lull retry --unreadable`: recomputes the items whose results no online peer has.
import type { Job } from '../../sdk/types.ts';

const pageItems = 10_000;

/** Resolves with the number of items. */
export async function retryUnreadable(
  job: Pick<Job, 'overview' | 'peek' | 'retry'>,
): Promise<number> {
  let count = 0;
  for (const {
    state,
    range: [first, end],
  } of (await job.overview()).spans) {
    if (state !== 'committed') continue;
    for (let from = first; from < end; from += pageItems) {
      const indices = new Set(
        Array.from({ length: Math.min(pageItems, end - from) }, (_, at) => from + at),
      );
      for (const { index } of await job.peek(from, indices.size)) indices.delete(index);
      if (indices.size > 0) await job.retry([...indices]);
      count += indices.size;
    }
  }
  return count;
}
