// The prices that an operator may set. Lull moves no money: they only put a figure on statements.
import * as v from 'valibot';
import { amount, text } from '../schemas.ts';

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
