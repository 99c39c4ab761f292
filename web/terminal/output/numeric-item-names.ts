// Finds the items whose names are numbers, as in `::: 1 2 3`. Numbered folders could be mistaken
// for theirs.
import { pageItemsMax } from '../../client/api/method.ts';
import type { Job } from '../../client/api/types.ts';

/** The item names that are numbers, other than the item's own index. */
export async function numericNamesOf(job: Job): Promise<Set<string>> {
  const names = new Set<string>();
  for (let from = 0; from < job.progress.items; from += pageItemsMax) {
    for (const [at, item] of (await job.inputs(from, pageItemsMax)).entries()) {
      const name = item instanceof File ? item.name : typeof item === 'string' ? item : '';
      const [, number] = /(?:^|\/)(\d+)\/*$/.exec(name) ?? [];
      if (number !== undefined && number !== String(from + at)) names.add(number);
    }
  }
  return names;
}
