// Sorts and filters the list of jobs. Pure.
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import { totalCount } from '../../protocol/jobs/item-counts.ts';
import { formatDisplayState, type DisplayStatus } from '../components/display-state.ts';

export interface JobRow {
  readonly job: JobSummary;
  readonly status: DisplayStatus;
  readonly storedBytes: number | undefined;
}

const rankOf: Record<JobSummary['state'], number> = {
  running: 0,
  queued: 1,
  paused: 2,
  failed: 3,
  done: 3,
  cancelled: 3,
};

/**
 * Active jobs first, in scheduling order (priority, then age). Then paused jobs, then ended ones,
 * each newest first.
 */
export function sortJobs(jobs: readonly JobSummary[]): JobSummary[] {
  return jobs.toSorted((a, b) => {
    const rank = rankOf[a.state];
    if (rank !== rankOf[b.state]) return rank - rankOf[b.state];
    const age = a.manifest.createdAt - b.manifest.createdAt || (a.id < b.id ? -1 : 1);
    return rank < 2 ? b.priority - a.priority || age : -age;
  });
}

/** The jobs whose name contains all words of `filter`, in any order and case. */
export function filterJobsByName(
  jobs: readonly JobSummary[],
  filter: string,
): readonly JobSummary[] {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return jobs;
  return jobs.filter(({ manifest: { name } }) =>
    words.every((word) => name.toLowerCase().includes(word)),
  );
}

/** A finished job with some failed or lost items is both done and failed. */
export const stateFilters = {
  all: () => true,
  active: ({ job }) => !hasEnded(job) && job.state !== 'paused',
  paused: ({ status }) => status.state === 'paused',
  done: ({ status }) => status.state === 'done',
  'with failures': ({ status }) => status.state === 'failed' || status.failed + status.lost > 0,
  cancelled: ({ status }) => status.state === 'cancelled',
} as const satisfies Record<string, (row: JobRow) => boolean>;
export type StateFilter = keyof typeof stateFilters;

/** By the label of the column. */
export const sortKeys: Readonly<Record<string, (row: JobRow) => number | string>> = {
  Job: ({ job }) => job.manifest.name,
  State: ({ status }) => formatDisplayState(status),
  Items: ({ status }) => totalCount(status),
  Time: ({ job }) => (job.endedAt === null ? 0 : job.endedAt - job.manifest.createdAt),
  Submitted: ({ job }) => job.manifest.createdAt,
  Stored: ({ storedBytes = 0 }) => storedBytes,
};

export interface JobSorting {
  readonly label: string;
  readonly descending: boolean;
}

/** A click on a column sorts by it, a second reverses that, and a third restores the usual order. */
export function nextSorting(current: JobSorting | null, label: string): JobSorting | null {
  const descending = label !== 'Job' && label !== 'State';
  if (current?.label !== label) return { label, descending };
  return current.descending === descending ? { label, descending: !descending } : null;
}

/** Jobs with equal keys keep their order. */
export function sortJobsBy(rows: readonly JobRow[], { label, descending }: JobSorting): JobRow[] {
  const keyOf = sortKeys[label]!;
  const collator = new Intl.Collator(undefined, { numeric: true });
  return rows.toSorted((a, b) => {
    const [x, y] = descending ? [keyOf(b), keyOf(a)] : [keyOf(a), keyOf(b)];
    return typeof x === 'number' ? x - Number(y) : collator.compare(x, String(y));
  });
}
