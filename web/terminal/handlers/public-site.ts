// What `lull start --public` implies for the server and its store. Explicit settings take precedence.
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { publicKeyFile } from '../../../signaling/operator/operator-files.ts';
import { networkFolder, type Environment } from '../../client/node/folders.ts';
import { defaultSiteUrl, parseSiteUrl } from '../../client/node/site.ts';

export interface PublicSite {
  readonly environment: Environment;
  /** Holds the store, the download cache and the operator's files. */
  readonly directory: string;
  /** Otherwise the server has the certificate itself. */
  readonly isBehindProxy: boolean;
}

export function publicSite(url: string, given: string | undefined, env: Environment): PublicSite {
  const isBehindProxy = !env['TLS_CERT'];
  // The folder of --store. It does not depend on `url`, which a tunnel may change on every start.
  const local = new URL(defaultSiteUrl);
  if (env['PORT']) local.port = env['PORT'];
  const directory = resolve(given ?? networkFolder('stores', parseSiteUrl(local), env));
  const defaults = {
    ...(isBehindProxy ? { TRUST_PROXY: '1' } : { HOST: '::', PORT: new URL(url).port || '443' }),
    CACHE_DIRECTORY: directory,
    ...(existsSync(join(directory, publicKeyFile)) && { OPERATOR_DIRECTORY: directory }),
  };
  const environment = {
    ...env,
    ...Object.fromEntries(Object.entries(defaults).filter(([name]) => !env[name])),
    // Some tunnels replace the Host header, against which a page's origin is checked.
    ORIGINS: `${url},${env['ORIGINS'] ?? ''}`,
  };
  return { environment, directory, isBehindProxy };
}
