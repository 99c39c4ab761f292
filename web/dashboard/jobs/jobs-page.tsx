import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { identityId } from '../../lib/ids.ts';
import { gallery } from '../samples/gallery.ts';
import { PendingSubmission } from '../new-job/submit/submission-status.tsx';
import { EmptyState, Skeleton } from '../components/widgets.tsx';
import { useSnapshot } from '../shell/deps.ts';
import { Heading, Link, navigate } from '../shell/router.tsx';
import { useHistory } from '../shell/use-history.ts';
import { useHistoryState } from '../shell/use-history-state.ts';
import { useDisplayStatus, type StatusOf } from '../components/use-display-status.ts';
import { jobsHeadingOf } from './heading.ts';
import { JobTable } from './job-table.tsx';
import { OtherNetworkNote } from './other-network-note.tsx';
import { useStorageUse } from '../components/use-storage-use.ts';

export function JobsPage() {
  const jobs = useSnapshot((snapshot) => snapshot.jobs);
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const [showsAll, setShowsAll] = useHistoryState('all jobs', false);
  useHistory(showsAll ? {} : own === undefined ? null : { submitter: identityId(own) });
  const mine = jobs?.filter((job) => job.manifest.submitter === own) ?? [];
  const others = jobs?.filter((job) => job.manifest.submitter !== own && !job.partial) ?? [];
  const guests =
    jobs?.filter(({ partial, sharding }) => partial && (sharding?.here ?? 0) > 0) ?? [];
  // Jobs submitted from the user's other browsers arrive with the first members.
  const isLoading = useSnapshot(
    (snapshot) =>
      snapshot.jobs === null || (snapshot.phase.kind === 'starting' && mine.length === 0),
  );
  const statusOf = useDisplayStatus([...mine, ...others]);
  const states = mine.map((job) => statusOf(job).state);
  return (
    <>
      <div className="page-head">
        <div>
          <Heading title="Jobs">{jobsHeadingOf(isLoading ? null : states)}</Heading>
          {isLoading || mine.length > 0 ? null : (
            <p className="mute">
              A job is your code, run once for each item of your input, in other people’s idle tabs.
            </p>
          )}
          <p className="sm">
            <Link to="/examples">Install Lull for a terminal, Python or Node</Link>
          </p>
        </div>
        <button type="button" className="btn" onClick={() => navigate('/jobs/new')}>
          New job
        </button>
      </div>
      <PendingSubmission />
      <section className="card" aria-label="Your jobs">
        {isLoading ? (
          <Skeleton lines={4} label="Loading jobs" />
        ) : mine.length === 0 ? (
          <NoJobs />
        ) : (
          <OwnJobs jobs={mine} statusOf={statusOf} />
        )}
      </section>
      {others.length === 0 ? null : (
        <section className="card stack" aria-label="Other people’s jobs">
          <h2>Other people’s jobs in this group</h2>
          <JobTable jobs={others} statusOf={statusOf} from />
        </section>
      )}
      {showsAll || isLoading ? null : (
        <p className="sm">
          <button type="button" className="link" onClick={() => setShowsAll(true)}>
            Show everyone’s finished jobs
          </button>
        </p>
      )}
      {guests.length === 0 ? null : (
        <section className="card stack" aria-label="Jobs of other groups">
          <h2>Jobs of other groups</h2>
          <p className="mute sm">
            This group computes a share of these jobs. Open one to see its progress.
          </p>
          <ul className="plain stack">
            {guests.map(({ id, manifest }) => (
              <li key={id}>
                <Link to={`/jobs/${id}`} className="job-name">
                  {manifest.name}
                </Link>
              </li>
            ))}
          </ul>
        </section>
      )}
    </>
  );
}

function OwnJobs({ jobs, statusOf }: { jobs: readonly JobSummary[]; statusOf: StatusOf }) {
  return <JobTable jobs={jobs} statusOf={statusOf} stored={useStorageUse()?.jobs} />;
}

function NoJobs() {
  return (
    <EmptyState title="Try one of these, or write your own.">
      <OtherNetworkNote />
      <div className="sample-links">
        {gallery.slice(0, 3).map((sample) => (
          <Link key={sample.id} to={`/jobs/new?sample=${sample.id}`} className="sample">
            <b>{sample.name}</b>
            <span className="mute sm">{sample.about}</span>
          </Link>
        ))}
      </div>
      <p className="sm">
        <Link to="/samples">All samples, each with its picture</Link>; or run one{' '}
        <Link to="/examples">from your own code</Link>
      </p>
    </EmptyState>
  );
}
