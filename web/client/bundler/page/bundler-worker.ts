// The bundler's Worker. It reads the code of packages as text, and never runs any of it.
// Only data may be imported lazily: Safari runs this file again if a chunk imports from it.
import { expose, type Remote } from 'comlink';
import { build, initialize } from 'esbuild-wasm/esm/browser.js';
// oxlint-disable-next-line import/default -- Vite gives it one
import wasmURL from 'esbuild-wasm/esbuild.wasm?url';
import { PackageError } from '../../../data/packages/package-error.ts';
import type { BundleControls, NpmRegistry, Script, ScriptBundle } from './script-bundle.ts';
import { ScriptBundler } from './script-bundler.ts';

/** The page does these for the Worker, because it has the network's key and the sandbox. */
export interface PageServices extends NpmRegistry, Pick<BundleControls, 'trialLoad'> {}

// esbuild sends each of its messages after a timeout without a delay, which browsers stretch to 4 ms.
// A bundle takes thousands of them.
const delay = setTimeout;
Reflect.set(globalThis, 'setTimeout', (run: () => void, ms?: number) =>
  ms === undefined ? queueMicrotask(run) : delay(run, ms),
);

const bundler = new ScriptBundler(build);

/** An error loses its class on the way from the page. */
function rethrow({ message }: Error): never {
  throw new PackageError('unreachable', message);
}

const methods = {
  start: (): Promise<void> => initialize({ wasmURL, worker: false }),
  bundle(script: Script, services: PageServices): Promise<ScriptBundle> {
    const page = services as unknown as Remote<PageServices>;
    const registry: NpmRegistry = {
      npmPackage: (name) => page.npmPackage(name).catch(rethrow),
      npmTarball: (name, version, hash) => page.npmTarball(name, version, hash).catch(rethrow),
    };
    return bundler.bundle(script, registry, (code, assets) => page.trialLoad(code, assets));
  },
};

export type BundlerMethods = typeof methods;
expose(methods);
