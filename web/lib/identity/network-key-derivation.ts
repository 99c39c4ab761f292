// Derives the id and tracker salt of a private network from its key. The key grants membership; on
// the wire the network is identified by a hash of it, so that servers and outsiders cannot learn
// the key.
import { hexOf } from '../bytes/bytes.ts';
import { encodeWire } from '../encoding/wire-codec.ts';

export type Sha256 = (bytes: Uint8Array) => Promise<Uint8Array>;

export const publicNetwork = 'public';

export const trackerSaltOf = (sha256: Sha256, key: Uint8Array) =>
  sha256(encodeWire(['lull tracker v1', key]));

/** 64 hex digits, so it can never equal the name of the public network. */
export async function networkIdOf(sha256: Sha256, key: Uint8Array): Promise<string> {
  return hexOf(await sha256(encodeWire(['lull network v1', key])));
}
