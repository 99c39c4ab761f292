// Sorts and filters the list of jobs. Pure.
import type { JobSummary } from '../../kernel/protocol/contracts/ledger.ts';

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
