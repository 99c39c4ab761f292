// A retention record is an owner's signed statement of how long stores keep its data (rule 12). It
// names no objects: each object's manifest is tagged with its job, so a store needs no ledger to
// apply it, and nobody can remove another owner's data. retention.ts says what follows from it.
import * as v from 'valibot';
import type { IdentityId } from '../../lib/ids.ts';
import { receivedRangesMax } from '../limits.ts';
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

/**
 * Its owner chose no date, so `expires` only makes it the first to go from a full store. Without
 * this flag, as in all data from before format 25, `expires` deletes it.
 */
export const softExpirySchema = v.optional(v.literal(true));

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
 *   kept       only the optional fields apply
 *   cancelled  the job has stopped, and is evictable
 *   discarded  a cancel before format 12, which dropped the job's input and results
 *   deleted    the job or file is dropped altogether
 */
export const retentionStates = ['kept', 'cancelled', 'discarded', 'deleted'] as const;

/** The nonce of a job, or the id of a file. */
export const subjectSchema = v.union([nonceSchema, objectIdSchema]);

export const retentionRecordSchema = v.strictObject({
  owner: identityIdSchema,
  subject: subjectSchema,
  /** Lets a reader who has only the id learn what became of the job. It authorises nothing. */
  job: v.optional(jobIdSchema),
  /** The job or file has this expiry. The record is kept until no store can have either. */
  expires: amount,
  softExpiry: softExpirySchema,
  /** By the owner's clock. Of two retention records in one state, the later one counts. */
  at: amount,
  state: v.picklist(retentionStates),
  /** Items whose input and results are dropped, because their caller has the results. */
  received: v.optional(listOf(rangeSchema, receivedRangesMax)),
  /** The job's program has all results. If later than `at`, the end of its caller's lease instead. */
  evictableAt: v.optional(amount),
  /** The job's program renews this record as a heartbeat, without which the job pauses. */
  attached: v.optional(v.literal(true)),
  /** The job's new expiry. It only grows. */
  extendedTo: v.optional(amount),
  /** Makes this a hold: the owner's job with this nonce needs the file, which may be anybody's. */
  usedBy: v.optional(nonceSchema),
});
export type RetentionRecord = v.InferOutput<typeof retentionRecordSchema>;

/** The signature covers the tag `lull release 1` and `bytes`. */
export const signedRetentionRecordSchema = v.strictObject({
  bytes: bytes(1_024),
  signature: bytes(64),
});
export type SignedRetentionRecord = v.InferOutput<typeof signedRetentionRecordSchema>;

export const retentionKey = (owner: IdentityId, subject: string): string => `${owner} ${subject}`;
export const jobKey = ({ owner, nonce }: JobTag): string => retentionKey(owner, nonce);

/** Of two retention records of one subject, the higher counts. */
export const retentionVersion = ({ state, extendedTo = 0, at }: RetentionRecord): number[] => [
  retentionStates.indexOf(state),
  extendedTo,
  at,
];
