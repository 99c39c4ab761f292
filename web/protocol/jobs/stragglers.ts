// The rule for speculative execution, which a steward applies within its group and a coordinator
// between groups. A donor states its own speed, so a false one can only cause or prevent a copy.
import * as v from 'valibot';
import { amount, listOf, rangeSchema } from '../schemas.ts';

/** Smaller differences between donors may be noise. */
const speedupMin = 1.2;

const stragglerSchema = v.strictObject({
  range: rangeSchema,
  /** How long its donor usually takes for an item. */
  itemMs: amount,
  /** How long the run takes, as far as known. */
  partMs: amount,
  /** How far it is at least, from 0 to 1, if no item is longer than those so far. */
  progress: amount,
});
export type Straggler = v.InferOutput<typeof stragglerSchema>;

export const tailEntriesMax = 64;
/** A group's part in the end of a job. Both lists are empty while it has work to hand out. */
export const tailSchema = v.strictObject({
  /** The runs that the group will not copy itself, slowest first. */
  stragglers: listOf(stragglerSchema, tailEntriesMax),
  /** The item times of its idle workers, fastest first. */
  spareMs: listOf(amount, tailEntriesMax),
});
export type Tail = v.InferOutput<typeof tailSchema>;
export const noTail: Tail = { stragglers: [], spareMs: [] };

/** A copy starts from the beginning. `overheadMs`: how long it takes to start the copy and to return its result. */
export function isWorthCopying(
  { itemMs, partMs, progress }: Straggler,
  workerItemMs: number,
  overheadMs: number,
): boolean {
  const speedup = itemMs / workerItemMs;
  return speedup >= speedupMin && partMs * (1 - progress - 1 / speedup) >= overheadMs;
}
