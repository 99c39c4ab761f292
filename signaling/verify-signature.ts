// Checks Ed25519 signatures with node:crypto, using the raw 32-byte keys that ids contain.
import { createPublicKey, verify } from 'node:crypto';
import { bytesOfHex } from '../web/lib/bytes/bytes.ts';
import type { IdentityId } from '../web/lib/ids.ts';

/**
 * Whether `identity` signed `bytes`. Never throws: a key that is not a point on the curve gives
 * false.
 */
export function isSignedBy(identity: IdentityId, bytes: Uint8Array, signatureHex: string): boolean {
  try {
    const x = Buffer.from(identity, 'hex').toString('base64url');
    const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });
    return verify(null, bytes, key, bytesOfHex(signatureHex));
  } catch {
    return false;
  }
}
