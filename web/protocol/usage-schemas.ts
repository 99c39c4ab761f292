// Schemas for usage statements. Each line is what one donor computed for one submitter in one
// month.
import * as v from 'valibot';
import { resources } from './usage/resource-usage.ts';
import { amount, identityIdSchema, positive, teamMarkSchema } from './schemas.ts';

export const usageLinesMax = 10_000;

export const usedSchema = v.object(v.entriesFromList(resources, v.optional(amount)));

/** The donor's credit and the submitter's debit are the same line, so they cannot differ. */
export const usageLineSchema = v.strictObject({
  month: v.pipe(v.string(), v.regex(/^\d{4}-\d\d$/)),
  giver: identityIdSchema,
  taker: identityIdSchema,
  team: v.optional(teamMarkSchema),
  used: usedSchema,
  /** For an app: the calls that ended in an error. */
  failures: v.optional(positive),
});
export type UsageLine = v.InferOutput<typeof usageLineSchema>;
