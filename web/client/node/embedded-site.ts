// Starts a site inside this process, for a user who has none. It listens on loopback, and its
// network key keeps other local users out.
import { randomBytes } from 'node:crypto';
import { optionsFromEnvironment } from '../../../signaling/options-from-environment.ts';
import { startServer } from '../../../signaling/server.ts';
import { networkKeyBytes } from '../../lib/identity/invite-link.ts';
import { builtFile } from './built-files.ts';
import { cacheFolder, type Environment } from './folders.ts';
import { isOffline } from './offline.ts';
import type { SiteAddress } from './site.ts';

export interface EmbeddedSite {
  readonly address: SiteAddress;
  close(): Promise<void>;
}

export async function startEmbeddedSite(
  env: Environment,
  networkKey = randomBytes(networkKeyBytes).toString('hex'),
): Promise<EmbeddedSite> {
  const { PYTHON_PACKAGES, PYTHON_MIRROR, REGISTRY_NPM, REGISTRY_PYPI, CACHE_DIRECTORY } = env;
  const options = optionsFromEnvironment({
    ...Object.fromEntries(
      Object.entries(env).filter(([name]) => /^(?:https?|no)_proxy$/i.test(name)),
    ),
    PORT: '0',
    PYTHON_PACKAGES,
    PYTHON_MIRROR,
    REGISTRY_NPM,
    REGISTRY_PYPI,
    CACHE_DIRECTORY: CACHE_DIRECTORY || cacheFolder(env),
  });
  // For the loopback address: see chromium/site-args.ts.
  const allowedFeatures = isOffline() ? ['microphone'] : [];
  const server = await startServer({
    ...options,
    allowedFeatures,
    siteDirectory: builtFile('site'),
    report: () => undefined,
  });
  return {
    address: {
      origin: `http://127.0.0.1:${server.port}`,
      networkKey,
    },
    close: () => server.close(),
  };
}
