// Has this machine compute one of the user's own jobs at once, whether or not they donate, until
// the job ends or they stop it.
import { jobId } from '../../../lib/ids.ts';
import type { ResourceState } from '../../../protocol/contracts/resources.ts';
import { isOverridableReason } from '../../../protocol/donors/idle-reasons.ts';
import { useCommand, useDeps, useJobSummary, useSnapshot } from '../../shell/deps.ts';
import { Link } from '../../shell/router.tsx';

export function ComputeAnywayButton({
  job,
  label = 'Compute it here',
}: {
  /** null undoes it. */
  job: string | null;
  label?: string;
}) {
  const { donor } = useDeps();
  const { run, busy, error } = useCommand();
  return (
    <>
      <button
        type="button"
        className={job === null ? 'btn small ghost' : 'btn small'}
        disabled={busy}
        onClick={() => run(() => donor.anyway(job === null ? null : jobId(job)))}
      >
        {label}
      </button>
      {error === '' ? null : <span className="wrong"> {error}</span>}
    </>
  );
}

/** Says which job this machine computes, with a button that stops it. `isShown`: on that job's page. */
export function ComputingHereNotice({ isShown = false }: { isShown?: boolean }) {
  const resources = useSnapshot((snapshot) => snapshot.resources?.value);
  const job = useJobSummary(resources?.anyway?.job ?? null);
  if (resources === undefined || (job?.state !== 'queued' && job?.state !== 'running')) return null;
  const name = isShown ? 'this job' : <Link to={`/jobs/${job.id}`}>{job.manifest.name}</Link>;
  const obstacle = obstacleOf(resources);
  return (
    <div className={`notice notice-row ${obstacle === undefined ? 'tide' : 'dusk'}`}>
      {obstacle === undefined ? (
        <p>
          <b>Your machine is computing {name}</b>
          {resources.donating ? ', even while you use it.' : ', and nothing for anybody else.'}
        </p>
      ) : (
        <p>
          <b>Your machine cannot compute {name} now.</b> {obstacle}
        </p>
      )}
      <ComputeAnywayButton
        job={null}
        label={resources.donating ? 'Only while I am away' : 'Stop computing'}
      />
    </div>
  );
}

const obstacleOf = ({ workersAllowed, reasons }: ResourceState): string | undefined =>
  workersAllowed > 0
    ? undefined
    : reasons.findLast(({ code }) => !isOverridableReason(code))?.sentence;
