// Explains to the donor why nothing runs in this tab. Pure.
import type { JobId } from '../../../lib/ids.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { isJobActive, hasUndecidedItems } from '../job-predicates.ts';

export interface IdleFacts {
  /** Whether any worker may run. */
  readonly mayRun: boolean;
  /** Why none may; undefined until the first resource state is published. */
  readonly reason: string | undefined;
  readonly claimed: number;
  readonly jobs: readonly JobSummary[];
  /** Whether the donor has chosen not to run the job. */
  isExcluded(job: JobSummary): boolean;
  /** Why the job is in backoff; undefined if it is not. */
  backoffReasonOf(job: JobId): string | undefined;
  /** How many parts were claimable at the last claim attempt. */
  readonly claimable: number;
}

/** '' while something runs. */
export function idleReasonOf({
  mayRun,
  reason,
  claimed,
  jobs,
  isExcluded,
  backoffReasonOf,
  claimable,
}: IdleFacts): string {
  if (!mayRun) return reason ?? 'This tab is still starting.';
  if (claimed > 0) return '';
  const all = jobs.filter(isJobActive);
  const open = all.filter((job) => !isExcluded(job));
  if (open.length === 0 && all.length > 0) return 'Your settings exclude all waiting jobs.';
  if (open.length === 0)
    return jobs.some(({ state }) => state === 'paused')
      ? 'All waiting jobs are paused.'
      : 'No job is waiting.';
  const withWork = open.filter(hasUndecidedItems);
  if (withWork.length === 0) return 'The open jobs are waiting for more input.';
  const backoffs = withWork.flatMap(({ id }) => backoffReasonOf(id) ?? []);
  if (backoffs.length === withWork.length) return backoffs[0]!;
  return claimable > 0 ? 'Requesting a part to work on.' : 'No work is available right now.';
}
