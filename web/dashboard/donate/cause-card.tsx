// What an invited donor is helping with: the sender's words, and the network's latest jobs.
import { useMemo } from 'react';
import type { Cause } from '../../lib/identity/invite-link.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { CauseClaim } from '../components/cause-claim.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { usePolled } from '../shell/use-polled.ts';
import { joinedMembers } from '../snapshot-store.ts';
import type { DonorSource, RecentJob } from '../sources/donor-source.ts';
import { JobProgress, jobsShown } from './job-progress.tsx';

/** A job arrives before its events, so an unfinished one catches up before it is first shown. */
function createLoader(donor: DonorSource) {
  const caughtUp = new Set<string>();
  // A job can become partial when this tab moves to another group.
  const keyOf = ({ id, partial }: JobSummary) => `${id} ${partial}`;
  return async function load(): Promise<readonly RecentJob[]> {
    const jobs = await donor.recentJobs(jobsShown);
    const stale = jobs
      .flatMap(({ summary }) => summary ?? [])
      .filter((job) => !hasEnded(job) && !caughtUp.has(keyOf(job)));
    if (stale.length === 0) return jobs;
    for (const job of stale) caughtUp.add(keyOf(job));
    await Promise.all(stale.map((job) => donor.catchUp(job)));
    return load();
  };
}

export function CauseCard({ name, cause }: { name: string; cause: Cause }) {
  const isStarting = useSnapshot(({ phase }) => phase.kind === 'starting');
  const isAlone = useSnapshot((snapshot) => (joinedMembers(snapshot)?.length ?? 0) <= 1);
  return (
    <section className="card stack" aria-label="Your cause">
      <h2>{name === '' ? 'Your cause' : name}</h2>
      <CauseClaim cause={cause} />
      {/* The key makes the jobs catch up again once there is somebody to ask. */}
      {isStarting ? null : <RecentJobs key={String(isAlone)} cause={cause} />}
    </section>
  );
}

function RecentJobs({ cause }: { cause: Cause }) {
  const { donor } = useDeps();
  const { value: jobs, error } = usePolled(
    useMemo(() => createLoader(donor), [donor]),
    2_000,
  );
  return (
    <>
      {jobs?.map((job) => (
        <JobProgress key={job.id} job={job} cause={cause} />
      ))}
      {jobs?.length === 0 ? <p className="sm mute">No job is running.</p> : null}
      {jobs === null && error !== '' ? <p className="sm wrong">{error}</p> : null}
    </>
  );
}
