import type { Job } from '../../client/api/types.ts';
import { Link } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';

let firstJobId: string | undefined;

export function markFirstJob(id: string): void {
  firstJobId = id;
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
