// Looks up which items of a claimed part are still undecided in the local ledger.
import {
  ledgerContract,
  type DonorTally,
  type LongItem,
  type LookupScope,
} from '../../../protocol/contracts/ledger.ts';
import type { Claim } from '../../../protocol/contracts/queue.ts';
import type { Bus } from '../../../platform/service.ts';
import { spansBefore, spansFrom, type UndecidedRange } from './spans.ts';

export const undecidedSpansMax = 1_024;

export interface UndecidedItems {
  readonly spans: UndecidedRange[];
  /** The items that were interrupted repeatedly. */
  readonly long: readonly LongItem[];
  /** Those that have yielded to another job. */
  readonly preempted: readonly number[];
  readonly tallies: readonly DonorTally[];
  /** How many items of the job this group has to compute. */
  readonly items: number;
}

export async function lookUpUndecided(
  bus: Bus,
  { job, range }: Claim,
  scope: LookupScope = 'runnable',
): Promise<UndecidedItems | undefined> {
  const reply = await bus.ask(ledgerContract.listUndecided, {
    job,
    from: range[0],
    end: range[1],
    max: undecidedSpansMax,
    scope,
  });
  if (!reply.ok) return undefined;
  // Clipped, because the ledger may return a whole undecided span that only touches the range.
  const { undecided, long, preempted = [], tallies = [], items = 0 } = reply.value.body;
  const spans = spansFrom(spansBefore(undecided, range[1]), range[0]);
  return { spans, long, preempted, tallies, items };
}
