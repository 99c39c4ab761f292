// Lets stores and donors recognise a site at a new address. They then bring their data and
// identities there, so a mere id would not do: the site signs each of its host names.
import * as v from 'valibot';
import { isSignedBy } from '../../../signaling/verify-signature.ts';
import { signerOfSeed } from '../../adapters/profile/web-crypto.ts';
import { bytesOfHex, hexOf } from '../../lib/bytes/bytes.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import { identityIdSchema } from '../../protocol/schemas.ts';
import { siteFetch, type SiteAddress } from './site.ts';

const identitySchema = v.object({ id: identityIdSchema, signatures: v.array(v.string()) });
export type SiteIdentity = v.InferOutput<typeof identitySchema>;

const statementOf = (hostname: string) => encodeWire(['lull site host v1', hostname]);

export async function signHostnames(
  secret: string,
  hostnames: readonly string[],
): Promise<SiteIdentity> {
  const signer = await signerOfSeed(bytesOfHex(secret));
  const signatures = await Promise.all(hostnames.map((name) => signer.sign(statementOf(name))));
  return { id: signer.identity, signatures: signatures.map((signature) => hexOf(signature)) };
}

/** Undefined unless the site proves an identity for this address. Never rejects. */
export async function fetchSiteId(address: SiteAddress): Promise<string | undefined> {
  const config = await siteFetch(address)('/config.json')
    .then((response): Promise<unknown> => response.json())
    .catch(() => undefined);
  if (!v.is(v.object({ identity: identitySchema }), config)) return undefined;
  const { id, signatures } = v.parse(identitySchema, config.identity);
  const statement = statementOf(new URL(address.origin).hostname);
  return signatures.some((signature) => isSignedBy(id, statement, signature)) ? id : undefined;
}
