import type { Job } from '../../../client/api/types.ts';
import { expiresSoon } from '../../../kernel/protocol/jobs/job-life.ts';
import { formatExpiresIn } from '../../data/object-health-status.ts';
import { useJobSummary } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import { useWallClock } from '../../shell/use-wall-clock.ts';
import { ExtendButton } from '../actions/extend-button.tsx';

export function ExpiryNotice({ job, mine }: { job: Job; mine: boolean }) {
  const summary = useJobSummary(job.id);
  const now = useWallClock();
  if (summary === undefined || !expiresSoon(summary, now)) return null;
  const leftMs = job.expiresAt - now;
  return (
    <Notice tone="dusk">
      The job {leftMs > 0 ? `expires ${formatExpiresIn(leftMs)}` : 'has expired'}, and will be
      deleted with its results. {mine ? <ExtendButton job={job} /> : null}
    </Notice>
  );
}
