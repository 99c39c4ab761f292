import type { JobId } from '../../../lib/ids.ts';

/** What planning advises a donor about claiming. The locks decide in any case. */
export interface ClaimAdvice {
  /** Whether the job's steward has chosen this tab; null if none has decided. */
  allocated(job: JobId): boolean | null;
  claimDelayMs(job: JobId, isBusy: boolean): number;
}
