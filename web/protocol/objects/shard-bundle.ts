// A bundle packs many small objects into one, like a git pack file. Its directory comes last, so
// that it can be written as a stream:
//
//   data of the inlined objects | their manifests | header | index | u32 length of the index, little-endian
import * as v from 'valibot';
import { bundleHeaderBytesMax, bundleObjectsMax, smallBytesMax } from '../limits.ts';
import { bytes, listOf, natural } from '../schemas.ts';

export const shardBundleType = 'application/x-lull-bundle';
export const bundleTrailerBytes = 4;
export const bundleIndexBytesMax = 64 * bundleObjectsMax;
/** The manifest of one segment needs less than this, whatever its name and holders. */
export const inlinedManifestBytesMax = 4_096;

const id = v.pipe(
  bytes(32),
  v.check(({ length }) => length === 32),
);
const upTo = (max: number) => v.pipe(natural, v.maxValue(max));

export const bundleIndexSchema = v.strictObject({
  v: v.literal(1),
  headerBytes: upTo(bundleHeaderBytesMax),
  /** Id, length of the data, length of the manifest; in the order of their bytes. */
  inlined: listOf(
    v.strictTuple([id, upTo(smallBytesMax), upTo(inlinedManifestBytesMax)]),
    bundleObjectsMax,
  ),
  /** Large objects, which are stored by themselves. */
  referenced: listOf(id, bundleObjectsMax),
});
export type ShardBundleIndex = v.InferOutput<typeof bundleIndexSchema>;
