// A network key that can be replaced without invalidating what the network's members have signed:
//
//     secret (16 bytes) | lineage (8 bytes) | tag (8 bytes)
//
// Signatures name the network by its lineage, which rotation preserves. All that grants access (the
// directory, the handshake, the tracker, a browser's store) depends on the whole key. It has the
// length of any other key, so clients of every release pass it on.
import { bytesOfHex, equalBytes, hexOf } from '../bytes/bytes.ts';
import { encodeWire } from '../encoding/wire-codec.ts';
import { networkIdOf, type Sha256 } from './network-key-derivation.ts';

type RandomBytes = (count: number) => Uint8Array;

const secretBytes = 16;
const lineageBytes = 8;
/** "lullkey2". A plain, random key ends with it once in 2^64 times. */
const tag = bytesOfHex('6c756c6c6b657932');

export const isRotatable = (key: Uint8Array): boolean =>
  equalBytes(key.subarray(secretBytes + lineageBytes), tag);

export const createRotatableKey = (random: RandomBytes): Uint8Array =>
  Uint8Array.of(...random(secretBytes + lineageBytes), ...tag);

/** `key` must be rotatable. */
export const rotateKey = (key: Uint8Array, random: RandomBytes): Uint8Array =>
  Uint8Array.of(...random(secretBytes), ...key.subarray(secretBytes));

/** The network's name in signed data, such as manifests. For a plain key it is the network's id. */
export async function networkNameOf(sha256: Sha256, key: Uint8Array): Promise<string> {
  if (!isRotatable(key)) return networkIdOf(sha256, key);
  return hexOf(await sha256(encodeWire(['lull lineage v1', key.subarray(secretBytes)])));
}

/**
 * What a site publishes about its current key. Holders of another key of that lineage can tell that
 * theirs was replaced. Nobody learns a key, or the network's id or name, which are other hashes.
 */
export interface KeyFingerprint {
  readonly lineage: string;
  readonly key: string;
}

export async function keyFingerprintOf(sha256: Sha256, key: Uint8Array): Promise<KeyFingerprint> {
  const hashOf = async (bytes: Uint8Array) =>
    hexOf(await sha256(encodeWire(['lull key fingerprint v1', bytes])));
  return { lineage: await hashOf(key.subarray(secretBytes)), key: await hashOf(key) };
}

export async function isReplaced(
  sha256: Sha256,
  key: Uint8Array,
  current: KeyFingerprint,
): Promise<boolean> {
  const own = await keyFingerprintOf(sha256, key);
  return own.lineage === current.lineage && own.key !== current.key;
}
