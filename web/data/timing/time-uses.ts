/** What a donated core spends its time on while it takes part in a job. */
export const timeUses = [
  'computing',
  'startup',
  'transfer',
  'paused',
  'lost',
  'retries',
  'otherJobs',
  'input',
  // Includes copies of the last items: one that loses leaves no result, and so no report.
  'tail',
  'idle',
] as const;
export type TimeUse = (typeof timeUses)[number];

/** In milliseconds of one core. */
export type TimeTotals = Readonly<Record<TimeUse, number>>;

export const sumOf = (totals: TimeTotals, uses: readonly TimeUse[] = timeUses): number =>
  uses.reduce((sum, use) => sum + totals[use], 0);

/** Where a job's time went. */
export interface JobTiming {
  readonly ms: TimeTotals;
  /** A message that names the largest loss and its remedy; '' if none is worth naming. */
  readonly advice: string;
  /** False while items are unfinished, as time is reported with results, or records are on their way. */
  readonly complete: boolean;
}
