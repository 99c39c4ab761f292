// What `lull start --public` implies for the server and its store. Explicit settings take precedence.
import type { Environment } from '../../client/node/folders.ts';

export interface PublicSite {
  readonly environment: Environment;
  /** Holds the store, the download cache and the operator's files. */
  readonly directory: string;
  /** Otherwise the server has the certificate itself. */
  readonly isBehindProxy: boolean;
}

export function publicSite(url: string, directory: string, env: Environment): PublicSite {
  const isBehindProxy = !env['TLS_CERT'];
  const defaults = {
    ...(isBehindProxy ? { TRUST_PROXY: '1' } : { HOST: '::', PORT: new URL(url).port || '443' }),
    CACHE_DIRECTORY: directory,
  };
  const environment = {
    ...env,
    ...Object.fromEntries(Object.entries(defaults).filter(([name]) => !env[name])),
    // Some tunnels replace the Host header, against which a page's origin is checked.
    ORIGINS: `${url},${env['ORIGINS'] ?? ''}`,
  };
  return { environment, directory, isBehindProxy };
}
