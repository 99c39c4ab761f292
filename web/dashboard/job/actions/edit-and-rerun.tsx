import type { Job } from '../../../client/api/types.ts';
import { useJobSummary } from '../../shell/deps.ts';
import { navigate } from '../../shell/router.tsx';
import { isJobOfCalls } from '../calls.ts';

/** Opens the form with the job's code and its failed items. For the submitter only. */
export function EditAndRerun({ job }: { job: Job }) {
  // The calls of a pool or a wrapped function belong to their program.
  const isCalls = isJobOfCalls(useJobSummary(job.id));
  if (isCalls || (job.state !== 'done' && job.state !== 'failed')) return null;
  return (
    <button
      type="button"
      className="btn small"
      onClick={() => navigate(`/jobs/new?from=${job.id}&failed`)}
    >
      Edit and rerun the failed items
    </button>
  );
}
