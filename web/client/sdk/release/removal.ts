// Tells a reader that a job or its results were removed, as opposed to being offline.
import { intersect } from '../../../lib/collections/range-list.ts';
import type { Span } from '../../../lib/collections/range-map.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { RetentionRecord } from '../../../protocol/objects/retention-record.ts';
import {
  jobExpiredReason,
  retentionOf,
  type RemovalReason,
} from '../../../protocol/objects/retention.ts';
import type { Bus } from '../../../platform/service.ts';
import { LullError } from '../errors.ts';
import { findRetentionRecord } from './retention-records.ts';

const howToKeep = 'To keep the results of a job, submit it with an expiry date.';

export const removalMessages: Readonly<Record<RemovalReason, string>> = {
  denied: 'The operator of this site has denied the job.',
  deleted: 'The job was deleted.',
  discarded: 'The job is cancelled.',
  expired: `${jobExpiredReason} To be sure of keeping a job, extend it before its expiry date.`,
  overdue: 'The job was past its expiry date, and was removed to make room.',
  cancelled: 'The job was cancelled, and later removed to make room.',
  received: `The job was removed to make room, after its program had received the results. ${howToKeep}`,
};

/** Why the job is no longer in the ledger; '' if it still is, or may return. */
export async function removalReason(bus: Bus, job: JobSummary, wallMs: number): Promise<string> {
  const reply = await bus.ask(ledgerContract.getFold, { job: job.id });
  if (reply.ok || reply.fault.code !== 'not-found') return '';
  if (reply.fault.subcode === 'job-expired') return removalMessages.expired;
  return goneReason(await findRetentionRecord(bus, job), wallMs);
}

export async function hasExpired(bus: Bus, job: JobSummary, wallMs: number): Promise<boolean> {
  const release = await findRetentionRecord(bus, job);
  const { expires, softExpiry } = job.manifest;
  return retentionOf({ expires, softExpiry, release }, wallMs).reason === 'expired';
}

/** How a retention record explains that its job is gone; '' if it does not. */
export function goneReason(release: RetentionRecord | undefined, wallMs: number): string {
  // No ledger drops the job of a caller who has yet to receive items.
  const { expires, softExpiry } = release ?? {};
  const { reason } = retentionOf({ release, expires, softExpiry, itemCount: 0 }, wallMs);
  return reason === undefined ? '' : removalMessages[reason];
}

/** @throws LullError 'not-found' if the caller of any of these items has released it */
function throwIfReleased(release: RetentionRecord | undefined, items: readonly Span[]): void {
  const [released] = intersect(items, release?.received ?? []);
  if (released === undefined) return;
  throw new LullError(
    'not-found',
    `Item ${released[0]} was removed when its caller received the result. ${howToKeep}`,
  );
}

/**
 * @throws LullError 'not-found' if the job's retention record explains why these results are
 * missing
 */
export async function throwIfRemoved(
  bus: Bus,
  job: JobSummary,
  missing: readonly Span[],
  wallMs: number,
  /** Whether the data of an evictable job is missing for good. */
  isGone: () => boolean | Promise<boolean> = () => true,
): Promise<void> {
  if (missing.length === 0) return;
  const { expires, softExpiry, autoRelease } = job.manifest;
  if (!autoRelease && job.state !== 'cancelled' && wallMs < expires) return;
  const release = await findRetentionRecord(bus, job);
  const { reason } = retentionOf({ release, expires, softExpiry }, wallMs);
  if (reason === 'deleted' || reason === 'discarded') return;
  // A reader of a cancelled job gets whatever is left of it.
  if (reason !== 'cancelled') throwIfReleased(release, missing);
  if (reason === undefined || !(await isGone())) return;
  const causes = {
    ...removalMessages,
    received: `Results that a program has received are removed when room is needed. ${howToKeep}`,
    overdue: 'The results of a job that is past its expiry date are removed when room is needed.',
    cancelled: 'The results of a cancelled job are removed when room is needed.',
  };
  throw new LullError(
    'not-found',
    `The data of item ${missing[0]![0]} is no longer online. ${causes[reason]}`,
  );
}
