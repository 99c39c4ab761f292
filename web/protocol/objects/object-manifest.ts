// The manifest of an object, whose SHA-256 is the object's id. A re-coding describes the same
// segments under other erasure code parameters.
import * as v from 'valibot';
import {
  objectHoldersMax,
  objectSegmentsMax,
  segmentBytesMax,
  slicesPerSegmentMax,
} from '../limits.ts';
import {
  amount,
  bytes,
  hashSchema,
  identityIdSchema,
  listOf,
  natural,
  objectIdSchema,
  positive,
  storeIdSchema,
  text,
} from '../schemas.ts';
import { jobTagSchema, softExpirySchema } from './retention-record.ts';

/** The media type of a job's input items. */
export const itemsType = 'application/x-lull-items';
/** That of a job's code, in any language. */
export const codeType = 'text/javascript';

/**
 * 32 bytes for each slice, in order; empty for k = 1, because then every slice is the segment
 * itself.
 */
const sliceHashes = bytes(32 * slicesPerSegmentMax);

/** Bytes whose meaning depends on the media type. */
export const objectMetadataSchema = v.optional(bytes(512));

export const objectManifestSchema = v.strictObject({
  v: v.literal(2),
  /** The size of the whole object in bytes. */
  size: natural,
  name: text(200),
  type: text(100),
  metadata: objectMetadataSchema,
  /** An input or result of a transient job. Stores may acknowledge it before it is on disk. */
  transient: v.optional(v.literal(true)),
  /** Absent for a file, an app's object, and any object from before format 11. */
  job: v.optional(jobTagSchema),
  /** In ms since 1970. */
  expires: amount,
  softExpiry: softExpirySchema,
  /** Who stored it. It is charged for the object, and may delete a file. */
  by: identityIdSchema,
  /** When it was written: any k of n slices restore a segment. k = 1 means plain copies. */
  k: positive,
  n: v.pipe(positive, v.maxValue(slicesPerSegmentMax)),
  /** `hash` is the leaf hash of the segment (services/blocks/coding/leaf-hash.ts). */
  segments: listOf(
    v.strictObject({
      size: v.pipe(natural, v.maxValue(segmentBytesMax)),
      hash: hashSchema,
      slices: sliceHashes,
    }),
    objectSegmentsMax,
  ),
  /** When it was written: holder i keeps slice i of every segment. */
  holders: listOf(storeIdSchema, objectHoldersMax),
});
export type ObjectManifest = v.InferOutput<typeof objectManifestSchema>;

/** Whether it is its author's own, unlike the results and states that donors store for others. */
export const isFile = ({ job, type }: Pick<ObjectManifest, 'job' | 'type'>): boolean =>
  job === undefined && !type.startsWith('application/x-lull-');

/**
 * The slices of an object under another k, made by a steward because the group has grown or shrunk.
 * The object's id stays the same. Every segment restored from these slices is compared with the
 * manifest's hash, so a false re-coding is found out, and its signature names the author.
 */
export const recodingSchema = v.strictObject({
  v: v.literal(1),
  object: objectIdSchema,
  k: v.pipe(positive, v.maxValue(slicesPerSegmentMax)),
  n: v.pipe(positive, v.maxValue(slicesPerSegmentMax)),
  /** For each segment, as in the manifest. */
  slices: listOf(sliceHashes, objectSegmentsMax),
  by: identityIdSchema,
});
export type Recoding = v.InferOutput<typeof recodingSchema>;

/** Signed by `by`. The signature covers the tag `lull recoding 1` and the SHA-256 of `bytes`. */
export const signedRecodingSchema = v.strictObject({
  bytes: bytes(4 * 1024 * 1024),
  signature: bytes(64),
});
