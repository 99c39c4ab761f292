import type { Job } from '../../../client/api/types.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { navigate } from '../../shell/router.tsx';
import { hasReleasedResults, isJobOfCalls } from '../calls.ts';

export function canBeInput(job: Job, summary: JobSummary | undefined): boolean {
  const isGone = hasReleasedResults(summary) || summary?.release?.state === 'discarded';
  return !isGone && !isJobOfCalls(summary) && hasEnded(job) && job.progress.committed > 0;
}

/** Opens the form with the results of a job that has ended as its input. */
export function ResultsAsInput({ job }: { job: Job }) {
  return (
    <button
      type="button"
      className="btn ghost"
      title="Starts a new job with one item for each of these results."
      onClick={() => navigate(`/jobs/new?results=${job.id}`)}
    >
      Use as input
    </button>
  );
}
