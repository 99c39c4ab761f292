// What an invited donor is helping with: the sender's words, and the network's latest jobs.
import { useCallback, useEffect } from 'react';
import type { Cause } from '../../kernel/lib/identity/invite-link.ts';
import { CauseClaim } from '../components/cause-claim.tsx';
import { Purpose } from '../components/job-purpose.tsx';
import { SegmentedBar } from '../components/widgets.tsx';
import { useDeps } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { usePolled } from '../shell/use-polled.ts';
import type { RecentJob } from '../sources/donor-source.ts';
import { progressMessage, shareMessage } from './cause-progress.ts';

const jobsShown = 3;

export function CauseCard({ name, cause }: { name: string; cause: Cause }) {
  const { donor } = useDeps();
  const { value: jobs, error } = usePolled(
    useCallback(() => donor.recentJobs(jobsShown), [donor]),
    2_000,
  );
  return (
    <section className="card stack" aria-label="Your cause">
      <h2>{name === '' ? 'Your cause' : name}</h2>
      <CauseClaim cause={cause} />
      {jobs?.map((job) => (
        <JobProgress key={job.id} job={job} cause={cause} />
      ))}
      {jobs?.length === 0 ? <p className="sm mute">No job is running.</p> : null}
      {jobs === null && error !== '' ? <p className="sm wrong">{error}</p> : null}
    </section>
  );
}

function JobProgress({
  job: { id, name, summary, share },
  cause,
}: {
  job: RecentJob;
  cause: Cause;
}) {
  const { lull } = useDeps();
  const isStale = summary?.partial === true;
  useEffect(() => {
    // Another group's job is kept up to date here only once it has been looked up.
    if (isStale) lull.find(id).catch(() => undefined);
  }, [lull, id, isStale]);
  const counts = isStale ? undefined : summary;
  return (
    <div className="cause-job">
      <div className="between">
        <b>{summary === undefined ? name : <Link to={`/jobs/${id}`}>{name}</Link>}</b>
        <span className="sm">
          {summary === undefined ? 'Ended, and since removed' : counts && progressMessage(counts)}
        </span>
      </div>
      {summary?.manifest.purpose?.text === cause.purpose ? null : (
        <Purpose manifest={summary?.manifest} />
      )}
      {counts && (
        <SegmentedBar label={name} value={counts.committed / Math.max(1, counts.items)} thick />
      )}
      {share && <p className="sm mute">{shareMessage(share, counts)}</p>}
    </div>
  );
}
