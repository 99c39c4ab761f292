// A private network is defined by a key: whoever has the key belongs to the network. On the wire, the network is named by a hash of the
// key, so that servers and strangers who see the name cannot find the key.
import { hexOf } from './bytes.ts';
import type { Sha256 } from './hmac.ts';
import { encodeWire } from './wire-codec.ts';

export const publicNetwork = 'public';

export const trackerSaltOf = (sha256: Sha256, key: Uint8Array) => sha256(encodeWire(['lull tracker v1', key]));

/** 64 hex digits, so it can never equal the name of the public network. */
export async function networkIdOf(sha256: Sha256, key: Uint8Array): Promise<string> {
  return hexOf(await sha256(encodeWire(['lull network v1', key])));
}
