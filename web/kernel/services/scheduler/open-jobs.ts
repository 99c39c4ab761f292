// Which jobs are still going on, and which of them want work. Pure.
import { isDormant, type JobSummary } from '../../protocol/contracts/ledger.ts';

export const isOpen = ({ state }: JobSummary) => state === 'queued' || state === 'running';

/** An open job whose items are all decided has nothing to claim until it gets more input, or items are opened again. */
export const wantsWork = (job: JobSummary) => isOpen(job) && !(job.partial && isDormant(job)) && job.committed + job.failed < job.items;

/** `queued`: parts of some job are waiting. They may be an open job's, before the ledger tells how many items it has now. */
export const mayHaveWork = (job: JobSummary, queued: boolean) => wantsWork(job) || (queued && job.open && isOpen(job));
