// Shows one job to a donor: its purpose, its progress, their share, and a link to its page.
import type { Cause } from '../../lib/identity/invite-link.ts';
import { wholeCountsOf } from '../components/display-state.ts';
import { JobBar } from '../components/job-bar.tsx';
import { Purpose } from '../components/job-purpose.tsx';
import { Link } from '../shell/router.tsx';
import type { RecentJob } from '../sources/donor-source.ts';
import { progressMessage, shareMessage } from './cause-progress.ts';

export const jobsShown = 3;

export function JobProgress({
  job: { id, name, summary, share },
  cause,
}: {
  job: RecentJob;
  cause?: Cause;
}) {
  const counts =
    summary === undefined || summary.partial || summary.isLoading
      ? undefined
      : wholeCountsOf(summary);
  const purpose = summary?.manifest.purpose;
  return (
    <div className="cause-job">
      <div className="between">
        <b>
          {summary === undefined ? name : <Link to={`/jobs/${id}`}>{name}</Link>}
          {summary?.manifest.rerun && ' (rerun)'}
        </b>
        <span className="sm">
          {summary === undefined
            ? 'No longer stored'
            : counts
              ? progressMessage(counts)
              : 'Its page shows the progress'}
        </span>
      </div>
      {purpose === undefined || purpose.text === cause?.purpose ? null : (
        <div>
          <Purpose manifest={summary?.manifest} />
          <p className="sm mute">The submitter’s own words, which Lull cannot check.</p>
        </div>
      )}
      {counts && <JobBar thick label={name} counts={counts} />}
      {share && <p className="sm mute">{shareMessage(share, counts)}</p>}
    </div>
  );
}
