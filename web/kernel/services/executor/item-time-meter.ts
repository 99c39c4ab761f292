// Measures how long this tab's latest items took, for the roster's comparison of machines.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { ItemTime } from '../../../protocol/contracts/executor.ts';
import type { SandboxResults } from '../../../protocol/sandbox/sandbox-types.ts';

// The mean covers at least this time and this many items, so it follows a change within seconds,
// but not a single item.
const windowMsMin = 10_000;
const windowItemsMin = 16;
/** Batches that are shorter than this are merged, which bounds their number. */
const batchMsMin = 250;
const jobsMax = 8;
/** An item time stays current for this long after the last result, plus the time of two items. */
const currentMs = 60_000;

interface Batch {
  items: number;
  ms: number;
}

export class ItemTimeMeter {
  /** The batches of each job that takes turns on this tab's cores, with the latest job last. */
  readonly #batchesByJob = new Map<JobId, Batch[]>();
  #recordedAt = -Infinity;

  constructor(private readonly clock: Pick<Clock, 'now'>) {}

  /** Leaves out failed items, because the time until an error says nothing about speed. */
  record(job: JobId, { first, tookMs, errors }: SandboxResults): void {
    const failed = new Set(errors.map(({ index }) => index - first));
    const times = failed.size === 0 ? tookMs : tookMs.filter((_, at) => !failed.has(at));
    const [items, ms] = [times.length, times.reduce((sum, one) => sum + one, 0)];
    if (items === 0) return;
    this.#recordedAt = this.clock.now();
    const batches = this.#batchesByJob.get(job) ?? [];
    this.#batchesByJob.delete(job);
    evictOldest(this.#batchesByJob.set(job, batches), jobsMax);
    const last = batches.at(-1);
    if (last === undefined || last.ms >= batchMsMin) batches.push({ items, ms });
    else Object.assign(last, sumOf([last, { items, ms }]));
    while (fillsWindow(sumOf(batches.slice(1)))) batches.shift();
  }

  /** Returns the item time of the job that this tab computed last, or null if there is none. */
  read(): ItemTime | null {
    const [job, batches] = [...this.#batchesByJob].at(-1) ?? [];
    if (job === undefined || batches === undefined) return null;
    const { items, ms } = sumOf(batches);
    const itemMs = Number((ms / Math.max(1, items)).toPrecision(3));
    const isCurrent = this.clock.now() - this.#recordedAt < currentMs + 2 * itemMs;
    return { job, items, itemMs, isCurrent };
  }
}

const fillsWindow = ({ items, ms }: Batch) => items >= windowItemsMin && ms >= windowMsMin;

const sumOf = (batches: readonly Batch[]): Batch => ({
  items: batches.reduce((sum, { items }) => sum + items, 0),
  ms: batches.reduce((sum, { ms }) => sum + ms, 0),
});
