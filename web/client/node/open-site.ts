// Contacts a site and loads its configuration.
import { once } from 'node:events';
import { connect, isIP } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import * as v from 'valibot';
import { hostOf, proxyFor } from '../../../signaling/http/outbound-proxy.ts';
import { isLinkReplaced } from '../../adapters/server/replaced-link.ts';
import { refusalBy } from '../../adapters/server/site-admission.ts';
import { loadSite, type Site } from '../../adapters/server/site-config.ts';
import { bytesOfHex } from '../../lib/bytes/bytes.ts';
import { replacedLinkMessage } from '../../lib/identity/invite-link.ts';
import { LullError } from '../sdk/errors.ts';
import type { Environment } from './folders.ts';
import { siteFetch, type SiteAddress } from './site.ts';

export interface OpenedSite {
  readonly address: SiteAddress;
  readonly site: Site;
}

const directMsMax = 3_000;
const responseMsMax = 20_000;
const turnMsMax = 10_000;
/** A proxy responds with a 5xx status while the site behind it restarts. */
const retryPausesMs = [100, 500, 1_000, 2_000, 4_000];
const selfSigned = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  // Deno's code for the authority of `lull start --lan`.
  'UNHANDLED_CRITICAL_EXTENSION',
]);

/** A site without a domain name is on this machine or its network, beyond a proxy's reach. */
export const isLocal = (url: URL): boolean =>
  isIP(hostOf(url)) !== 0 || /^[^.]+$|\.local(?:host)?$/.test(url.hostname);

/** A proxy for the Internet often refuses an intranet site's port, so the direct route goes first. */
export async function necessaryProxy(url: URL, env: Environment): Promise<URL | undefined> {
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

async function retryingServerErrors(
  request: () => Promise<Response>,
  signal: AbortSignal,
): Promise<Response> {
  for (const ms of retryPausesMs) {
    const response = await request();
    if (response.status < 500) return response;
    await pause(ms, undefined, { signal });
  }
  return request();
}

/** Redirects are not followed, because an invite's key is meant for the address in its link. */
function explain({ status, headers }: Response, origin: string): string {
  const location = headers.get('location');
  if (status < 400 && location !== null && URL.canParse(location, origin)) {
    const target = new URL(location, origin).origin;
    if (target !== origin) return `redirects to ${target}. If that is the site, use its address`;
  }
  return status >= 500
    ? `responded with status ${status}. The site may be down`
    : `responded with status ${status}, so it is not a Lull site or does not admit this machine`;
}

/** Nothing listens at the address. */
export class NoSiteError extends LullError {}

/**
 * @throws LullError 'unreachable', whose cause is the request's error or the refusing response;
 * 'refused' if the invite link has been replaced, or the site is private and needs one
 */
export async function openSite(
  requested: SiteAddress,
  env: Environment,
  signal?: AbortSignal,
): Promise<OpenedSite> {
  const { origin, networkKey } = requested;
  const url = new URL(origin);
  const proxy = await necessaryProxy(url, env);
  const address = { ...requested, proxy };
  const request = siteFetch(address);
  const deadline = AbortSignal.any([
    AbortSignal.timeout(responseMsMax),
    ...(signal ? [signal] : []),
  ]);
  let failure: NodeJS.ErrnoException | undefined;
  let refusal: Response | undefined;
  const fetch = async (path: string) => {
    const whole = async () => {
      const response = await request(path, { signal: deadline });
      // A body that breaks off is a failed request too.
      await response.clone().arrayBuffer();
      return response;
    };
    const response = await retryingServerErrors(whole, deadline).catch((error: Error) =>
      Promise.reject((failure = error)),
    );
    if (!response.ok) refusal = response;
    return response;
  };
  const site = await loadSite({ url, fetch });
  if (site.ok) {
    const key = networkKey === null ? undefined : bytesOfHex(networkKey);
    if (await isLinkReplaced(site.value, key)) throw new LullError('refused', replacedLinkMessage);
    const reason = await refusalBy(site.value, key);
    if (reason !== undefined) throw new LullError('refused', `${origin}: ${reason}`);
    return { address, site: site.value };
  }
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
  const options = { cause: failure ?? refusal };
  if (proxy !== undefined)
    throw new LullError(
      'unreachable',
      `${origin} cannot be reached directly or through the proxy ${proxy.host}: ${failure?.message ?? (refusal ? `it ${explain(refusal, origin)}` : 'the response is not from a Lull site')}.`,
      options,
    );
  if (failure?.code === 'ECONNREFUSED')
    throw new NoSiteError(
      'unreachable',
      `No site is running at ${origin}. Specify another URL, or run "lull share" or "lull start".`,
      options,
    );
  if (failure === undefined)
    throw new LullError(
      'unreachable',
      `${origin} ${refusal ? explain(refusal, origin) : 'responded, but is not a Lull site'}.`,
      options,
    );
  throw new LullError(
    'unreachable',
    `${origin} cannot be reached: ${failure.name === 'AbortError' ? 'the request timed out' : failure.message}.${adviceOn(failure)}`,
    options,
  );
}

const adviceOn = ({ code }: NodeJS.ErrnoException): string =>
  code === 'EHOSTUNREACH' && process.platform === 'darwin'
    ? ' If it is on your own network, allow your terminal or editor under System Settings, Privacy & Security, Local Network.'
    : '';

/** The site's STUN and TURN servers. Never rejects. */
export async function iceUrlsOf({ address, site }: OpenedSite): Promise<string[]> {
  const fetchTurnUrls = async () => {
    const signal = AbortSignal.timeout(turnMsMax);
    const response = await siteFetch(address)('/turn.json', { signal });
    return v.parse(v.object({ urls: v.array(v.string()) }), await response.json()).urls;
  };
  const turnUrls = site.turn ? await fetchTurnUrls().catch(() => []) : [];
  return [...site.iceServers.flatMap(({ urls }) => urls), ...turnUrls];
}
