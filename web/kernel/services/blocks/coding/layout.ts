// Chooses an object's erasure coding (k of n), and locates the hashes of its slices.
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import { smallBytesMax, tinyBytesMax } from '../../../../protocol/limits.ts';
import type { ObjectManifest, Recoding } from '../../../../protocol/objects/object-manifest.ts';
import { kFor, nMaxOf, smallCopiesFor } from './redundancy-policy.ts';

/** Any k of n slices restore a segment. */
export interface Coding {
  readonly k: number;
  readonly n: number;
}

/** Small objects have one segment, which is always copied. */
export const isSmall = ({ size, segments }: Pick<ObjectManifest, 'size' | 'segments'>) =>
  segments.length <= 1 && size <= smallBytesMax;

/**
 * A staged object was stored by its author alone, and uploaded afterwards. Its holders are known only
 * from their announcements, and its slices from a re-coding.
 */
export const isStaged = (manifest: ObjectManifest): boolean =>
  manifest.k === 1 && manifest.holders.length === 0 && !isSmall(manifest);

/**
 * The coding for a group in which this many distinct identities store data. For k = 1, n is the
 * number of copies. Otherwise the manifest lists n slices, and each identity gets one.
 */
export function codingFor(identities: number, small: boolean): Coding {
  if (small) return { k: 1, n: smallCopiesFor(identities) };
  const k = kFor(identities);
  return { k, n: k === 1 ? Math.max(1, Math.min(nMaxOf(1), identities)) : nMaxOf(k) };
}

/** How many slices are placed initially: one for each identity. */
export const placedOf = ({ n }: Coding, identities: number) => Math.max(1, Math.min(n, identities));

/** The slices of an object under one k, from its manifest or from a re-coding. */
export interface SliceLayout extends Coding {
  /** The author of the slice hashes. */
  readonly by: Recoding['by'];
  /** Leaf hash of slice `index` of a segment. */
  hash(segment: number, index: number): string;
}

export function layoutOf(manifest: ObjectManifest, recoding: Recoding | undefined): SliceLayout {
  const { k, n, by } = recoding ?? manifest;
  const { segments } = manifest;
  const listed = (segment: number) => recoding?.slices[segment] ?? segments[segment]!.slices;
  return {
    k,
    n,
    by,
    hash: (segment, index) =>
      k === 1
        ? segments[segment]!.hash
        : hexOf(listed(segment).subarray(32 * index, 32 * index + 32)),
  };
}

/** The indexes under which slices are held. For k = 1 every copy is slice 0. */
export const indexesOf = ({ k, n }: Coding): readonly number[] =>
  k === 1 ? [0] : Array.from({ length: n }, (_, i) => i);

/** The only segment of an object that is sent together with its manifest. */
export const tinySegmentOf = (manifest: ObjectManifest | undefined) =>
  manifest?.transient === true && manifest.size <= tinyBytesMax && manifest.segments.length === 1
    ? manifest.segments[0]
    : undefined;
