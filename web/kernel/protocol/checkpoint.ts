// Where the state of an unfinished item is: signed by whoever computed it, and replaced by the next one. It says nothing of what a state is.
import * as v from 'valibot';
import { encodeWire } from '../lib/wire-codec.ts';
import type { ObjectId } from '../lib/ids.ts';
import { statePiecesMax } from '../limits.ts';
import { laneSchema } from './lane.ts';
import { bytes, identityIdSchema, jobIdSchema, listOf, natural, objectIdSchema } from './schemas.ts';

/** Of the object that holds a state. Members drop no other object when a checkpoint is replaced. */
export const checkpointType = 'application/x-lull-checkpoint';

const fields = {
  job: jobIdSchema,
  item: natural,
  round: natural,
  /** How many milliseconds the item has been computed for, by everybody together. */
  step: natural,
  /** A whole state, or only what has changed since `before`. */
  object: objectIdSchema,
  /** A whole state, and what has changed since, in order. Only for programs that can be stopped: tabs that do not know them refuse it. */
  before: v.optional(v.pipe(listOf(objectIdSchema, statePiecesMax), v.minLength(1))),
  /** Only in jobs checked by intervals: the step at which its author took over somebody else's state; 0 if they began the item. */
  since: v.optional(natural),
  /** Only in jobs with lanes. */
  lane: v.optional(laneSchema),
};
export const checkpointSchema = v.strictObject({ ...fields, by: identityIdSchema, signature: bytes(64) });
export type Checkpoint = v.InferOutput<typeof checkpointSchema>;
export const newCheckpointSchema = v.strictObject(fields);
export type NewCheckpoint = v.InferOutput<typeof newCheckpointSchema>;

/** Who has computed an item, and for how long, from where the stretches have ended. */
export function stretchesOf<One extends Pick<Checkpoint, 'step' | 'by'>>(
  ends: readonly One[],
): { readonly by: One['by']; readonly ms: number }[] {
  const sorted = ends.toSorted((a, b) => a.step - b.step);
  return sorted.map(({ by, step }, place) => ({ by, ms: step - (sorted[place - 1]?.step ?? 0) }));
}

export const checkpointStatement = ({
  job,
  item,
  round,
  step,
  object,
  before,
  since,
  lane,
  by,
}: Omit<Checkpoint, 'signature'>): Uint8Array =>
  encodeWire([
    'lull checkpoint v1',
    job,
    item,
    round,
    step,
    object,
    by,
    ...[before, since, lane && [lane.number, lane.authors]].filter((field) => field !== undefined),
  ]);

/** Two donors who begin at the same time may choose the same number. */
export const laneKeyOf = ({ lane }: Pick<Checkpoint, 'lane'>): string => (lane === undefined ? '' : `${lane.number} ${lane.authors[0]}`);

/** All that the item's state is made of, in order. */
export const objectsOf = ({ before, object }: Pick<Checkpoint, 'before' | 'object'>): ObjectId[] => [...(before ?? []), object];
