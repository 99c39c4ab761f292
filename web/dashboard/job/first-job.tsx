// A visitor's first job: the button that submits a sample and computes it here, and what to try next.
import { jobId } from '../../kernel/lib/ids.ts';
import type { Job } from '../../client/api/types.ts';
import { ErrorMessage } from '../components/form-fields.tsx';
import { useCommand, useDeps, type DashboardDeps } from '../shell/deps.ts';
import { Link, navigate } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';

let firstJobId: string | undefined;

async function runFirstJob({ lull, donor }: DashboardDeps): Promise<void> {
  // The job's page loads during the submission. If it cannot, opening it reports that.
  import('./job-page.tsx').catch(() => undefined);
  const { fractal, fractalTiles } = await import('../samples/fractal.ts');
  const { name, code, args } = fractal;
  const job = await lull.submit({ name, code, args, inputs: { range: [0, fractalTiles] } });
  await donor.anyway(jobId(job.id));
  firstJobId = job.id;
  navigate(`/jobs/${job.id}`);
}

export function FirstJobButton() {
  const deps = useDeps();
  const { run, busy, error } = useCommand();
  return (
    <>
      <button
        className="btn"
        type="button"
        disabled={busy}
        onClick={() => run(() => runFirstJob(deps))}
      >
        Compute a picture here
      </button>
      <ErrorMessage>{error}</ErrorMessage>
    </>
  );
}

/** Renders nothing for any other job, or before it is done. */
export function FirstJobNextSteps({ job }: { job: Job }) {
  if (job.id !== firstJobId || job.state !== 'done') return null;
  return (
    <Notice tone="tide">
      <div className="notice-row">
        <p>
          <b>That is your first picture.</b> Change a number in its code and run it again, or{' '}
          <Link to="/samples">try another sample</Link>.
        </p>
        <Link to={`/jobs/new?from=${job.id}`} className="btn small">
          Edit the code
        </Link>
      </div>
    </Notice>
  );
}
