// One copy of a long checked item, which donors compute in turn from each other's checkpoints (rule
// 14).
import * as v from 'valibot';
import { laneAuthorsMax } from '../limits.ts';
import { identityIdSchema, listOf, natural } from '../schemas.ts';

export const laneSchema = v.strictObject({
  /** Higher than that of any lane of the item that its first author knew. */
  number: natural,
  /** All donors whose work its state rests on, in order. */
  authors: v.pipe(listOf(identityIdSchema, laneAuthorsMax), v.minLength(1)),
});
export type Lane = v.InferOutput<typeof laneSchema>;
