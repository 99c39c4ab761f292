// Types that a job's fold shares with its callers.
import type { EventId, IdentityId, JobId } from '../../../../lib/ids.ts';
import type { InputBatch } from '../../../../protocol/jobs/job-manifest.ts';
import type { PartVotes } from '../../../../protocol/jobs/votes.ts';

export interface UndecidedSpan {
  range: [number, number];
  round: number;
  failedBy: IdentityId[];
  votes?: PartVotes;
  shard?: EventId;
}

export interface DonorContribution {
  readonly identity: IdentityId;
  /**
   * Items that got their outcome from this identity. Over all identities this adds up to the
   * decided items.
   */
  items: number;
  /**
   * The number and total time of the parts that it ran, including those for which another donor's
   * result was used.
   */
  parts: number;
  tookMs: number;
}

/** Restricts a fold to one shard of `job`. */
export interface FoldScope {
  readonly job: JobId;
  readonly batch: InputBatch;
  readonly round: number;
}
