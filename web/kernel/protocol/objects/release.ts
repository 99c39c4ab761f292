// A release is an owner's signed statement that stores may drop data before it expires (rule 12).
// It names no objects: each object's manifest is tagged with its job, so a store needs no ledger to
// apply it, and nobody can name another owner's data.
import * as v from 'valibot';
import type { IdentityId } from '../../lib/ids.ts';
import { receivedRangesMax } from '../../limits.ts';
import {
  amount,
  bytes,
  identityIdSchema,
  jobIdSchema,
  listOf,
  objectIdSchema,
  rangeSchema,
  type Range,
} from '../schemas.ts';

const nonceSchema = v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/));

/** The job that an object belongs to. Its id is not known while its input is being stored. */
export const jobTagSchema = v.strictObject({
  owner: identityIdSchema,
  nonce: nonceSchema,
  /** Only these items need the object. */
  items: v.optional(rangeSchema),
});
export type JobTag = v.InferOutput<typeof jobTagSchema>;

export const jobTagOf = (
  { submitter, nonce }: { readonly submitter: IdentityId; readonly nonce: string },
  items?: Range,
): JobTag => ({ owner: submitter, nonce, ...(items && { items: [...items] }) });

/**
 * In ascending order. A subject never returns to an earlier one.
 *
 *   kept       only `received` and `evictableAt` apply
 *   discarded  the job's input and results are dropped, and the rest is evictable
 *   deleted    the job or file is dropped altogether
 */
export const releaseStates = ['kept', 'discarded', 'deleted'] as const;

/** The nonce of a job, or the id of a file. */
export const subjectSchema = v.union([nonceSchema, objectIdSchema]);

export const releaseSchema = v.strictObject({
  owner: identityIdSchema,
  subject: subjectSchema,
  /** Lets a reader who has only the id learn what became of the job. It authorises nothing. */
  job: v.optional(jobIdSchema),
  /** That of the job or file. The release is kept until no store can have either. */
  expires: amount,
  /** By the owner's clock. Of two releases in one state, the later one counts. */
  at: amount,
  state: v.picklist(releaseStates),
  /** Items whose input and results are dropped, because their caller has the results. */
  received: v.optional(listOf(rangeSchema, receivedRangesMax)),
  /** From this time on, a store may drop the job to make room for other work. */
  evictableAt: v.optional(amount),
});
export type Release = v.InferOutput<typeof releaseSchema>;

/** The signature covers the tag `lull release 1` and `bytes`. */
export const signedReleaseSchema = v.strictObject({ bytes: bytes(1_024), signature: bytes(64) });
export type SignedRelease = v.InferOutput<typeof signedReleaseSchema>;

export const releaseKey = (owner: IdentityId, subject: string): string => `${owner} ${subject}`;
export const jobKey = ({ owner, nonce }: JobTag): string => releaseKey(owner, nonce);

/** Whether the data that only `items` need, or by default all of the data, is to be dropped. */
export function isReleased(release: Release | undefined, items?: Range): boolean {
  if (release === undefined) return false;
  if (release.state !== 'kept') return true;
  return (
    items !== undefined &&
    (release.received ?? []).some(([first, end]) => first <= items[0] && items[1] <= end)
  );
}

export const isEvictable = (release: Release | undefined, wallMs: number): boolean =>
  isReleased(release) || (release?.evictableAt ?? Infinity) <= wallMs;
