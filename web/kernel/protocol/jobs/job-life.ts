// When a job expires, and when clients warn of that or postpone it. Pure.
import { jobLifeMsDefault } from '../../limits.ts';
import type { RetentionRecord } from '../objects/retention-record.ts';
import { expiryOf, retentionOf } from '../objects/retention.ts';
import type { JobManifest } from './job-manifest.ts';

const dayMs = 86_400_000;
const warningMsMax = 3 * dayMs;

interface Dated {
  readonly manifest: Pick<JobManifest, 'createdAt' | 'expires'>;
  readonly release?: RetentionRecord | undefined;
}

export const jobExpiry = ({ manifest, release }: Dated): number => expiryOf(manifest, release);

const lifeMsOf = ({ manifest }: Dated): number =>
  Math.min(manifest.expires - manifest.createdAt, jobLifeMsDefault);

/** Whether results that no program has received are about to expire. */
export const expiresSoon = (job: Dated, wallMs: number): boolean =>
  retentionOf({ release: job.release }).reason !== 'received' &&
  jobExpiry(job) - wallMs < Math.min(warningMsMax, lifeMsOf(job) / 4);

/** The expiry that a waiting submitter sets once half of the job's time is left. */
export const renewalOf = (job: Dated, wallMs: number): number | undefined =>
  jobExpiry(job) - wallMs < lifeMsOf(job) / 2 ? wallMs + Math.max(lifeMsOf(job), dayMs) : undefined;
