// The page's bundler without its Worker, on the native build of esbuild, which is the same program.
import { build } from 'esbuild';
import type { BundleScript, NpmRegistry } from '../page/script-bundle.ts';
import { ScriptBundler } from '../page/script-bundler.ts';

/** All bundlers of a thread share its host. */
let queue: Promise<unknown> = Promise.resolve();

export function bundlerInProcess(registry: NpmRegistry): BundleScript {
  const bundler = new ScriptBundler(build);
  return (script, { trialLoad, signal }) => {
    const result = queue.then(() => bundler.bundle(script, registry, trialLoad));
    queue = result.catch(() => undefined);
    return result.finally(() => signal?.throwIfAborted());
  };
}
