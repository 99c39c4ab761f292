// What the fold of a job tells those who ask.
import type { EventId, IdentityId, JobId } from '../../lib/ids.ts';
import type { InputBatch } from '../../protocol/job-manifest.ts';
import type { Said } from '../../protocol/votes.ts';

export interface UndecidedSpan {
  range: [number, number];
  round: number;
  failedBy: IdentityId[];
  said?: Said;
  shard?: EventId;
}

export interface Contribution {
  readonly identity: IdentityId;
  /** Items that got their outcome from this identity. Over all identities this adds up to the decided items. */
  items: number;
  /**
   * How many parts it ran and how long they took. This includes those for which another's outcome was used: they were computed all the
   * same.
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
