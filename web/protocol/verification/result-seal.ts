// A seal is a commitment: the hash by which a donor proves to have computed a part before any
// result is revealed. It is salted and bound to the donor, so that it cannot be copied or guessed.
import { sha256 } from '@noble/hashes/sha2.js';
import { hexOf } from '../../lib/bytes/bytes.ts';
import type { IdentityId, JobId } from '../../lib/ids.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';

export interface Sealable {
  readonly range: readonly [first: number, end: number];
  readonly round: number;
  readonly resultHash: string;
}

/**
 * A part's salt is the donor's keyed hash of this. A tab that closed before revealing its result
 * therefore produces the same seal again, while two different seals from one donor show an attempt
 * to choose later.
 */
export const saltStatement = (
  job: JobId,
  { range, round }: Pick<Sealable, 'range' | 'round'>,
): Uint8Array => encodeWire(['lull salt v1', job, [...range], round]);

export const sealOf = (
  job: JobId,
  identity: IdentityId,
  salt: Uint8Array,
  { range, round, resultHash }: Sealable,
): string =>
  hexOf(sha256(encodeWire(['lull seal v1', job, identity, salt, [...range], round, resultHash])));
