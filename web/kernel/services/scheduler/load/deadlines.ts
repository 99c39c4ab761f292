// Judges parts by their age (rule 7). Holders and owners might renew a lease for ever without
// progress. A donor may lie about its run, so an announcement extends the wait but never ends it. Pure.
import { countItems, overlap } from '../../../../lib/collections/range-list.ts';
import { partTargetMs } from '../../../../protocol/limits.ts';
import { patienceMs } from '../timing.ts';
import type { PartLoad } from './group-load.ts';
import type { PartTiming } from './item-times.ts';

type AgedPart = Omit<PartLoad, 'status'>;

/** How many deadlines an announced run may take while a copy would displace other work. */
const runDeadlines = 8;
const deadlineItems = 4;
const deadlineParts = 3;

/**
 * A minute, plus twice the expected time of four items or of the largest part that a steward makes.
 */
export function deadlineMsOf(
  items: number,
  itemMsMax: number,
  recent: readonly PartTiming[],
  partItemsMin = 1,
): number {
  const measured = recent.map((part) => part.tookMs / part.items);
  const itemMs = measured.length === 0 ? itemMsMax : Math.min(itemMsMax, Math.max(...measured));
  const partMsMax = Math.max(deadlineItems * partItemsMin * itemMs, deadlineParts * partTargetMs);
  return patienceMs + 2 * Math.min(items * itemMs, partMsMax);
}

export function judgeParts(
  parts: readonly AgedPart[],
  deadlineMs: (items: number) => number,
): PartLoad[] {
  const running = parts.filter(({ run }) => run === 'running');
  // The parts that these have claimed ahead wait for their runs.
  const runners = new Set(parts.flatMap(({ owner, run }) => (run ? [owner] : [])));
  const deadlinesOf = (part: AgedPart) => {
    // An item that is long everywhere would otherwise spread to every donor.
    const copies = running.filter(
      (other) => part.run && other !== part && overlap(other.range, part.range),
    );
    return part.ageMs / (4 ** copies.length * deadlineMs(countItems([part.range])));
  };
  // A copy displaces nothing while idle workers leave the waiting parts alone.
  const isQueueStuck = parts.some((part) => part.state === 'waiting' && deadlinesOf(part) > 1);
  const statusOf = (part: AgedPart): PartLoad['status'] => {
    if (part.state === 'lost') return 'lost';
    const deadlines = deadlinesOf(part);
    if (deadlines <= 1) return 'on-time';
    const mayBeLate = runners.has(part.owner) && !isQueueStuck;
    return mayBeLate && deadlines <= runDeadlines ? 'late' : 'overdue';
  };
  return parts.map((part) => ({ ...part, status: statusOf(part) }));
}
