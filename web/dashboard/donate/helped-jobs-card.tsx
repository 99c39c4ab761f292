// The jobs that this machine works on or has last worked on. The card reads only what the tab has
// already, so it causes no traffic and wakes nobody.
import { Steady } from '../components/steady.tsx';
import { useHeldRows } from '../components/use-held.ts';
import { useSnapshot } from '../shell/deps.ts';
import { useReceipts } from '../shell/use-receipts.ts';
import { shareOf, type RecentJob } from '../sources/donor-source.ts';
import { JobProgress, jobsShown } from './job-progress.tsx';

function useHelpedJobs(): RecentJob[] {
  const jobs = useSnapshot((snapshot) => snapshot.jobs) ?? [];
  const running = useSnapshot((snapshot) => snapshot.running.value);
  const blocked = useSnapshot((snapshot) => snapshot.resources?.value.limits.never) ?? [];
  const receipts = useReceipts().value?.receipts ?? [];
  const allowed = jobs.filter(
    ({ id, manifest }) => !blocked.includes(id) && !blocked.includes(manifest.submitter),
  );
  const known = new Set(allowed.map(({ id }) => id));
  const ids = new Set(running.map(({ job }) => job));
  for (const { job } of receipts) if (ids.size < jobsShown && known.has(job)) ids.add(job);
  // Jobs take turns, so the order of the receipts would keep changing.
  return allowed
    .filter(({ id }) => ids.has(id))
    .map((summary) => {
      const receipt = receipts.find(({ job }) => job === summary.id);
      const share = receipt && shareOf(receipt, summary);
      return { id: summary.id, name: summary.manifest.name, summary, share };
    });
}

export function HelpedJobsCard() {
  const [jobs, ref] = useHeldRows(useHelpedJobs(), ({ id }) => id);
  if (jobs.length === 0) return null;
  return (
    <section className="card stack" aria-label="What you help with" ref={ref}>
      <h2>What you help with</h2>
      <Steady className="stack">
        {jobs.map((job) => (
          <JobProgress key={job.id} job={job} />
        ))}
      </Steady>
    </section>
  );
}
