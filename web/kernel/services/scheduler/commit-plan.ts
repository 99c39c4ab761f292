// Plans the computed events that announce a result blob. Pure.
import type { EventId } from '../../lib/ids.ts';
import { failedRangesMax } from '../../protocol/event.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { Said } from '../../protocol/votes.ts';

export interface RoundPiece {
  readonly range: Range;
  readonly round: number;
  readonly shard?: EventId | undefined;
  /** Present if votes are cast on exactly this range. */
  readonly said?: Said | undefined;
}

export interface PlannedEvent {
  readonly range: Range;
  readonly failed: Range[];
  readonly round: number;
}

/** Plans events that cover the intersection of `blob` and `spans` (ascending, without overlaps): one per contiguous range of one round, and more if over `failedRangesMax` ranges failed. All of them name the same result object. */
export function planEvents(blob: Range, failed: readonly Range[], pieces: readonly RoundPiece[]): PlannedEvent[] {
  const events: PlannedEvent[] = [];
  for (const piece of joined(pieces)) {
    const end = Math.min(blob[1], piece.range[1]);
    let first = Math.max(blob[0], piece.range[0]);
    if (first >= end) continue;
    const here = failed
      .filter((range) => range[0] < end && range[1] > first)
      .map((range): Range => [Math.max(first, range[0]), Math.min(end, range[1])]);
    while (first < end) {
      const some = here.splice(0, failedRangesMax);
      const last = here.length > 0 ? some.at(-1)![1] : end;
      events.push({ range: [first, last], failed: some, round: piece.round });
      first = last;
    }
  }
  return events;
}

/** Joins neighbours of the same round and shard, unless one is being voted on. */
function joined(pieces: readonly RoundPiece[]): RoundPiece[] {
  const whole: RoundPiece[] = [];
  for (const { range, round, shard, said } of pieces) {
    const before = whole.at(-1);
    const isVotedOn = said !== undefined || before?.said !== undefined;
    if (before !== undefined && !isVotedOn && before.round === round && before.shard === shard && before.range[1] === range[0])
      whole[whole.length - 1] = { range: [before.range[0], range[1]], round, shard };
    else whole.push({ range, round, shard, said });
  }
  return whole;
}
