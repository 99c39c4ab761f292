// The prices that an operator may set. Lull moves no money: they only put a figure on statements.
import * as v from 'valibot';
import { amount, identityIdSchema, text } from '../schemas.ts';

const price = v.optional(amount, 0);

export const ratesSchema = v.strictObject({
  unit: v.pipe(text(20), v.minLength(1)),
  cpuHour: price,
  memoryGiBHour: price,
  transferGiB: price,
  fileGiB: price,
  thousandCalls: price,
});
export type Rates = v.InferOutput<typeof ratesSchema>;

/** The oldest first. Each period lasts until the next; `rates` is null while there were none. */
export const rateHistorySchema = v.array(
  v.object({ since: amount, rates: v.nullable(ratesSchema) }),
);
export type RateHistory = v.InferOutput<typeof rateHistorySchema>;

/** What a site's /config.json says about statements. */
export const billingSchema = v.object({
  rateHistory: rateHistorySchema,
  /** The store nodes that the site runs itself. */
  stores: v.array(identityIdSchema),
});
export type Billing = v.InferOutput<typeof billingSchema>;

/** For a site that keeps no history. */
export const flatBilling = (rates: Rates | null): Billing => ({
  rateHistory: [{ since: 0, rates }],
  stores: [],
});
