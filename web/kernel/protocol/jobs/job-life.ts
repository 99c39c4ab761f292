// When a job expires, and when clients postpone that. Pure.
import { jobLifeMsDefault } from '../../limits.ts';
import type { RetentionRecord } from '../objects/retention-record.ts';
import { expiryOf } from '../objects/retention.ts';
import type { JobManifest } from './job-manifest.ts';

const dayMs = 86_400_000;

interface Dated {
  readonly manifest: Pick<JobManifest, 'createdAt' | 'expires'>;
  readonly release?: RetentionRecord | undefined;
}

export const jobExpiry = ({ manifest, release }: Dated): number => expiryOf(manifest, release);

const lifeMsOf = ({ manifest }: Dated): number =>
  Math.min(manifest.expires - manifest.createdAt, jobLifeMsDefault);

/** The expiry that a waiting submitter sets once half of the job's time is left. */
export const renewalOf = (job: Dated, wallMs: number): number | undefined =>
  jobExpiry(job) - wallMs < lifeMsOf(job) / 2 ? wallMs + Math.max(lifeMsOf(job), dayMs) : undefined;
