// Encodes, parses and verifies manifests and re-codings. An object's id is the SHA-256 of its
// encoded manifest, so those bytes are stored and forwarded unchanged.
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import { objectId, type ObjectId } from '../../../../lib/ids.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { Digest, Platform } from '../../../../platform/ports.ts';
import {
  objectManifestSchema,
  recodingSchema,
  type ObjectManifest,
  type Recoding,
} from '../../../../protocol/objects/object-manifest.ts';
import type { SignedRecoding } from '../holdings/slot-types.ts';

/** 4 096 segments with the hashes of 16 slices each are 2.4 MiB. */
export const manifestBytesMax = 3 * 1024 * 1024;

export interface EncodedManifest {
  readonly manifest: ObjectManifest;
  readonly bytes: Uint8Array;
}

export const encodeManifest = (manifest: ObjectManifest) => encodeWire(manifest);

/** Undefined if the bytes are not a valid, consistent manifest. */
export function parseManifest(bytes: Uint8Array): ObjectManifest | undefined {
  if (bytes.length > manifestBytesMax) return undefined;
  const parsed = parse(objectManifestSchema, decodeWire(bytes));
  if (!parsed.success) return undefined;
  const { size, segments, k, n, holders } = parsed.output;
  const sum = segments.reduce((total, segment) => total + segment.size, 0);
  const listed = hashesLengthOf(k, n);
  const fits =
    sum === size &&
    k <= n &&
    holders.length <= n &&
    segments.every(({ slices }) => slices.length === listed);
  return fits ? parsed.output : undefined;
}

/** Undefined if the bytes are not a valid, consistent re-coding. */
export function parseRecoding(bytes: Uint8Array): Recoding | undefined {
  if (bytes.length > manifestBytesMax) return undefined;
  const parsed = parse(recodingSchema, decodeWire(bytes));
  if (!parsed.success) return undefined;
  const { k, n, slices } = parsed.output;
  const listed = hashesLengthOf(k, n);
  return k <= n && slices.every(({ length }) => length === listed) ? parsed.output : undefined;
}

/** How many bytes the slice hashes of one segment take. */
const hashesLengthOf = (k: number, n: number) => (k === 1 ? 0 : 32 * n);

export async function idOfManifest(digest: Digest, bytes: Uint8Array): Promise<ObjectId> {
  return objectId(hexOf(await digest.sha256(bytes)));
}

/** What the author of a re-coding signs. */
export async function recodingMessage(digest: Digest, bytes: Uint8Array): Promise<Uint8Array> {
  return encodeWire(['lull recoding 1', await digest.sha256(bytes)]);
}

/** Undefined unless the bytes are a re-coding that its author has signed. */
export async function verifyRecoding(
  { signer, digest }: Platform,
  { bytes, signature }: SignedRecoding,
): Promise<Recoding | undefined> {
  const recoding = parseRecoding(bytes);
  return recoding &&
    (await signer.verify(recoding.by, await recodingMessage(digest, bytes), signature))
    ? recoding
    : undefined;
}
