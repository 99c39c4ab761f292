// Tells a reader that a job or its results were removed, as opposed to being offline.
import { intersect } from '../../../kernel/lib/collections/range-list.ts';
import type { Span } from '../../../kernel/lib/collections/range-map.ts';
import { ledgerClient } from '../../../kernel/clients/ledger.ts';
import type { JobSummary } from '../../../kernel/protocol/contracts/ledger.ts';
import { isEvictable, type Release } from '../../../kernel/protocol/objects/release.ts';
import type { Bus } from '../../../kernel/service.ts';
import { LullError } from '../errors.ts';
import { findRelease } from './releases.ts';

const howToKeep = 'To keep the results of a job, submit it with an expiry date.';
export const deletedReason = 'The job was deleted.';
const evictedReason = `The job was removed to make room, after its program had received the results or exited. ${howToKeep}`;

/** Why the job is no longer in the ledger; '' if it still is, or may return. */
export async function removalReason(bus: Bus, job: JobSummary, wallMs: number): Promise<string> {
  const reply = await ledgerClient.getFold(bus, { job: job.id });
  if (reply.ok || reply.fault.code !== 'not-found') return '';
  return goneReason(await findRelease(bus, job), wallMs);
}

/** How a release explains that its job is gone; '' if it does not. */
export function goneReason(release: Release | undefined, wallMs: number): string {
  if (release?.state === 'deleted') return deletedReason;
  if (release?.state === 'discarded') return 'The job is cancelled.';
  return isEvictable(release, wallMs) ? evictedReason : '';
}

/** @throws LullError 'not-found' if the caller of any of these items has released it */
function throwIfReleased(release: Release | undefined, items: readonly Span[]): void {
  const [released] = intersect(items, release?.received ?? []);
  if (released === undefined) return;
  throw new LullError(
    'not-found',
    `Item ${released[0]} was removed when its caller received the result. ${howToKeep}`,
  );
}

/** @throws LullError 'not-found' if the job's release explains why these results are missing */
export async function throwIfRemoved(
  bus: Bus,
  job: JobSummary,
  missing: readonly Span[],
  wallMs: number,
  /** Whether the data of an evictable job is missing for good. */
  isGone: () => boolean | Promise<boolean> = () => true,
): Promise<void> {
  if (missing.length === 0 || !job.manifest.autoRelease) return;
  const release = await findRelease(bus, job);
  if (release?.state !== 'kept') return;
  throwIfReleased(release, missing);
  if (isEvictable(release, wallMs) && (await isGone()))
    throw new LullError(
      'not-found',
      `The data of item ${missing[0]![0]} is no longer online. Results that a program has received are removed when room is needed. ${howToKeep}`,
    );
}
