import type { JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import type { SnapshotStore } from '../snapshots.ts';

/** A job that was just found may reach the snapshot slightly later. */
const waitMs = 3_000;

/** The job's summary and manifest from this tab's ledger; undefined if it does not arrive in time. */
export function knownJob(snapshots: SnapshotStore, id: string): Promise<JobSummary | undefined> {
  const look = () => snapshots.getState().jobs?.find((job) => job.id === id);
  return new Promise((resolve) => {
    const end = (job: JobSummary | undefined) => {
      clearTimeout(timer);
      cancel();
      resolve(job);
    };
    const timer = setTimeout(() => end(undefined), waitMs);
    const cancel = snapshots.subscribe(() => look() !== undefined && end(look()));
    if (look() !== undefined) end(look());
  });
}
