import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Job } from '../../../client/api/types.ts';
import { useSnapshot } from '../../shell/deps.ts';
import { useWallClock } from '../../shell/use-wall-clock.ts';
import { Link } from '../../shell/router.tsx';
import { PeerName } from '../../components/widgets.tsx';
import { count, duration, plural } from '../../../data/text/format.ts';
import { formatDateTime } from '../../formatting/date-time.ts';
import { totalCount } from '../../../protocol/jobs/item-counts.ts';

/** Submission time, duration and size, which distinguish jobs of the same name. */
export function JobFacts({
  job,
  summary,
  mine,
}: {
  job: Job;
  summary: JobSummary | undefined;
  mine: boolean;
}) {
  const now = useWallClock();
  const successor = useSnapshot(
    ({ jobs }) =>
      jobs?.find(
        ({ resumedFrom, manifest }) =>
          resumedFrom === job.id && manifest.submitter === job.submitter,
      )?.id,
  );
  const endedAt = summary?.endedAt ?? null;
  const seed =
    summary !== undefined && 'seed' in summary.manifest ? summary.manifest.seed : undefined;
  return (
    <p className="mute sm job-facts">
      <span>{formatDateTime(job.createdAt, Math.max(now, job.createdAt))}</span>
      {endedAt === null || endedAt < job.createdAt ? null : (
        <span>took {duration(endedAt - job.createdAt)}</span>
      )}
      {job.progress.items === 0 ? null : <span>{plural(totalCount(job.progress), 'item')}</span>}
      {summary?.manifest.rerun === undefined ? null : (
        <span>
          {count(summary.items)} rerun from{' '}
          <Link to={`/jobs/${summary.manifest.rerun.of}`}>an earlier job</Link>
        </span>
      )}
      {summary?.resumedFrom === undefined ? null : (
        <span>
          resumes <Link to={`/jobs/${summary.resumedFrom}`}>an earlier run</Link>
        </span>
      )}
      {successor === undefined ? null : (
        <span>
          resumed by <Link to={`/jobs/${successor}`}>a later run</Link>
        </span>
      )}
      {seed === undefined ? null : (
        <span>
          seed <bdi>{seed}</bdi>
        </span>
      )}
      {mine ? null : (
        <span>
          submitted by <PeerName identity={job.submitter} />
        </span>
      )}
      {!mine && job.open ? <span>open: accepts more input</span> : null}
    </p>
  );
}
