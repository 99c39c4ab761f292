// Contacts a site and loads its configuration.
import { once } from 'node:events';
import { connect, isIP } from 'node:net';
import { hostOf, proxyFor } from '../../../signaling/http/outbound-proxy.ts';
import { loadSite, type Site } from '../../adapters/server/site-config.ts';
import { LullError } from '../sdk/errors.ts';
import type { Environment } from './folders.ts';
import { siteFetch, type SiteAddress } from './site.ts';

export interface OpenedSite {
  readonly address: SiteAddress;
  readonly site: Site;
}

const directMsMax = 3_000;
const responseMsMax = 20_000;
const selfSigned = new Set(['DEPTH_ZERO_SELF_SIGNED_CERT', 'SELF_SIGNED_CERT_IN_CHAIN']);

/** A site without a domain name is on this machine or its network, beyond a proxy's reach. */
const isLocal = (url: URL): boolean =>
  isIP(hostOf(url)) !== 0 || /^[^.]+$|\.local(?:host)?$/.test(url.hostname);

/** A proxy for the Internet often refuses an intranet site's port, so the direct route goes first. */
async function necessaryProxy(url: URL, env: Environment): Promise<URL | undefined> {
  const proxy = isLocal(url) ? undefined : proxyFor(url, env);
  if (proxy === undefined) return undefined;
  const socket = connect(Number(url.port || (url.protocol === 'https:' ? 443 : 80)), url.hostname);
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(directMsMax) });
    return undefined;
  } catch {
    return proxy;
  } finally {
    socket.destroy();
  }
}

/** Nothing listens at the address. */
export class NoSiteError extends LullError {}

/** @throws LullError 'unreachable' */
export async function openSite(
  given: SiteAddress,
  env: Environment,
  signal?: AbortSignal,
): Promise<OpenedSite> {
  const { origin } = given;
  const url = new URL(origin);
  const proxy = await necessaryProxy(url, env);
  const address = { ...given, proxy };
  const request = siteFetch(address);
  const deadline = AbortSignal.any([
    AbortSignal.timeout(responseMsMax),
    ...(signal ? [signal] : []),
  ]);
  let failure: NodeJS.ErrnoException | undefined;
  const fetch = (path: string) =>
    request(path, { signal: deadline }).catch((error: Error) => Promise.reject((failure = error)));
  const site = await loadSite({ url, fetch });
  if (site.ok) return { address, site: site.value };
  if (selfSigned.has(failure?.code ?? '') && address.certificate === undefined) {
    const { trustedCertificate } = await import('./certificate.ts');
    return openSite(
      {
        ...address,
        certificate: await trustedCertificate(address, env['LULL_CERTIFICATE'] || undefined, env),
      },
      env,
      signal,
    );
  }
  if (proxy !== undefined)
    throw new LullError(
      'unreachable',
      `${origin} cannot be reached directly or through the proxy ${proxy.host}: ${failure?.message ?? 'the response is not from a Lull site'}.`,
    );
  if (failure?.code === 'ECONNREFUSED')
    throw new NoSiteError(
      'unreachable',
      `No site is running at ${origin}. Specify another URL, or start a site with "npx lull start".`,
    );
  if (failure === undefined)
    throw new LullError('unreachable', `${origin} responded, but is not a Lull site.`);
  throw new LullError(
    'unreachable',
    `${origin} cannot be reached: ${failure.name === 'AbortError' ? 'the request timed out' : failure.message}.`,
  );
}
