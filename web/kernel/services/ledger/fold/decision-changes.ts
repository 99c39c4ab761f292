// Collects the item ranges that an event decides or reopens.
import { RangeSet } from '../../../../lib/collections/range-map.ts';
import type { Range } from '../../../../protocol/schemas.ts';

/** Adjacent ranges are merged. */
export class ChangeCollector {
  readonly decided: [number, number][] = [];
  readonly reopened: [number, number][] = [];
}

export interface DecisionChanges {
  /** Ranges that had no outcome and have one now. */
  readonly decided: readonly Range[];
  /**
   * Ranges that had an outcome and have none now, because of a retry, or because another append
   * counts.
   */
  readonly reopened: readonly Range[];
}

/** Omits items that were both decided and reopened, which is no net change. */
export function netChanges({ decided, reopened }: ChangeCollector): DecisionChanges {
  if (decided.length === 0 || reopened.length === 0) return { decided, reopened };
  const [got, lost] = [rangeSetOf(decided), rangeSetOf(reopened)];
  const without = (one: RangeSet, other: RangeSet) =>
    [...one.spans()].flatMap(([first, end]) => [...other.gaps(first, end)]);
  return { decided: without(got, lost), reopened: without(lost, got) };
}

export function rangeSetOf(ranges: Iterable<Range>): RangeSet {
  const set = new RangeSet();
  for (const [first, end] of ranges) set.add(first, end);
  return set;
}
