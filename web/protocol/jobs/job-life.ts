// When a job expires, and when clients postpone that. Pure.
import { undecidedCount, type ItemCounts } from './item-counts.ts';
import { hasEnded } from './terminal-states.ts';
import { jobLifeMsDefault } from '../limits.ts';
import type { RetentionRecord } from '../objects/retention-record.ts';
import { expiryOf } from '../objects/retention.ts';
import type { JobManifest } from './job-manifest.ts';

const dayMs = 86_400_000;

/**
 * A later date is probably wrong, and stores would refuse the job's retention records from then on.
 */
export const overdueMsMax = 30 * dayMs;

interface Dated {
  readonly manifest: Pick<JobManifest, 'createdAt' | 'expires' | 'softExpiry'>;
  readonly release?: RetentionRecord | undefined;
}

export const jobExpiry = ({ manifest, release }: Dated): number => expiryOf(manifest, release);

const lifeMsOf = ({ manifest }: Dated): number =>
  Math.min(manifest.expires - manifest.createdAt, jobLifeMsDefault);

/** The expiry that a submitter sets once half of the job's time is left. */
export const renewalOf = (job: Dated, wallMs: number): number | undefined =>
  jobExpiry(job) - wallMs < lifeMsOf(job) / 2 ? wallMs + Math.max(lifeMsOf(job), dayMs) : undefined;

type Progressing = Dated & ItemCounts & { readonly state: string };

export const hasWork = (job: Progressing): boolean =>
  !hasEnded(job) && job.state !== 'paused' && undecidedCount(job) > 0;

/**
 * Whether any client of the submitter extends the job in time, even if nobody waits for it. A date
 * that the submitter has chosen is a wish to delete.
 */
export const extendsItself = (job: Progressing, wallMs: number): boolean =>
  job.manifest.softExpiry === true && hasWork(job) && wallMs - jobExpiry(job) <= overdueMsMax;

export const isRenewalDue = (job: Progressing, wallMs: number): boolean =>
  extendsItself(job, wallMs) && renewalOf(job, wallMs) !== undefined;
