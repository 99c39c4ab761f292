// Accounts for the time of each core that has worked on a job, from its first work until it left or
// the job ended. The timeline draws the segments, and the advice is about their totals. Pure.
import { groupBy } from '../../lib/collections/group-by.ts';
import { intersect, subtract, union, type RangeList } from '../../lib/collections/range-list.ts';
import type { Range } from '../../protocol/schemas.ts';
import { reportsOf, type JobHistory, type Report } from './donor-reports.ts';
import { extentOf, type Interval } from './intervals.ts';
import { donorOf } from './predecessors.ts';
import { timeUses, type TimeTotals, type TimeUse } from './time-uses.ts';
import { workSupplyOf, type WorkSupply } from './work-supply.ts';

/**
 * A part is dated when its result reaches the page, so successive parts of one core may seem to
 * overlap by this share.
 */
const overlapTolerance = 0.3;
const overlapMsMax = 500;
const roundingMs = 2;
/** Also bounds the weight that a donor can give itself. */
const coresMax = 64;
/** How long after a donor's last work others may still start the items that they had claimed. */
const claimedMsMin = 2_000;

export interface Segment extends Interval {
  /** Its identity, or only the start of that if it has no result on record. */
  readonly donor: string;
  readonly core: number;
  readonly use: TimeUse;
  /** The items that were computed. */
  readonly range?: Range;
}

export interface TimeAccount {
  /** Those of one core do not overlap. A gap is time in which the donor was away. */
  readonly segments: readonly Segment[];
  readonly totals: TimeTotals;
  /** How long any core was accounted for. */
  readonly spanMs: number;
}

export function timeAccountOf(history: JobHistory): TimeAccount {
  const reports = reportsOf(history);
  const supply = workSupplyOf(history, reports);
  const { end } = extentOf(reports);
  const identities = new Map(history.parts.map(({ by }) => [donorOf(by), by]));
  const segments = [...groupBy(reports, ({ tab }) => donorOf(tab))].flatMap(([prefix, own]) =>
    segmentsOf(identities.get(prefix) ?? prefix, own, supply, end),
  );
  const covered = union(segments.map(rangeOf));
  return {
    segments,
    totals: totalsOf(segments),
    spanMs: covered.reduce((sum, [from, to]) => sum + to - from, 0),
  };
}

export function totalsOf(segments: readonly Pick<Segment, 'use' | 'start' | 'end'>[]): TimeTotals {
  const totals = Object.fromEntries(timeUses.map((use) => [use, 0])) as Record<TimeUse, number>;
  for (const { use, start, end } of segments) totals[use] += end - start;
  return totals;
}

const rangeOf = ({ start, end }: Interval): Range => [start, end];

function segmentsOf(
  donor: string,
  reports: readonly Report[],
  supply: WorkSupply,
  jobEnd: number,
): Segment[] {
  const present = subtract(presenceOf(reports, supply, jobEnd), supply.dormant);
  const reported = (use: TimeUse) =>
    union(reports.filter((one) => !one.holdsCore && one.use === use).map(rangeOf));
  // The first that applies explains a free core. A pause costs nothing while there is no work.
  const causes: [TimeUse, readonly Range[]][] = [
    ['input', supply.input],
    ['retries', [...reported('retries'), [supply.attemptedAt, Infinity]]],
    ['transfer', reported('transfer')],
    ['tail', [[supply.exhaustedAt, Infinity]]],
    ['paused', reported('paused')],
    ['otherJobs', reported('otherJobs')],
    ['idle', present],
  ];
  const firstHeldAt = extentOf(reports.filter(({ holdsCore }) => holdsCore)).start;
  return coresOf(reports).flatMap((held, core) => {
    const segments = held.map(({ start, end, use, part }): Segment => {
      return { donor, core, use, start, end, ...(part && { range: part.range }) };
    });
    // A core that joined later may not have been donated before, unless it waited for its input.
    const before: Range = [-Infinity, held[0]!.start];
    const absent = held[0]!.start > firstHeldAt ? subtract([before], reported('transfer')) : [];
    let free = subtract(present, [...absent, ...held.map(rangeOf)]);
    for (const [use, when] of causes) {
      for (const [start, end] of intersect(free, when))
        segments.push({ donor, core, use, start, end });
      free = subtract(free, when);
    }
    return segments;
  });
}

/** Distributes what held a core over as few cores as possible. */
function coresOf(reports: readonly Report[]): Report[][] {
  const cores: Report[][] = [];
  const held = reports.filter(({ holdsCore }) => holdsCore);
  for (const report of held.toSorted((a, b) => a.start - b.start || a.end - b.end)) {
    const { start, end } = report;
    const freeBy = (at: number) => cores.find((core) => core.at(-1)!.end <= at);
    const free =
      freeBy(start + roundingMs) ??
      freeBy(start + Math.min(overlapMsMax, overlapTolerance * (end - start)));
    if (free !== undefined) {
      const from = Math.max(start, free.at(-1)!.end);
      free.push({ ...report, start: from, end: Math.max(from, end) });
    } else if (cores.length < coresMax) cores.push([report]);
  }
  return cores;
}

/**
 * Each tab counts from its first report to its last. One that finished its work when the items ran
 * out is taken to have stayed for the end.
 */
function presenceOf(
  reports: readonly Report[],
  { exhaustedAt }: WorkSupply,
  jobEnd: number,
): RangeList {
  const tabs = [...groupBy(reports, ({ tab }) => tab).values()];
  return union(
    tabs.map((own): Range => {
      const { start, end } = extentOf(own);
      const held = own.filter(({ holdsCore }) => holdsCore);
      const last = held.toSorted((a, b) => a.end - b.end).at(-1)?.part;
      const hasStayed =
        last !== undefined && exhaustedAt <= last.at + Math.max(claimedMsMin, last.tookMs);
      return [start, hasStayed ? jobEnd : end];
    }),
  );
}
