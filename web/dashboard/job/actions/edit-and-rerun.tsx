import type { Job } from '../../../client/api/types.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { useJobSummary } from '../../shell/deps.ts';
import { navigate } from '../../shell/router.tsx';
import { isJobOfCalls } from '../calls.ts';

/** Opens the form with the job's code and its items without a result. For the submitter only. */
export function EditAndRerun({ job }: { job: Job }) {
  const summary = useJobSummary(job.id);
  const { items, committed } = job.progress;
  // The calls of a pool or a wrapped function belong to their program.
  if (isJobOfCalls(summary) || !hasEnded(job) || committed === items) return null;
  return (
    <button
      type="button"
      className="btn small"
      onClick={() => navigate(`/jobs/new?from=${job.id}&failed`)}
    >
      Edit and rerun the {job.state === 'cancelled' ? 'missing' : 'failed'} items
    </button>
  );
}
