// What the ledger tells its own tab about a job whose answers are checked (rule 14).
import * as v from 'valibot';
import { aboutPart, problemCharsMax } from './event.ts';
import { laneSchema } from './lane.ts';
import { amount, eventIdSchema, hashSchema, identityIdSchema, listOf, natural, objectIdSchema, positive, text } from './schemas.ts';

/** How many people one answer lists for a part. */
export const saidMax = 10_000;

/** Who has computed an undecided part, in a job whose answers are checked against each other (rule 14). */
export const saidSchema = v.strictObject({
  seals: listOf(v.strictObject({ event: eventIdSchema, identity: identityIdSchema }), saidMax),
  /** Those who have named their answers. */
  answered: listOf(identityIdSchema, saidMax),
  /** Their answers differ, so that every further one counts, however it comes. */
  disputed: v.boolean(),
  /** Enough people have computed it, and are still opening or comparing their answers. */
  settling: v.boolean(),
  /** It is a piece of a larger part on which donors could not agree. */
  split: v.optional(v.literal(true)),
  /** Lanes of several authors that have reached an answer. Their last authors are not among `answered`. */
  lanes: v.optional(listOf(laneSchema, saidMax)),
});
export type Said = v.InferOutput<typeof saidSchema>;

/** A part that somebody else has to compute before the job ends. */
export const closingCheckSchema = v.strictObject({ ...aboutPart, answered: listOf(identityIdSchema, saidMax), tookMs: amount });
export type ClosingCheck = v.InferOutput<typeof closingCheckSchema>;

export const storedAnswerSchema = v.strictObject({ result: objectIdSchema, resultHash: hashSchema });
export type StoredAnswer = v.InferOutput<typeof storedAnswerSchema>;
export const comparisonSchema = v.strictObject({ ...aboutPart, own: storedAnswerSchema, other: storedAnswerSchema });
export type Comparison = v.InferOutput<typeof comparisonSchema>;
export const checksPerAnswerMax = 64;

/** What checking has cost and found in one job. */
export const findingsSchema = v.strictObject({
  /** Processor time of all answers and repeated intervals, over that of computing each part once. */
  price: amount,
  /** Undecided parts whose answers differ. */
  disputed: natural,
  /** Parts with answers that differ only in the last digits. */
  nearly: natural,
  intervals: natural,
  /** Repeated intervals that ended in another state. */
  faults: listOf(
    v.strictObject({ item: natural, interval: positive, intervals: positive, by: identityIdSchema, foundBy: identityIdSchema }),
    checksPerAnswerMax,
  ),
  /** Why the job's comparator has failed; '' if it never has. */
  problem: text(problemCharsMax),
});
export type Findings = v.InferOutput<typeof findingsSchema>;

/** What is known of somebody from one job whose answers are checked. */
export const personSchema = v.strictObject({
  identity: identityIdSchema,
  /** In how many parts they agreed with others, of whom none counts for more than a few. */
  agreed: natural,
  /** Whether their word alone is believed. */
  known: v.boolean(),
  caught: v.boolean(),
  /** Items that would have their answer, had they not been caught. */
  again: natural,
});
export type Person = v.InferOutput<typeof personSchema>;

/** A logarithm of the odds that somebody lies (lib/evidence.ts). */
export const evidenceSchema = v.array(v.strictObject({ identity: identityIdSchema, weight: v.number() }));
export const peopleMax = 10_000;
