// A queue record (rule 2): an immutable range of items, their lineage, and their holders. It has
// two parts. The *label* names the items and the holders, and every member stores it. The *body*
// has the same content plus a salt, and is erasure-coded: holder i stores slice i. The record's id
// is the SHA-256 of the body, so any k slices can verify a label.
import * as v from 'valibot';
import { holdersMax } from '../limits.ts';
import {
  bytes,
  jobIdSchema,
  listOf,
  natural,
  positive,
  rangeSchema,
  recordIdSchema,
  storeIdSchema,
  text,
  type Range,
} from '../schemas.ts';

export const recordSaltBytes = 16;
/** A body has about 500 bytes. */
export const recordSliceBytesMax = 2 * 1024;
/** How many parts fit in one message. */
export const recordsPerMessageMax = 1_024;

/** What all records of one append have in common. */
const appendFields = {
  job: jobIdSchema,
  /** `<actor>.<n>`: the append that made it. */
  lineage: text(80),
  round: natural,
  /** How many slices are needed to read the body. */
  k: positive,
  /** In the order of their slices. */
  holders: v.pipe(listOf(storeIdSchema, holdersMax), v.minLength(1)),
};

export const recordBodySchema = v.strictObject({
  v: v.literal(2),
  ...appendFields,
  range: rangeSchema,
  /** Not part of the label, so that a slice cannot be forged from the label alone. */
  salt: v.pipe(bytes(recordSaltBytes), v.minLength(recordSaltBytes)),
});
export type RecordBody = v.InferOutput<typeof recordBodySchema>;

export interface RecordLabel {
  readonly job: RecordBody['job'];
  readonly lineage: string;
  readonly round: number;
  readonly range: Range;
  readonly k: number;
  readonly holders: RecordBody['holders'];
}

/** The labels of one append, as they are sent. A holder also gets its slices. */
export const labelsSchema = v.strictObject({
  ...appendFields,
  functions: v.pipe(
    listOf(
      v.strictObject({
        record: recordIdSchema,
        range: rangeSchema,
        slice: v.nullable(bytes(recordSliceBytesMax)),
      }),
      recordsPerMessageMax,
    ),
    v.minLength(1),
  ),
});
export type Labels = v.InferOutput<typeof labelsSchema>;

/** What a holder stores, encoded, under the record's id. */
export const heldRecordSchema = v.strictObject({
  v: v.literal(2),
  ...appendFields,
  range: rangeSchema,
  slice: bytes(recordSliceBytesMax),
});
