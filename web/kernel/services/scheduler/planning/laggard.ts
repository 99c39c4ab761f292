// Results are often read in order, so a job's first undecided part can hold up all the later ones.
// If that part falls far behind, it gets a copy although other work is waiting. Its items may only
// be long, so this risks one core of a job at a time. Pure.
import type { PeerId } from '../../../../lib/ids.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { liveParts, type GroupLoad, type JobLoad } from '../load/group-load.ts';
import { slowFactor } from '../load/item-times.ts';

/** A shorter wait may be a donor's start, a download or a busy moment. */
const lagMsMin = 15_000;
/** Each further copy of a part waits this many times as long. */
const copyBackoff = 4;

interface Laggard {
  readonly range: Range;
  readonly round: number;
  readonly owner: PeerId;
}

export function findLaggard({ members }: GroupLoad, job: JobLoad): Laggard | undefined {
  const { times, undecided } = job;
  if (undecided.length === 0) return undefined;
  const {
    range: [first, end],
    round,
  } = undecided[0]!;
  const parts = liveParts(job)
    .filter(({ range }) => range[0] <= first && first < range[1])
    .toSorted((a, b) => a.copies - b.copies || a.stalledMs - b.stalledMs);
  const [latest] = parts;
  if (latest === undefined || latest.owner === null) return undefined;
  // Items that a copy on a quick donor does not finish either are long everywhere.
  if (parts.length > 1 && times.isUsual(times.measuredMs(latest.owner) ?? Infinity))
    return undefined;
  const longestMs = members
    .filter(({ peer, workers }) => workers > 0 && !parts.some(({ owner }) => owner === peer))
    .flatMap(({ peer }) => times.longestPartMs(peer) ?? [])
    .toSorted((a, b) => a - b);
  // Without another donor's results, nothing shows that a copy would be quicker.
  const usualMs = longestMs[(longestMs.length - 1) >> 1] ?? Infinity;
  const lagMs = Math.max(lagMsMin, slowFactor * usualMs);
  if (parts.some(({ stalledMs, copies }) => stalledMs < lagMs * copyBackoff ** copies))
    return undefined;
  return { range: [first, Math.min(end, latest.range[1])], round, owner: latest.owner };
}
