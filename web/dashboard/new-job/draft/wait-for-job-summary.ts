import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { SnapshotStore } from '../../snapshot-store.ts';

/** A job that was just found may reach the snapshot slightly later. */
const waitMs = 3_000;

/** The job's summary and manifest from this tab's ledger. Rejects if it does not arrive in time. */
export function waitForJobSummary(snapshots: SnapshotStore, id: string): Promise<JobSummary> {
  const find = () => snapshots.getState().jobs?.find((job) => job.id === id);
  return new Promise((resolve, reject) => {
    const end = () => {
      clearTimeout(timer);
      cancel();
      const job = find();
      if (job) resolve(job);
      else reject(new Error('The job’s options have not reached this tab. Try again.'));
    };
    const timer = setTimeout(end, waitMs);
    const cancel = snapshots.subscribe(() => find() && end());
    if (find()) end();
  });
}
