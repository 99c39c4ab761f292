import { isWaitingFor } from '../../../protocol/jobs/activity.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Job } from '../../../client/api/types.ts';
import { useSnapshot, useJobSummary } from '../../shell/deps.ts';
import { Link } from '../../shell/router.tsx';
import { joinedMembers } from '../../snapshot-store.ts';
import { Notice } from '../../shell/shell.tsx';
import { ComputeAnywayButton, ComputingHereNotice } from '../actions/compute-anyway.tsx';
import { EditAndRerun } from '../actions/edit-and-rerun.tsx';
import { isJobOfCalls } from '../calls.ts';
import { inPageTerms } from '../../formatting/page-terms.ts';
import { donorsAmong, waitingReasonOf } from './waiting-reason.ts';
import { undecidedCount } from '../../../protocol/jobs/item-counts.ts';

/** Browsers' error messages have no final full stop. */
const withFullStop = (text: string) => (/[.!?]$/.test(text) ? text : `${text}.`);

const comesBefore = (other: JobSummary, job: Job) =>
  other.state === 'running' &&
  other.manifest.submitter === job.submitter &&
  other.manifest.createdAt < job.createdAt;

/**
 * A notice on what the job is waiting for, or why it failed. `waitsFor`: why the members are not
 * working on it, if none is.
 */
export function StatusNotice({
  job,
  mine,
  waitsFor,
}: {
  job: Job;
  mine: boolean;
  waitsFor: string;
}) {
  const behind = useSnapshot(
    (snapshot) =>
      job.state === 'queued' && (snapshot.jobs?.some((other) => comesBefore(other, job)) ?? false),
  );
  const resources = useSnapshot((snapshot) => snapshot.resources?.value ?? null);
  const summary = useJobSummary(job.id);
  // This group's donors say nothing about a job that other groups compute.
  const runsElsewhere =
    summary?.away === true || (summary?.sharding !== undefined && waitsFor === '');
  const donors = useSnapshot((snapshot) =>
    runsElsewhere ? null : donorsAmong(joinedMembers(snapshot)),
  );
  const hasOtherGroups = useSnapshot(
    (snapshot) => (snapshot.groups?.value.neighbours.length ?? 0) > 0,
  );
  const isCalls = isJobOfCalls(useJobSummary(job.id));
  const left = undecidedCount(job.progress);
  if (job.state === 'failed')
    return (
      <Notice tone="coral">
        {withFullStop(inPageTerms(job.reason) || 'The job failed.')}
        {job.id === '' || isCalls ? null : (
          <>
            {' '}
            <Link to={`/jobs/new?from=${job.id}`}>Edit and resubmit the job</Link>; finished results
            stay here.
          </>
        )}
      </Notice>
    );
  if (job.state === 'uploading')
    return <Notice tone="tide">Uploading: keep this tab open until the job is submitted.</Notice>;
  if (job.state === 'cancelled' && job.activity.kind !== 'removed' && !isCalls)
    return (
      <Notice tone="dusk">
        <div className="notice-row">
          <p>
            The job is cancelled: nothing more is computed. Download the results that you want to
            keep, because a full store may remove them.{' '}
            <Link to={`/jobs/new?from=${job.id}`}>Resubmit the job</Link>, with or without changes.
          </p>
          {mine && summary?.release?.state !== 'discarded' ? <EditAndRerun job={job} /> : null}
        </div>
      </Notice>
    );
  if (hasEnded(job)) return job.reason === '' ? null : <Notice tone="dusk">{job.reason}</Notice>;
  if (resources?.anyway?.job === job.id) {
    const isRemedied = isWaitingFor(job, 'no-donor', 'no-idle-donor', 'no-server', 'audit');
    return (
      <>
        <ComputingHereNotice isShown />
        {job.reason === '' || isRemedied ? null : <Notice tone="dusk">{job.reason}</Notice>}
      </>
    );
  }
  const waiting = waitingReasonOf({
    job,
    mine,
    left,
    resources,
    donors,
    hasOtherGroups,
    behind: behind && !runsElsewhere,
    waitsFor,
  });
  if (waiting === null) return null;
  return (
    <Notice tone="dusk">
      <div className="notice-row">
        <p>
          {waiting.message}
          {waiting.remedy === 'anyway' && resources?.donating === false
            ? ' Your machine can compute it now, without donating.'
            : ''}
        </p>
        {waiting.remedy === 'anyway' ? <ComputeAnywayButton job={job.id} /> : null}
      </div>
    </Notice>
  );
}
