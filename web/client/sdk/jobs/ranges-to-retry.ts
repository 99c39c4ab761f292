import { RangeSet } from '../../../kernel/lib/collections/range-map.ts';
import type { DecidedSpan } from '../../../kernel/protocol/contracts/ledger.ts';
import { LullError } from '../errors.ts';

/** The listed items that have finished, or else all failed ones. @throws LullError if there are none */
export function rangesToRetry(
  decided: readonly DecidedSpan[],
  items: number,
  indices: readonly number[] | undefined,
): [number, number][] {
  const requested = indices === undefined ? undefined : new Set(indices);
  const again = new RangeSet();
  for (const { range, outcome } of decided) {
    if (requested !== undefined) {
      for (let index = range[0]; index < range[1]; index++)
        if (requested.has(index)) again.add(index, index + 1);
    } else if (outcome === 'failed') again.add(...range);
  }
  const ranges = [...again.spans()].map(([first, end]): [number, number] => [first, end]);
  if (ranges.length === 0 && indices?.some((index) => index >= items))
    throw new LullError('not-found', `No such item: the job has ${items} items, numbered from 0.`);
  if (ranges.length === 0)
    throw new LullError(
      'not-found',
      requested === undefined
        ? 'No item has failed.'
        : 'None of the listed items has finished yet.',
    );
  return ranges;
}
