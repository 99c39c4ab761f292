// Predicates for whether a job is active and has work to claim. Pure.
import { isDormant, type JobSummary } from '../../protocol/contracts/ledger.ts';

export const isJobActive = ({ state }: JobSummary) => state === 'queued' || state === 'running';

/**
 * An active job whose items are all decided has nothing to claim until it gets more input, or items
 * are reopened.
 */
export const hasUndecidedItems = (job: JobSummary) =>
  isJobActive(job) && !(job.partial && isDormant(job)) && job.committed + job.failed < job.items;

/**
 * `queued`: parts of some job are waiting. They may belong to an open job whose new item count has
 * not reached the ledger here yet.
 */
export const mayHaveWork = (job: JobSummary, queued: boolean) =>
  hasUndecidedItems(job) || (queued && job.open && isJobActive(job));
