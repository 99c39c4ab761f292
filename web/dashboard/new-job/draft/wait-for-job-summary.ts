import type { JobSummary } from '../../../kernel/protocol/contracts/ledger.ts';
import type { SnapshotStore } from '../../snapshot-store.ts';

/** A job that was just found may reach the snapshot slightly later. */
const waitMs = 3_000;

/**
 * The job's summary and manifest from this tab's ledger; undefined if it does not arrive in time.
 */
export function waitForJobSummary(
  snapshots: SnapshotStore,
  id: string,
): Promise<JobSummary | undefined> {
  const find = () => snapshots.getState().jobs?.find((job) => job.id === id);
  return new Promise((resolve) => {
    const end = (job: JobSummary | undefined) => {
      clearTimeout(timer);
      cancel();
      resolve(job);
    };
    const timer = setTimeout(() => end(undefined), waitMs);
    const cancel = snapshots.subscribe(() => find() !== undefined && end(find()));
    if (find() !== undefined) end(find());
  });
}
