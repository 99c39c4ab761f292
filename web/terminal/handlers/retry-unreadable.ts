// Implements `lull retry --unreadable`: recomputes the items whose results no online peer has.
import { LullError } from '../../client/sdk/errors.ts';
import type { Job } from '../../client/api/types.ts';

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
      const readable = await job.peek(from, indices.size).catch((error: unknown) => {
        // Results that may have been removed can be computed again too, if their input is left.
        if (error instanceof LullError && error.code === 'not-found') return [];
        throw error;
      });
      for (const { index } of readable) indices.delete(index);
      if (indices.size > 0) await job.retry([...indices]);
      count += indices.size;
    }
  }
  return count;
}
