// Predicates on jobs, for claiming and planning. Pure.
import { runsElsewhere, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { hasCheckpoints, isVoted } from '../../../protocol/jobs/job-manifest.ts';
import { undecidedCount } from '../../../protocol/jobs/item-counts.ts';

export const isJobActive = ({ state }: JobSummary) => state === 'queued' || state === 'running';

/**
 * An active job whose items are all decided has nothing to claim until it gets more input, or items
 * are reopened.
 */
export const hasUndecidedItems = (job: JobSummary) =>
  isJobActive(job) && !(job.partial && runsElsewhere(job)) && undecidedCount(job) > 0;

/** The counts of a partial copy may be old, so they do not show this. */
export const awaitsInput = (job: JobSummary): boolean =>
  job.open && !job.partial && undecidedCount(job) <= 0;

/**
 * `queued`: parts of some job are waiting. They may belong to an open job whose new item count has
 * not reached the ledger here yet.
 */
export const mayHaveWork = (job: JobSummary, queued: boolean) =>
  hasUndecidedItems(job) || (queued && job.open && isJobActive(job));

/**
 * Whether the job's last items go to the fastest donors. Items with a state are migrated instead,
 * and in a checked job the fastest donor may have voted already.
 */
export const favoursFastDonors = ({ manifest }: JobSummary) =>
  !hasCheckpoints(manifest) && !isVoted(manifest);

/** Each voter of a checked job has to compute an item alone. */
export const mayMigrate = ({ manifest }: JobSummary) =>
  hasCheckpoints(manifest) && !isVoted(manifest);
