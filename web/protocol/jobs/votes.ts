// Schemas with which the ledger reports the votes on a checked job to its own tab (rule 14).
import * as v from 'valibot';
import { aboutPart, comparatorErrorCharsMax } from './ledger-event.ts';
import { laneSchema } from '../checkpoints/lane.ts';
import {
  amount,
  eventIdSchema,
  hashSchema,
  identityIdSchema,
  listOf,
  natural,
  objectIdSchema,
  positive,
  text,
} from '../schemas.ts';

/** The most donors that one reply lists for a part. */
export const votersMax = 10_000;

/** The votes on an undecided part (rule 14). */
export const partVotesSchema = v.strictObject({
  seals: listOf(v.strictObject({ event: eventIdSchema, identity: identityIdSchema }), votersMax),
  /** The donors that have revealed their results. */
  answered: listOf(identityIdSchema, votersMax),
  /** Their results differ, so every further one counts, sealed or not. */
  disputed: v.boolean(),
  /** Enough donors have computed it, and are still revealing or comparing their results. */
  settling: v.boolean(),
  /** It was split off a larger part on which donors could not agree. */
  split: v.optional(v.literal(true)),
  /**
   * Lanes of several authors that have reached a result. Their last authors are not among
   * `answered`.
   */
  lanes: v.optional(listOf(laneSchema, votersMax)),
});
export type PartVotes = v.InferOutput<typeof partVotesSchema>;

/** A part that another donor has to compute before the job ends. */
export const closingCheckSchema = v.strictObject({
  ...aboutPart,
  answered: listOf(identityIdSchema, votersMax),
  tookMs: amount,
});
export type ClosingCheck = v.InferOutput<typeof closingCheckSchema>;

export const storedAnswerSchema = v.strictObject({
  result: objectIdSchema,
  resultHash: hashSchema,
});
export type StoredResultRef = v.InferOutput<typeof storedAnswerSchema>;
export const comparisonSchema = v.strictObject({
  ...aboutPart,
  own: storedAnswerSchema,
  other: storedAnswerSchema,
});
export type Comparison = v.InferOutput<typeof comparisonSchema>;
export const checksPerReplyMax = 64;

/** What checking has cost and found in one job. */
export const findingsSchema = v.strictObject({
  /**
   * Processor time of all results and repeated intervals, divided by that of computing each part
   * once.
   */
  price: amount,
  /** Undecided parts whose results differ. */
  disputed: natural,
  /** Parts with results that differ only in the last digits. */
  nearly: natural,
  intervals: natural,
  /** Repeated intervals that ended in another state. */
  faults: listOf(
    v.strictObject({
      item: natural,
      interval: positive,
      intervals: positive,
      by: identityIdSchema,
      foundBy: identityIdSchema,
    }),
    checksPerReplyMax,
  ),
  /** Why the job's comparator has failed; '' if it never has. */
  problem: text(comparatorErrorCharsMax),
});
export type Findings = v.InferOutput<typeof findingsSchema>;

/** A donor's record in one checked job. */
export const donorRecordSchema = v.strictObject({
  identity: identityIdSchema,
  /** In how many parts they agreed with others. Each other donor counts for only a few. */
  agreed: natural,
  /** Whether their results are trusted without a second vote. */
  known: v.boolean(),
  convicted: v.boolean(),
  /** Items that would have had their result, had they not been convicted. */
  again: natural,
});
export type DonorRecord = v.InferOutput<typeof donorRecordSchema>;

/** The log-odds that a donor is lying (lib/verification/liar-evidence.ts). */
export const evidenceSchema = v.array(
  v.strictObject({ identity: identityIdSchema, weight: v.number() }),
);
export const donorRecordsMax = 10_000;
