/// <reference types="node" />
// Vite plugin that builds /sw.js, which lists the assets of the same build.
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'vite';
import { recordPackages } from './bundled-packages.ts';

const filesId = 'virtual:site-files';

/** Only in a build, because files change all the time during development. */
export function serviceWorker(): Plugin {
  return {
    name: 'lull:service-worker',
    apply: 'build',
    enforce: 'post',
    async generateBundle(_options, bundle) {
      // Source maps and the files that other sites import are not part of the page. Few users need
      // the rewriter's 14 MB, or the bundler's 16 MB.
      const names = Object.keys(bundle).filter(
        (name) =>
          /^assets\/(?!rewrite|bundler-worker|esbuild-)/.test(name) && !name.endsWith('.map'),
      );
      const sandbox = bundle['sandbox.html'];
      if (sandbox?.type !== 'asset')
        throw new Error('The sandbox page must be built before the service worker.');
      this.emitFile({
        type: 'asset',
        fileName: 'sw.js',
        source: await serviceWorkerScript(names.toSorted(), String(sandbox.source)),
      });
    },
  };
}

/**
 * `names` contain a hash of each file's content, so together with the sandbox page they identify
 * this version.
 */
export async function serviceWorkerScript(
  names: readonly string[],
  sandbox: string,
): Promise<string> {
  const version = createHash('sha256')
    .update(names.join('\n'))
    .update('\0')
    .update(sandbox)
    .digest('hex')
    .slice(0, 16);
  const module = `export const files = ${JSON.stringify(names.map((name) => `/${name}`))}; export const version = ${JSON.stringify(version)};`;
  const entry = fileURLToPath(
    new URL('../../../worker/service-worker/service-worker.ts', import.meta.url),
  );
  const output = await build({
    configFile: false,
    root: fileURLToPath(new URL('../../../worker/', import.meta.url)),
    publicDir: false,
    logLevel: 'error',
    plugins: [
      recordPackages(),
      {
        name: 'lull:site-files',
        resolveId: (id) => (id === filesId ? `\0${filesId}` : undefined),
        load: (id) => (id === `\0${filesId}` ? module : undefined),
      },
    ],
    build: {
      write: false,
      target: 'es2022',
      minify: true,
      modulePreload: false,
      lib: { entry, formats: ['iife'], name: 'site' },
    },
  });
  const bundle = (Array.isArray(output) ? output : [output])[0];
  const [chunk] = bundle !== undefined && 'output' in bundle ? bundle.output : [];
  if (chunk?.type !== 'chunk') throw new Error('The service worker could not be built.');
  return chunk.code;
}
