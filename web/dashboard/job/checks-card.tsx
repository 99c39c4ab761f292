import { intervalsMax } from '../../kernel/limits.ts';
import type { JobManifest } from '../../kernel/protocol/job-manifest.ts';
import type { Job, Overview } from '../../sdk/types.ts';
import { PeerName } from '../pieces/pieces.tsx';
import { Link } from '../shell/router.tsx';
import { count, plural } from '../view/format.ts';

const faultsShownMax = 5;

interface Props {
  readonly job: Job;
  readonly manifest: JobManifest;
  readonly overview: Overview;
  readonly own: string | undefined;
}

/** How a job's results are checked, what that has cost, and what it has found. */
export function ChecksCard({ job, manifest, overview: { checks, caught = [], nearlyEqual = 0 }, own }: Props) {
  if (checks === undefined) return null;
  const isDone = job.state === 'done';
  const name = (identity: string) => <PeerName identity={identity} self={own} />;
  const again = <Link to={`/jobs/new?from=${job.id}`}>Submit it again</Link>;
  return (
    <section className="card stack" aria-label="Checks">
      <h2>Checks</h2>
      <p className="sm mute">
        {methodWords(manifest, checks.intervals)}
        {checks.price > 0 ? ` Each item was computed ${checks.price.toFixed(2)} times on average.` : ''}
      </p>
      {checks.faults.slice(0, faultsShownMax).map(({ item, interval, intervals, by, foundBy }) => (
        <p key={`${item} ${interval} ${foundBy}`} className="sm">
          Item {count(item)}: {name(foundBy)} repeated interval {interval} of {intervals} and reached another state than {name(by)}.
        </p>
      ))}
      {caught.map(({ identity, items: theirs }) => (
        <p key={identity} className="sm">
          {name(identity)} gave other answers than everybody else and {isDone ? 'got' : 'gets'} no more of this job.
          {theirs > 0 ? ` Others ${isDone ? 'have redone' : 'redo'} what only they had computed: ${plural(theirs, 'item')}.` : ''}
        </p>
      ))}
      {nearlyEqual > 0 ? (
        <p className="sm">
          In {plural(nearlyEqual, 'part')} the answers differ only in the last digits, as browsers do. Nobody is blamed for that. {again}{' '}
          with a tolerance, or for one engine only, to avoid the extra work.
        </p>
      ) : null}
      {checks.problem === '' ? null : (
        <p className="sm">
          The function that compares results has failed: <code>{checks.problem}</code>. {again} to change it.
        </p>
      )}
    </section>
  );
}

function methodWords({ redundancy }: JobManifest, intervals: number): string {
  if (redundancy === 'adaptive') return 'Two donors have to agree until they have a good record; after that, spot checks.';
  if (redundancy !== 'intervals') return `${redundancy} donors have to agree on every result.`;
  return `Other donors have repeated ${plural(intervals, 'interval')}, drawn by chance. That finds a machine that keeps making errors, but a single fault as rarely as 1 time in ${intervalsMax}.`;
}
