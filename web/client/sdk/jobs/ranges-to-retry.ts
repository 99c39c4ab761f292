import type { DecidedSpan } from '../../../protocol/contracts/ledger.ts';
import { LullError } from '../errors.ts';
import { intersect, union, type RangeList } from '../../../lib/collections/range-list.ts';

/** The listed items that have finished, or else all failed ones. @throws LullError if there are none */
export function rangesToRetry(
  decided: readonly DecidedSpan[],
  items: number,
  indices: readonly number[] | undefined,
): RangeList {
  const eligible = decided.filter(({ outcome }) => indices !== undefined || outcome === 'failed');
  const finished = union(eligible.map(({ range }) => range));
  const requested = indices?.map((index) => [index, index + 1] as const);
  const ranges = requested === undefined ? finished : intersect(finished, requested);
  if (ranges.length > 0) return ranges;
  if (indices === undefined) throw new LullError('not-found', 'No item has failed.');
  if (indices.some((index) => index >= items))
    throw new LullError('not-found', `No such item: the job has ${items} items, numbered from 0.`);
  throw new LullError('not-found', 'None of the listed items has finished yet.');
}
