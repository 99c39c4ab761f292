// Parses site addresses and invite links, and makes requests that can trust a self-signed
// certificate.
import { sendThrough, toResponse } from '../../../signaling/http/outbound-proxy.ts';
import { webDigest } from '../../adapters/profile/web-crypto.ts';
import { bytesOfHex } from '../../lib/bytes/bytes.ts';
import { damagedLinkMessage, inviteLink, parseLink } from '../../lib/identity/private-link.ts';
import { networkIdOf, publicNetwork } from '../../lib/identity/network-key-derivation.ts';
import { networkHeader } from '../../protocol/signaling/directory.ts';
import { badInput } from '../sdk/errors.ts';

export const defaultSiteUrl = 'http://localhost:8787';

const requestMsMax = 60_000;

export interface SiteAddress {
  readonly origin: string;
  /** The key of a private network, 64 hex digits. */
  readonly networkKey: string | null;
  /** The site's certificate in PEM, if the user trusts it although no authority has signed it. */
  readonly certificate?: string | undefined;
  /** The proxy through which this machine reaches the site. */
  readonly proxy?: URL | undefined;
}

/** @throws LullError 'bad-input' */
export function parseSiteUrl(url: string | URL): SiteAddress {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  if (parsed?.protocol !== 'http:' && parsed?.protocol !== 'https:')
    throw badInput(
      `"${String(url).slice(0, 200)}" is not a valid site URL. It must start with http:// or https://.`,
    );
  const invite = parseLink(parsed.href);
  if (invite === 'damaged') throw badInput(damagedLinkMessage);
  return { origin: parsed.origin, networkKey: invite?.key ?? null };
}

/** The link by which a browser joins the same network. */
export const siteLinkOf = ({ origin, networkKey }: SiteAddress): string =>
  networkKey === null ? origin : inviteLink(`${origin}/`, { key: networkKey, name: '' });

/** The id by which the server knows the address's network. */
export const networkOf = async ({ networkKey }: Pick<SiteAddress, 'networkKey'>): Promise<string> =>
  networkKey === null ? publicNetwork : networkIdOf(webDigest.sha256, bytesOfHex(networkKey));

/** What shows a private site that a request is a member's. */
export const memberHeaders = async (address: SiteAddress): Promise<Record<string, string>> =>
  address.networkKey === null ? {} : { [networkHeader]: await networkOf(address) };

/** TLS options that trust the site's own certificate, whoever has issued it. */
export const trustOptions = ({ certificate }: SiteAddress) =>
  certificate === undefined ? {} : { ca: certificate, allowPartialTrustChain: true };

/** GET requests for paths of the site. Node's own `fetch` cannot be given a certificate. */
export function siteFetch(address: SiteAddress) {
  return async (path: string, { signal, headers }: RequestInit = {}): Promise<Response> =>
    toResponse(
      await sendThrough(address.proxy, new URL(path, address.origin), {
        ...trustOptions(address),
        headers: { ...(await memberHeaders(address)), ...Object.fromEntries(new Headers(headers)) },
        signal: signal ?? AbortSignal.timeout(requestMsMax),
      }),
    );
}
