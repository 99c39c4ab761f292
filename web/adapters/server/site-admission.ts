// A private site serves only the network of its invite link.
import { keyFingerprintOf } from '../../lib/identity/rotatable-key.ts';
import { privateSiteMessage, replacedLinkMessage } from '../../lib/identity/invite-link.ts';
import { networkHeader } from '../../protocol/signaling/directory.ts';
import { webDigest } from '../profile/web-crypto.ts';
import { isLinkReplaced } from './replaced-link.ts';
import type { SiteAccess } from './site-access.ts';
import type { Site } from './site-config.ts';

/** Returns why the site would refuse a peer with this key, or undefined if it would not. */
export async function refusalBy(
  site: Site,
  networkKey: Uint8Array | undefined,
): Promise<string | undefined> {
  if (!site.isPrivate) return undefined;
  const own = networkKey && (await keyFingerprintOf(webDigest.sha256, networkKey));
  if (own !== undefined && own.key === site.invite?.key) return undefined;
  return (await isLinkReplaced(site, networkKey)) ? replacedLinkMessage : privateSiteMessage;
}

/** Makes requests that a private site accepts as those of a member of `network`. */
export const asMemberOf =
  (network: string, request: SiteAccess['fetch']): SiteAccess['fetch'] =>
  (path, init) => {
    const headers = new Headers(init?.headers);
    headers.set(networkHeader, network);
    return request(path, { ...init, headers });
  };
