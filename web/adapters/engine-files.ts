// What runs code that is not JavaScript: fetched from the site when the first such job comes, then kept for the page's life.
import { engines } from 'virtual:engines';
import { failure, success, type Outcome } from '../kernel/lib/outcome.ts';
import type { Runtime } from '../kernel/lib/runtimes.ts';
import type { EngineFiles } from '../kernel/protocol/sandbox-frame.ts';

const known = new Map<Runtime, Promise<Outcome<EngineFiles | undefined>>>();

/** Undefined for the engine that is built into the page of the sandbox. */
export function engineFiles(runtime: Runtime): Promise<Outcome<EngineFiles | undefined>> {
  const coming = known.get(runtime) ?? fetched(runtime);
  known.set(runtime, coming);
  // The server may be back later.
  void coming.then(({ ok }) => ok || known.delete(runtime));
  return coming;
}

async function fetched(runtime: Runtime): Promise<Outcome<EngineFiles | undefined>> {
  const engine = engines[runtime];
  if (engine === undefined) return failure('not-found', `This site runs no code for "${runtime}": it was built without it.`);
  if (engine === 'built-in') return success(undefined);
  try {
    const names = Object.keys(engine.assets);
    const [script, ...assets] = await Promise.all([engine.script, ...Object.values(engine.assets)].map(file));
    return success({ script: script!, assets: Object.fromEntries(names.map((name, i) => [name.replace(/\.gz$/, ''), assets[i]!])) });
  } catch (error) {
    if (error instanceof Gone)
      return failure('not-found', 'This page is older than its site, which no longer has what runs such code here. Reload the page.');
    const why = error instanceof Error ? error.message : String(error);
    return failure('unreachable', `The site did not send what runs such code: ${why}`);
  }
}

/** Each build of the site has names of its own for these files. */
class Gone extends Error {}

async function file(path: string): Promise<Blob> {
  const answer = await fetch(path);
  if (answer.status === 404) throw new Gone();
  if (!answer.ok) throw new Error(`${path}: ${answer.status}`);
  // Compressed when the site was built, so that no server has to do it.
  return path.endsWith('.gz') && answer.body !== null
    ? new Response(answer.body.pipeThrough(new DecompressionStream('gzip'))).blob()
    : answer.blob();
}
