import { intervalsMax } from '../../../protocol/limits.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Job, Overview } from '../../../client/api/types.ts';
import { PeerName } from '../../components/widgets.tsx';
import { useJobSummary } from '../../shell/deps.ts';
import { isJobOfCalls } from '../calls.ts';
import { Link } from '../../shell/router.tsx';
import { count, plural } from '../../../data/text/format.ts';

const faultsShownMax = 5;

interface Props {
  readonly job: Job;
  readonly manifest: JobManifest;
  readonly overview: Overview;
  readonly own: string | undefined;
}

/** The checking method of a job, its cost and its findings. */
export function ChecksCard({
  job,
  manifest,
  overview: { checks, caught = [], nearlyEqual = 0 },
  own,
}: Props) {
  const isCalls = isJobOfCalls(useJobSummary(job.id));
  if (checks === undefined || checks.audit !== undefined) return null;
  const isDone = job.state === 'done';
  const name = (identity: string) => <PeerName identity={identity} self={own} />;
  const resubmitLink = isCalls ? (
    'Run the script again'
  ) : (
    <Link to={`/jobs/new?from=${job.id}`}>Submit it again</Link>
  );
  return (
    <section className="card stack" aria-label="Checks">
      <h2>Checks</h2>
      <p className="sm mute">
        {describeMethod(manifest, checks.intervals)}
        {checks.price > 0
          ? ` Each item was computed ${checks.price.toFixed(2)} times on average.`
          : ''}
      </p>
      {checks.faults.slice(0, faultsShownMax).map(({ item, interval, intervals, by, foundBy }) => (
        <p key={`${item} ${interval} ${foundBy}`} className="sm">
          Item {count(item)}: {name(foundBy)} repeated interval {interval} of {intervals} and
          reached a different state from {name(by)}.
        </p>
      ))}
      {caught.map(({ identity, items: theirs }) => (
        <p key={identity} className="sm">
          {name(identity)} returned results that other donors contradicted, and{' '}
          {isDone ? 'was' : 'is'} excluded from this job.
          {theirs > 0
            ? ` Others ${isDone ? 'have recomputed' : 'are recomputing'} that donor’s unconfirmed work: ${plural(theirs, 'item')}.`
            : ''}
        </p>
      ))}
      {nearlyEqual > 0 ? (
        <p className="sm">
          In {plural(nearlyEqual, 'part')} the results differ only in the last digits. No donor is
          penalised. {resubmitLink} with a tolerance, or for one engine only, to avoid the extra
          work.
        </p>
      ) : null}
      {checks.problem === '' ? null : (
        <p className="sm">
          The comparison function failed: <code>{checks.problem}</code>. {resubmitLink} to change
          it.
        </p>
      )}
    </section>
  );
}

function describeMethod({ redundancy }: JobManifest, intervals: number): string {
  if (redundancy === 'adaptive')
    return 'Two donors must agree until they have a good record; spot checks follow.';
  if (redundancy !== 'intervals') return `${redundancy} donors must agree on every result.`;
  return `Other donors have repeated ${plural(intervals, 'interval')}, chosen at random. This detects a machine that keeps making errors, but a single fault as rarely as 1 time in ${intervalsMax}.`;
}
