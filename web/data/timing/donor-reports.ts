// Turns what donors have reported into intervals on the job's axis. Their figures are claims, so
// each is cut to the job's bounds. Pure.
import { subtract, takeLast } from '../../lib/collections/range-list.ts';
import { RangeSet } from '../../lib/collections/range-map.ts';
import { groupBy } from '../../lib/collections/group-by.ts';
import type { ComputedPart, Milestone } from '../../protocol/contracts/ledger.ts';
import type { Phase } from '../../protocol/jobs/phases.ts';
import type { Range } from '../../protocol/schemas.ts';
import { clampTo, type Interval } from './intervals.ts';
import { donorOf, predecessorsOf } from './predecessors.ts';
import type { TimeUse } from './time-uses.ts';

export type TimedPart = Omit<ComputedPart, 'event' | 'result' | 'team'>;

export interface JobHistory {
  /** From the submission until now. */
  readonly bounds: Interval;
  /** With their authors' clocks aligned. */
  readonly parts: readonly TimedPart[];
  readonly milestones: readonly Milestone[];
  /** Whether the job asks for several results for each item. */
  readonly isChecked: boolean;
  /** Whether every item so far has an outcome. */
  readonly isDecided: boolean;
}

export interface Report extends Interval {
  /** The peer id of the tab whose time it was. */
  readonly tab: string;
  readonly use: TimeUse;
  /** Otherwise it only explains why cores were free. */
  readonly holdsCore: boolean;
  /** Present if the time went to this part. */
  readonly part?: TimedPart;
}

const phaseUses: Readonly<Record<Phase['kind'], Pick<Report, 'use' | 'holdsCore'>>> = {
  startup: { use: 'startup', holdsCore: true },
  suspended: { use: 'paused', holdsCore: true },
  wastedStartup: { use: 'startup', holdsCore: true },
  lost: { use: 'lost', holdsCore: true },
  saved: { use: 'computing', holdsCore: true },
  transfer: { use: 'transfer', holdsCore: false },
  paused: { use: 'paused', holdsCore: false },
  otherJobs: { use: 'otherJobs', holdsCore: false },
};

export function reportsOf({ bounds, parts, milestones, isChecked }: JobHistory): Report[] {
  const inOrder = parts.toSorted((a, b) => a.at - b.at);
  const byTab = groupBy(inOrder, tabOf);
  const useOf = isChecked ? () => 'computing' as const : repetitionDetector();
  return [
    ...inOrder.flatMap((part) => {
      const use = useOf(part);
      const phases = ownPhases(part).map((phase) => reportOf(phase, part));
      // A retry has few items, so fetching them and storing their errors is most of its cost.
      const asRetry = (one: Report) => (one.use === 'transfer' ? { ...one, use } : one);
      return [...workOf(part, use), ...(use === 'retries' ? phases.map(asRetry) : phases)];
    }),
    ...earlierRuns(inOrder, byTab),
    ...lastInterruptions(milestones, byTab),
  ]
    .map((one) => ({ ...one, start: clampTo(bounds, one.start), end: clampTo(bounds, one.end) }))
    .filter(({ start, end, part }) => end > start || part !== undefined);
}

const tabOf = ({ actor, by }: TimedPart): string => actor ?? by;

const ownPhases = ({ phases = [] }: TimedPart): Phase[] =>
  phases.filter(({ of }) => of === undefined);

/** The part's time, counted back from its end, around the phases in which its run stood still. */
function workOf(part: TimedPart, use: TimeUse): Report[] {
  const { at, tookMs, phases = [] } = part;
  const standstills = phases
    .filter(({ kind }) => kind === 'startup' || kind === 'suspended')
    .map(({ start, ms }): Range => [start, start + ms]);
  const earliest = -standstills.reduce((sum, [start, end]) => sum + end - start, tookMs);
  const ranges = takeLast(subtract([[earliest, 0]], standstills), tookMs);
  return (ranges.length > 0 ? ranges : [[0, 0] as const]).map(([start, end]) => ({
    tab: tabOf(part),
    use,
    holdsCore: true,
    part,
    start: at + start,
    end: at + end,
  }));
}

const reportOf = ({ kind, start, ms }: Phase, part: TimedPart): Report => ({
  ...phaseUses[kind],
  tab: tabOf(part),
  start: part.at + start,
  end: part.at + start + ms,
});

/** Saved work is reported by its successor, and also by its own donor if that has a later result. */
function earlierRuns(
  parts: readonly TimedPart[],
  byTab: ReadonlyMap<string, readonly TimedPart[]>,
): Report[] {
  const reportedMs = new Map<string, number>();
  for (const part of parts)
    for (const { kind, ms } of ownPhases(part))
      if (kind === 'saved')
        reportedMs.set(donorOf(part.by), (reportedMs.get(donorOf(part.by)) ?? 0) + ms);
  const unreportedMs = (tab: string, ms: number) => {
    const left = reportedMs.get(donorOf(tab)) ?? 0;
    reportedMs.set(donorOf(tab), Math.max(0, left - ms));
    return Math.max(0, ms - left);
  };
  return parts.flatMap((part) => {
    const committedAt = (tab: string) =>
      byTab.get(tab)?.findLast(({ range }) => range[1] === part.range[0])?.at ?? 0;
    return predecessorsOf(part, committedAt, unreportedMs).map(({ kind, ...run }) => ({
      ...phaseUses[kind],
      ...run,
    }));
  });
}

/** A tab's later result would have reported the interruption among its phases. */
const lastInterruptions = (
  milestones: readonly Milestone[],
  byTab: ReadonlyMap<string, readonly TimedPart[]>,
): Report[] =>
  milestones.flatMap((one) =>
    one.kind === 'interrupted' && (byTab.get(one.actor)?.at(-1)?.at ?? 0) < one.at
      ? [{ ...phaseUses.lost, tab: one.actor, start: one.at - one.ranMs, end: one.at }]
      : [],
  );

/** Call with the parts in the order of their ends. */
function repetitionDetector(): (part: TimedPart) => TimeUse {
  const rounds = new Map<number, { computed: RangeSet; partial: RangeSet }>();
  return ({ round, range: [first, end], partial }) => {
    const seen = rounds.get(round) ?? { computed: new RangeSet(), partial: new RangeSet() };
    rounds.set(round, seen);
    const isRepeated = seen.computed.covers(first, end);
    const isRetry = seen.partial.covers(first, end);
    seen.computed.add(first, end);
    if (partial) seen.partial.add(first, end);
    if (isRetry) return 'retries';
    return isRepeated ? 'lost' : 'computing';
  };
}
