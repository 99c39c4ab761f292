// Contacts a site and loads its configuration.
import { loadSite, type Site } from '../adapters/server/site-config.ts';
import { LullError } from '../sdk/errors.ts';
import type { Environment } from './folders.ts';
import { siteFetch, type SiteAddress } from './site.ts';

export interface OpenedSite {
  readonly address: SiteAddress;
  readonly site: Site;
}

const responseMsMax = 20_000;
const selfSigned = 'DEPTH_ZERO_SELF_SIGNED_CERT';

/** Nothing listens at the address. */
export class NoSiteError extends LullError {}

/** @throws LullError 'unreachable' */
export async function openSite(
  address: SiteAddress,
  env: Environment,
  signal?: AbortSignal,
): Promise<OpenedSite> {
  const { origin } = address;
  const request = siteFetch(address);
  const deadline = AbortSignal.any([
    AbortSignal.timeout(responseMsMax),
    ...(signal ? [signal] : []),
  ]);
  let failure: NodeJS.ErrnoException | undefined;
  const fetch = (path: string) =>
    request(path, { signal: deadline }).catch((error: Error) => Promise.reject((failure = error)));
  const site = await loadSite({ url: new URL(origin), fetch });
  if (site.ok) return { address, site: site.value };
  if (failure?.code === selfSigned && address.certificate === undefined) {
    const { trustedCertificate } = await import('./certificate.ts');
    return openSite(
      {
        ...address,
        certificate: await trustedCertificate(origin, env['LULL_CERTIFICATE'] || undefined, env),
      },
      env,
      signal,
    );
  }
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
