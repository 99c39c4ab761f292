import type { BundleScript } from '../client/bundler/page/script-bundle.ts';
import type { RegistryClient } from '../data/packages/registry-client.ts';

/** Returns the page's one bundler, of which nothing is downloaded until a script needs it. */
export function lazyBundler(
  request: ConstructorParameters<typeof RegistryClient>[0],
): BundleScript {
  let bundler: BundleScript | undefined;
  return async (script, controls) => {
    const [{ workerBundler }, registry] = await Promise.all([
      import('../client/bundler/page/worker-bundler.ts'),
      import('../data/packages/registry-client.ts'),
    ]);
    bundler ??= workerBundler(new registry.RegistryClient(request));
    return bundler(script, controls);
  };
}
