// Plans work shedding: what a busy donor gives up while other workers, remote or its own, are idle.
// That is either a whole part that it has not started, or the unstarted items of its longest part,
// in equal shares for itself and the idle workers. Pure.
import type { RecordId } from '../../../lib/ids.ts';
import type { Range } from '../../../protocol/schemas.ts';

/**
 * Less work than this is faster to do than to shed: the items have to be appended and claimed, and
 * the results announced.
 */
export const shedMsMin = 300;
const shedRoundTrips = 3;
/** By then the group has seen the effect of the last shedding. */
export const shedCooldownMs = 1_200;
/** A worker is briefly idle between two parts. */
export const idleSettleMs = 300;
/**
 * For each owner that ranks before it, a tab waits this much longer, so that they can act first.
 */
export const shedRankDelayMs = 400;
export const shedPartsMax = 7;

export interface PartProgress {
  readonly record: RecordId;
  readonly begun: boolean;
  /** How many items have an outcome, and how many there are. */
  readonly finished: number;
  readonly items: number;
  /** As measured, or a lower bound. */
  readonly itemMs: number;
}

export interface SheddingInputs {
  readonly now: number;
  /** Parts that anybody may claim. */
  readonly waiting: number;
  /** Workers with nothing to do, of this tab and of others. */
  readonly idleHere: number;
  readonly idleElsewhere: number;
  /** Since when workers have been idle and nothing was waiting. */
  readonly idleSince: number;
  /** This tab's rank among those that have work. */
  readonly rank: number;
  readonly lastShedAt: number;
  /** The round trip between members. */
  readonly rttMs: number;
  /** How long every core here has been running its current part; 0 if one is not. */
  readonly busyMs: number;
  /** In the order in which they were claimed. */
  readonly held: readonly PartProgress[];
}

export type SheddingPlan =
  | { readonly kind: 'whole'; readonly records: readonly RecordId[] }
  /** Retains the first `keep` items, and sheds the rest in up to `partCount` parts. */
  | {
      readonly kind: 'tail';
      readonly record: RecordId;
      readonly keep: number;
      readonly partCount: number;
    };

export function planShedding({
  now,
  waiting,
  idleHere,
  idleElsewhere,
  idleSince,
  rank,
  lastShedAt,
  rttMs,
  busyMs,
  held,
}: SheddingInputs): SheddingPlan | undefined {
  const minMs = Math.max(shedMsMin, shedRoundTrips * rttMs);
  const idle = idleHere + idleElsewhere;
  if (waiting > 0 || idle === 0 || now - lastShedAt < shedCooldownMs) return undefined;
  if (now - idleSince < idleSettleMs + Math.max(0, rank - idle + 1) * shedRankDelayMs)
    return undefined;
  // Even a short part is worth shedding if it waits behind long ones.
  const ahead = held.filter(
    ({ begun, items, itemMs }) => !begun && Math.max(items * itemMs, busyMs) >= minMs,
  );
  if (ahead.length > 0 && idleElsewhere > 0)
    return { kind: 'whole', records: ahead.slice(-idleElsewhere).map(({ record }) => record) };
  let longest: PartProgress | undefined;
  let longestMs = 0;
  for (const one of held) {
    const ms = unstartedOf(one) * one.itemMs;
    if (one.begun && ms > longestMs) [longest, longestMs] = [one, ms];
  }
  if (longest === undefined) return undefined;
  const left = unstartedOf(longest);
  const partCount = Math.min(
    idle,
    shedPartsMax,
    left,
    Math.max(1, Math.floor(longestMs / minMs) - 1),
  );
  const shed = Math.ceil((left * partCount) / (partCount + 1));
  if (shed * longest.itemMs < minMs) return undefined;
  return { kind: 'tail', record: longest.record, keep: longest.items - shed, partCount };
}

/** How many items have not started. One is in progress. */
const unstartedOf = ({ finished, items }: PartProgress) => Math.max(0, items - finished - 1);

/**
 * The item at which to end, so that `keep` items of `ranges` (in ascending order, without overlaps)
 * come before it.
 */
export function endAfter(ranges: readonly Range[], keep: number): number {
  let rest = keep;
  for (const [first, end] of ranges) {
    if (rest < end - first) return first + rest;
    rest -= end - first;
  }
  return ranges.at(-1)![1];
}

export interface RoundRange {
  readonly range: Range;
  readonly round: number;
}

/** The spans before item `at`; below, the spans from it on. */
export const spansBefore = <T extends RoundRange>(spans: readonly T[], at: number): T[] =>
  spans.flatMap((span) =>
    span.range[0] < at
      ? [{ ...span, range: [span.range[0], Math.min(at, span.range[1])] as const }]
      : [],
  );
export const spansFrom = <T extends RoundRange>(spans: readonly T[], at: number): T[] =>
  spans.flatMap((span) =>
    span.range[1] > at
      ? [{ ...span, range: [Math.max(at, span.range[0]), span.range[1]] as const }]
      : [],
  );
export const countSpanItems = (spans: readonly { readonly range: Range }[]) =>
  spans.reduce((sum, { range: [first, end] }) => sum + end - first, 0);

/**
 * Splits the spans into about `count` parts, grouped by round, because one append has one round.
 */
export function splitIntoParts(
  spans: readonly RoundRange[],
  count: number,
): Map<number, [number, number][]> {
  const size = Math.max(1, Math.ceil(countSpanItems(spans) / count));
  const byRound = new Map<number, [number, number][]>();
  for (const { range, round } of spans) {
    const ranges = byRound.get(round) ?? [];
    byRound.set(round, ranges);
    for (let first = range[0]; first < range[1]; first += size)
      ranges.push([first, Math.min(first + size, range[1])]);
  }
  return byRound;
}
