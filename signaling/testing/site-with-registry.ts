// Starts the real server in front of a mock registry, for one test.
import { onTestFinished } from 'vitest';
import { RegistryClient } from '../../web/data/packages/registry-client.ts';
import type { ServerLimits } from '../limits.ts';
import { optionsFromEnvironment } from '../options-from-environment.ts';
import type { ServerOptions } from '../server.ts';
import { startMockRegistry, type MockPackages, type MockRegistry } from './mock-registry.ts';
import { serverUnderTest, type ServerUnderTest } from './server-under-test.ts';

interface SiteOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly limits?: Partial<ServerLimits>;
  readonly server?: Partial<ServerOptions>;
}

export interface SiteWithRegistry {
  readonly mock: MockRegistry;
  readonly site: ServerUnderTest;
  readonly request: ServerUnderTest['get'];
  readonly client: RegistryClient;
}

/** By default the site asks for metadata every time, so that it sees what a test publishes. */
export async function siteBefore(
  mock: MockRegistry,
  { env, limits, server }: SiteOptions = {},
): Promise<SiteWithRegistry> {
  const { registries } = optionsFromEnvironment({ ...mock.env, ...env });
  const site = await serverUnderTest(
    { registryMetadataFreshMs: 0, ...limits },
    { registries, ...server },
  );
  onTestFinished(() => site.close());
  const request: ServerUnderTest['get'] = (path, init) => site.get(path, init);
  return { mock, site, request, client: new RegistryClient(request) };
}

export async function siteWithRegistry(
  packages: MockPackages,
  options?: SiteOptions,
): Promise<SiteWithRegistry> {
  const mock = await startMockRegistry(packages);
  onTestFinished(() => mock.close());
  return siteBefore(mock, options);
}
