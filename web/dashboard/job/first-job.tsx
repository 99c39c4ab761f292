// A visitor's first job: one button submits a sample, and has this machine compute it.
import { jobId } from '../../lib/ids.ts';
import { compileModule } from '../../data/text/code/lazy-compiler.ts';
import { ErrorMessage } from '../components/form-fields.tsx';
import { useCommand, useDeps, type DashboardDeps } from '../shell/deps.ts';
import { navigate } from '../shell/router.tsx';
import { markFirstJob } from './first-job-next-steps.tsx';

async function runFirstJob({ lull, donor }: DashboardDeps): Promise<void> {
  // The job's page loads during the submission. If it cannot, opening it reports that.
  import('./job-page.tsx').catch(() => undefined);
  const { fractal, fractalTiles } = await import('../samples/fractal.ts');
  const { name, args } = fractal;
  const code = await compileModule(fractal.code);
  const job = await lull.submit({ name, code, args, inputs: { range: [0, fractalTiles] } });
  await donor.anyway(jobId(job.id));
  markFirstJob(job.id);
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
