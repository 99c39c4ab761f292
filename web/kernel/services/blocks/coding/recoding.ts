// Creates and verifies re-codings. A re-coding is a signed list of an object's slice hashes under
// another k. It is verified before anything is dropped because of it.
import { bytesOfHex, concatBytes, hexOf } from '../../../../lib/bytes/bytes.ts';
import type { IdentityId, ObjectId } from '../../../../lib/ids.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { Platform } from '../../../../platform/ports.ts';
import type { ObjectManifest, Recoding } from '../../../../protocol/objects/object-manifest.ts';
import { leafHash } from './leaf-hash.ts';
import { recodingMessage } from './manifest-codec.ts';
import { nMaxOf } from './redundancy-policy.ts';
import type { SignedRecoding } from '../holdings/slot-types.ts';

export const falseRecodingMessage = 'A re-coding lists slices that do not belong to the object.';

/** The hash of slice `index` of a segment, from the 32-byte hashes of all its slices. */
export const hashAt = (hashes: Uint8Array, index: number) =>
  hexOf(hashes.subarray(32 * index, 32 * index + 32));

/** All slices of a segment under k, and their concatenated hashes. */
export async function slicesOf(
  platform: Platform,
  segment: Uint8Array,
  k: number,
): Promise<{ slices: Uint8Array[]; hashes: Uint8Array }> {
  if (k === 1) return { slices: [segment], hashes: new Uint8Array() };
  const slices = await platform.coder.encode(segment, k, nMaxOf(k));
  const hashes = await Promise.all(
    slices.map(async (slice) => bytesOfHex(await leafHash(platform.digest, slice))),
  );
  return { slices, hashes: concatBytes(hashes) };
}

export async function signRecoding(
  platform: Platform,
  object: ObjectId,
  k: number,
  slices: readonly Uint8Array[],
  by: IdentityId,
): Promise<{ signed: SignedRecoding; recoding: Recoding }> {
  const recoding: Recoding = { v: 1, object, k, n: nMaxOf(k), slices: [...slices], by };
  const bytes = encodeWire(recoding);
  const signature = await platform.signer.sign(await recodingMessage(platform.digest, bytes));
  return { signed: { bytes, signature }, recoding };
}

/**
 * Whether a re-coding lists the object's real slices. Each segment is read, verified against the
 * manifest and coded again. Rejects if `segmentOf` does.
 */
export async function isRecodingCorrect(
  platform: Platform,
  recoding: Recoding,
  manifest: ObjectManifest,
  segmentOf: (index: number) => Promise<Uint8Array>,
): Promise<boolean> {
  if (recoding.slices.length !== manifest.segments.length) return false;
  for (const [index, claimed] of recoding.slices.entries()) {
    const { hashes } = await slicesOf(platform, await segmentOf(index), recoding.k);
    if (hexOf(hashes) !== hexOf(claimed)) return false;
  }
  return true;
}
