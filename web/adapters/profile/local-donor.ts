// The identity of the donor that a program starts on its own machine. It is derived, so that a job
// can name it before it has started, and so that the site's page never gets the user's own secret.
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { IdentityId } from '../../lib/ids.ts';
import type { Signer } from '../../platform/ports.ts';
import { signerOfSeed } from './web-crypto.ts';

/** A site's page sees this secret, so each site gets another. */
export const localDonorSeed = (user: Signer, origin: string): Promise<Uint8Array<ArrayBuffer>> =>
  user.keyedHash(encodeWire(['lull local donor v1', origin]));

export const localDonorOf = async (user: Signer, origin: string): Promise<IdentityId> =>
  (await signerOfSeed(await localDonorSeed(user, origin))).identity;
