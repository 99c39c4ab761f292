// Plans the computed events that announce a result blob. Pure.
import { intersect } from '../../../../lib/collections/range-list.ts';
import { failedRangesMax } from '../../../../protocol/jobs/ledger-event.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { RoundSpan } from '../spans.ts';

export interface PlannedEvent {
  readonly range: Range;
  readonly failed: Range[];
  readonly round: number;
}

/**
 * Plans events that cover the intersection of `blob` and `spans` (ascending, without overlaps): one
 * per contiguous range of one round, and more if over `failedRangesMax` ranges failed. All of them
 * name the same result object.
 */
export function planComputedEvents(
  blob: Range,
  failed: readonly Range[],
  spans: readonly RoundSpan[],
): PlannedEvent[] {
  const events: PlannedEvent[] = [];
  for (const span of joinAdjacent(spans)) {
    const end = Math.min(blob[1], span.range[1]);
    let first = Math.max(blob[0], span.range[0]);
    if (first >= end) continue;
    const failedInSpan = intersect(failed, [[first, end]]);
    while (first < end) {
      const batch = failedInSpan.splice(0, failedRangesMax);
      const last = failedInSpan.length > 0 ? batch.at(-1)![1] : end;
      events.push({ range: [first, last], failed: batch, round: span.round });
      first = last;
    }
  }
  return events;
}

/** Joins neighbours of the same round and shard, unless one is being voted on. */
function joinAdjacent(spans: readonly RoundSpan[]): RoundSpan[] {
  const result: RoundSpan[] = [];
  for (const { range, round, shard, votes } of spans) {
    const before = result.at(-1);
    const isVotedOn = votes !== undefined || before?.votes !== undefined;
    if (
      before !== undefined &&
      !isVotedOn &&
      before.round === round &&
      before.shard === shard &&
      before.range[1] === range[0]
    )
      result[result.length - 1] = { range: [before.range[0], range[1]], round, shard };
    else result.push({ range, round, shard, votes });
  }
  return result;
}
