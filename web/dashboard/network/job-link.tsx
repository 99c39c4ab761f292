import { useJobSummary } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';

export const jobLabel = (job: string, name = ''): string => name || `job ${job.slice(0, 8)}`;

/** `name` is for a job that this tab may no longer hold. */
export function JobLink({ job, name }: { job: string; name?: string }) {
  const summary = useJobSummary(job);
  return <Link to={`/jobs/${job}`}>{jobLabel(job, summary?.manifest.name ?? name)}</Link>;
}
