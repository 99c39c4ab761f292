// Tells whether `lull new-link` has replaced an invite link. Its holders would otherwise wait in a
// network that the others have left.
import { isReplaced, isRotatable } from '../../lib/identity/rotatable-key.ts';
import { webDigest } from '../profile/web-crypto.ts';
import type { SiteAccess } from './site-access.ts';
import { loadSite, type Site } from './site-config.ts';

export const isLinkReplaced = async (
  { invite }: Site,
  networkKey: Uint8Array | undefined,
): Promise<boolean> =>
  invite !== null && networkKey !== undefined && isReplaced(webDigest.sha256, networkKey, invite);

/**
 * Asks the site again whether the link has been replaced. Returns false if the site does not say.
 */
export async function isLinkReplacedNow(
  access: SiteAccess,
  networkKey: Uint8Array | undefined,
): Promise<boolean> {
  if (networkKey === undefined || !isRotatable(networkKey)) return false;
  const site = await loadSite(access);
  return site.ok && isLinkReplaced(site.value, networkKey);
}
