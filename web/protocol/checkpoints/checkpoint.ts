// A checkpoint points to the saved state of an unfinished item. It is signed by the donor who
// computed it, and replaced by the next one. The state itself is opaque.
import * as v from 'valibot';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { ObjectId } from '../../lib/ids.ts';
import { checkpointChainMax } from '../limits.ts';
import { laneSchema } from './lane.ts';
import {
  bytes,
  identityIdSchema,
  jobIdSchema,
  listOf,
  natural,
  objectIdSchema,
} from '../schemas.ts';

/** The media type of a state object. Members drop no other type when a checkpoint is replaced. */
export const checkpointType = 'application/x-lull-checkpoint';
/** The type of a state that stays in its author's store: it is evictable, and never replicated. */
export const localStateType = `${checkpointType};local`;
export const isLocalState = (object: { readonly type: string } | undefined): boolean =>
  object?.type.startsWith(localStateType) === true;

const fields = {
  job: jobIdSchema,
  item: natural,
  round: natural,
  /** The item's total compute time in ms, across all donors. */
  step: natural,
  /** A full state, or a delta on top of `before`. */
  object: objectIdSchema,
  /**
   * A full state followed by deltas, in order. Only for stoppable programs: tabs that do not
   * support them refuse it.
   */
  before: v.optional(v.pipe(listOf(objectIdSchema, checkpointChainMax), v.minLength(1))),
  /**
   * The step at which its author resumed another donor's state; 0 if they started the item. Absent
   * in checked jobs, except by intervals, and in those of earlier releases.
   */
  since: v.optional(natural),
  /** Only in jobs with lanes. */
  lane: v.optional(laneSchema),
};
export const checkpointSchema = v.strictObject({
  ...fields,
  by: identityIdSchema,
  signature: bytes(64),
});
export type Checkpoint = v.InferOutput<typeof checkpointSchema>;
export const newCheckpointSchema = v.strictObject(fields);
export type NewCheckpoint = v.InferOutput<typeof newCheckpointSchema>;
/** Which computation a state belongs to, and how far that has got. */
export type CheckpointPosition = Omit<NewCheckpoint, 'before' | 'object'>;

/** Who computed an item and for how long, given the last checkpoint of each donor's run. */
export function computeTimeByDonor<One extends Pick<Checkpoint, 'step' | 'by'>>(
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
export const laneKeyOf = ({ lane }: Pick<Checkpoint, 'lane'>): string =>
  lane === undefined ? '' : `${lane.number} ${lane.authors[0]}`;

/** All objects that make up the item's state, in order. */
export const objectsOf = ({
  before,
  object,
}: Pick<Checkpoint, 'before' | 'object'>): ObjectId[] => [...(before ?? []), object];

/** The inverse of `objectsOf`. */
export const chainOf = (objects: readonly ObjectId[]): Pick<Checkpoint, 'before' | 'object'> => ({
  object: objects.at(-1)!,
  ...(objects.length > 1 && { before: objects.slice(0, -1) }),
});
