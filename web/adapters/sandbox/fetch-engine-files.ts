// Fetches the engine of a runtime other than JavaScript on first use, and caches it for the
// lifetime of the page.
import { engines } from 'virtual:engines';
import { failure, success, type Outcome } from '../../kernel/lib/outcome.ts';
import type { Runtime } from '../../kernel/lib/jobs/runtimes.ts';
import type { EngineFiles } from '../../kernel/protocol/sandbox/frame-messages.ts';

const cache = new Map<Runtime, Promise<Outcome<EngineFiles | undefined>>>();

/** Undefined for the engine that is built into the sandbox page. */
export function engineFiles(runtime: Runtime): Promise<Outcome<EngineFiles | undefined>> {
  const pending = cache.get(runtime) ?? fetchEngine(runtime);
  cache.set(runtime, pending);
  // Failures are not cached: the server may come back.
  void pending.then(({ ok }) => ok || cache.delete(runtime));
  return pending;
}

async function fetchEngine(runtime: Runtime): Promise<Outcome<EngineFiles | undefined>> {
  const engine = engines[runtime];
  if (engine === undefined)
    return failure('not-found', `This site was built without the "${runtime}" runtime.`);
  if (engine === 'built-in') return success(undefined);
  try {
    const names = Object.keys(engine.assets);
    const [script, ...assets] = await Promise.all(
      [engine.script, ...Object.values(engine.assets)].map(fetchFile),
    );
    return success({
      script: script!,
      assets: Object.fromEntries(names.map((name, i) => [name.replace(/\.gz$/, ''), assets[i]!])),
    });
  } catch (error) {
    if (error instanceof FileGoneError)
      return failure(
        'not-found',
        'This page is outdated: the site no longer serves its version of the runtime. Reload the page.',
      );
    const reason = error instanceof Error ? error.message : String(error);
    return failure('unreachable', `The runtime could not be downloaded from the site: ${reason}`);
  }
}

/** File names change with each build of the site, so a 404 means that this page is outdated. */
class FileGoneError extends Error {}

async function fetchFile(path: string): Promise<Blob> {
  const response = await fetch(path);
  if (response.status === 404) throw new FileGoneError();
  if (!response.ok) throw new Error(`${path}: ${response.status}`);
  // Compressed at build time, so that no server has to do it.
  return path.endsWith('.gz') && response.body !== null
    ? new Response(response.body.pipeThrough(new DecompressionStream('gzip'))).blob()
    : response.blob();
}
