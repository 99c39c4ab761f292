// Speculative execution. Once all of a job's items have parts, each worker with nothing else to do
// gets a copy of a run that is paused, late or slow. The first result counts (rule 7). Pure.
import {
  countItems,
  hull,
  overlap,
  subtract,
  type RangeList,
} from '../../../../lib/collections/range-list.ts';
import type { PeerId } from '../../../../lib/ids.ts';
import { itemMsMax } from '../../../../protocol/limits.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import { hasCheckpoints } from '../../../../protocol/jobs/job-manifest.ts';
import {
  isWorthCopying,
  noTail,
  tailEntriesMax,
  type Straggler,
  type Tail,
} from '../../../../protocol/jobs/stragglers.ts';
import { favoursFastDonors } from '../job-predicates.ts';
import { liveParts, type GroupLoad, type JobLoad, type PartLoad } from '../load/group-load.ts';
import { rangesOf } from '../spans.ts';
import { patienceMs, propagationMs } from '../timing.ts';

/** Copies would otherwise pile up on slow donors, if a fast one never claims any. */
const runsPerItemMax = 5;

/** A run that is the best hope for some of its items. */
export interface LeadingRun extends Straggler {
  readonly ranges: RangeList;
  readonly owner: PeerId;
  /** Why it might be copied. */
  readonly reason: 'paused' | 'late' | 'slow';
}

interface CopyPlan {
  readonly copied: readonly LeadingRun[];
  /** What remains for other groups. */
  readonly tail: Tail;
}

export function planCopies(load: GroupLoad, summary: JobSummary): CopyPlan {
  const job = load.job(summary.id);
  const parts = liveParts(job);
  if (subtract(rangesOf(job.undecided), rangesOf(parts)).length > 0)
    return { copied: [], tail: noTail };
  const spareMs = spareWorkers(load, job, parts);
  const mayRace = favoursFastDonors(summary);
  // A defaulter's runs do not count, or it could use up an item's copies.
  const counted = parts.filter(({ owner }) => owner === null || job.times.of(owner) < itemMsMax);
  const isWorthwhile = (run: LeadingRun) =>
    mayRace &&
    isWorthCopying(run, spareMs[0]!, propagationMs) &&
    counted.filter(({ range }) => run.ranges.some((own) => overlap(own, range))).length <
      runsPerItemMax;
  const copied: LeadingRun[] = [];
  const stragglers: Straggler[] = [];
  for (const run of leadingRuns(summary, job, parts)) {
    if (spareMs.length > 0 && (run.reason !== 'slow' || isWorthwhile(run))) {
      copied.push(run);
      spareMs.shift();
    } else if (run.reason !== 'paused') {
      const { range, itemMs, partMs, progress } = run;
      stragglers.push({ range, itemMs, partMs, progress });
    }
  }
  const tail = {
    stragglers: stragglers.slice(0, tailEntriesMax),
    spareMs: spareMs.slice(0, tailEntriesMax),
  };
  return { copied, tail: mayRace && job.times.recent.length > 0 ? tail : noTail };
}

/**
 * The item times of the workers that have nothing of this job to do, fastest first. One that serves
 * another job counts as the slowest, so it only relieves paused and late runs.
 */
function spareWorkers({ members }: GroupLoad, job: JobLoad, parts: readonly PartLoad[]): number[] {
  const spareMs: number[] = [];
  let unstarted = parts.filter(({ state }) => state === 'waiting').length;
  for (const { peer, workers, idle } of members) {
    // Offers lag behind claims.
    const owned = parts.filter(({ owner }) => owner === peer);
    const mayBeAhead = owned.filter(({ run, status }) => !run && status === 'on-time');
    unstarted += Math.min(mayBeAhead.length, Math.max(0, owned.length - workers));
    // A free core would resume the paused run.
    if (owned.some(({ run }) => run === 'paused')) continue;
    const length = Math.min(workers - owned.length, parts.length + tailEntriesMax);
    spareMs.push(...Array.from({ length }, (_, n) => (n < idle ? job.times.of(peer) : itemMsMax)));
  }
  // The fastest are about to get the parts that wait, or that others have claimed ahead.
  return spareMs.toSorted((a, b) => a - b).slice(unstarted);
}

/**
 * A donor without a result may still be starting its interpreter. So it counts as no faster than
 * its part's age shows, as far as a start can explain that.
 */
function itemMsOf(owner: PeerId, times: JobLoad['times'], items: number, ageMs: number): number {
  const usualMs = times.of(owner);
  if (times.measuredMs(owner) !== undefined || times.recent.length === 0) return usualMs;
  return Math.max(usualMs, Math.min(ageMs / items, usualMs + patienceMs / items));
}

/** The fastest run of each undecided item that has no waiting part, slowest first. */
function leadingRuns(
  { manifest }: JobSummary,
  { undecided, times }: JobLoad,
  parts: readonly PartLoad[],
): LeadingRun[] {
  const runs = parts
    .flatMap(({ owner, range, run, status, ageMs }): Omit<LeadingRun, 'ranges'>[] => {
      if (owner === null) return [];
      // A copy would resume from the run's own state, and so only double the work.
      const isLate = status === 'late' && !(run === 'running' && hasCheckpoints(manifest));
      const reason = run === 'paused' ? 'paused' : isLate ? 'late' : 'slow';
      const items = countItems([range]);
      const itemMs = itemMsOf(owner, times, items, ageMs);
      const usualMs = items * times.of(owner);
      const longestMs = usualMs * times.spread;
      // An unannounced part may not have started, and one beyond the longest may take any time.
      const progress = run === undefined || ageMs > longestMs ? 0 : ageMs / longestMs;
      return [{ owner, range, itemMs, partMs: Math.max(usualMs, ageMs), progress, reason }];
    })
    .toSorted(
      (a, b) => Number(a.reason !== 'slow') - Number(b.reason !== 'slow') || a.itemMs - b.itemMs,
    );
  const covered = [
    ...subtract([[0, Infinity]], rangesOf(undecided)),
    ...rangesOf(parts.filter(({ owner }) => owner === null)),
  ];
  return runs
    .flatMap((run) => {
      const nearby = covered.filter((range) => overlap(range, run.range));
      const ranges = subtract([run.range], nearby);
      covered.push(run.range);
      return ranges.length > 0 ? [{ ...run, ranges, range: hull(ranges) }] : [];
    })
    .toReversed();
}
