// Reads from the environment which registries the site passes packages on from.
import type { RegistryName } from '../../web/data/packages/registry-protocol.ts';
import { proxyFor } from '../http/outbound-proxy.ts';
import type { ProxyFor } from '../http/upstream.ts';

type Environment = Readonly<Record<string, string | undefined>>;

export interface RegistryAddress {
  /** Ends with a slash. */
  readonly url: string;
  /** The registry's own origin, and those that hold its files. */
  readonly origins: readonly string[];
}

/** A registry is null if it is off. */
export interface RegistrySettings extends Readonly<Record<RegistryName, RegistryAddress | null>> {
  /** Whether even a public site passes packages on. */
  readonly servesPublic: boolean;
  readonly cacheDirectory: string;
  readonly proxyFor: ProxyFor;
}

const defaults = {
  REGISTRY_NPM: 'https://registry.npmjs.org',
  REGISTRY_PYPI: 'https://pypi.org/simple',
};

/** @throws Error with a one-line message for the user */
export const registrySettingsOf = (
  environment: Environment,
  cacheDirectory: string,
): RegistrySettings => ({
  npm: registryAddressOf(environment, 'REGISTRY_NPM'),
  pypi: registryAddressOf(environment, 'REGISTRY_PYPI'),
  servesPublic: environment.REGISTRY_PUBLIC === '1',
  cacheDirectory,
  proxyFor: (url) => proxyFor(url, environment),
});

/** The setting is the registry's address, and then any other hosts of its files. */
export function registryAddressOf(
  environment: Environment,
  name: keyof typeof defaults,
): RegistryAddress | null {
  const value = environment[name] || defaults[name];
  if (value === 'off') return null;
  const addresses = value.split(',').map((address) => address.trim());
  if (!addresses.every((address) => /^https?:\/\/[^@?#]+$/.test(address) && URL.canParse(address)))
    throw new Error(
      `${name} must be "off", or an http(s) address such as ${defaults[name]}, without a password or a query.`,
    );
  // PyPI keeps its files on another host.
  if (name === 'REGISTRY_PYPI' && new URL(addresses[0]!).hostname === 'pypi.org')
    addresses.push('https://files.pythonhosted.org');
  return {
    url: addresses[0]!.replace(/\/?$/, '/'),
    origins: addresses.map((address) => new URL(address).origin),
  };
}
