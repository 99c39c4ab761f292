/// <reference types="node" />
// Vite plugin that builds /engines/: a script and assets for each runtime except JavaScript. File
// names carry a content hash, so browsers can cache them indefinitely. The page finds them in
// 'virtual:engines'.
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build, type Plugin } from 'vite';
import { recordPackages } from './bundled-packages.ts';
import { describeEngineFile } from './describe-engine-file.ts';
import type { EngineFile, EngineIndex } from '../../data/http/engine-index.ts';
import type { Runtime } from '../../protocol/jobs/runtimes.ts';
import { pythonAssets, pythonLockFile } from './python-assets.ts';

const workerFolder = fileURLToPath(new URL('../../../worker/', import.meta.url));

export interface EngineSource {
  /** The module whose default export is the Engine, relative to the `worker` folder. */
  readonly entry: string;
  /** The files that the engine loads with `asset(name)`. */
  assets(): Promise<Readonly<Record<string, Uint8Array>>>;
  /** Files under /engines/ whose names get no hash. */
  named?(): Promise<Readonly<Record<string, Uint8Array>>>;
}

/** 'built-in': the engine is part of the sandbox page. */
const runtimes: Readonly<Record<Runtime, EngineSource | 'built-in'>> = {
  js: 'built-in',
  python: { entry: 'engines/python.ts', assets: pythonAssets, named: pythonLockFile },
  wasi: { entry: 'engines/wasi.ts', assets: async () => ({}) },
};

const enginesId = 'virtual:engines';

interface Engines {
  readonly index: EngineIndex;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

/**
 * Serves the engines during development and writes them in a build. `more`: extra engines for a
 * test site.
 */
export function engineFilesOfSite(more: Readonly<Record<string, EngineSource>> = {}): Plugin {
  let made: Promise<Engines> | undefined;
  const make = () => (made ??= makeAll({ ...runtimes, ...more }));
  return {
    name: 'lull:engines',
    resolveId: (id) => (id === enginesId ? `\0${enginesId}` : undefined),
    load: async (id) =>
      id === `\0${enginesId}`
        ? `export const engines = ${JSON.stringify((await make()).index)};`
        : undefined,
    configureServer(server) {
      server.middlewares.use('/engines', (request, response, next) => {
        const send = ({ files }: Engines) => {
          const path = `engines${request.url}`;
          response.statusCode = files.has(path) ? 200 : 404;
          response.setHeader('Content-Type', 'application/octet-stream');
          response.end(files.get(path));
        };
        make().then(send, next);
      });
    },
    async generateBundle() {
      const { files } = await make();
      for (const [fileName, source] of files) this.emitFile({ type: 'asset', fileName, source });
    },
  };
}

async function makeAll(
  sources: Readonly<Record<string, EngineSource | 'built-in'>>,
): Promise<Engines> {
  const index: Record<string, EngineIndex[string]> = {};
  const files = new Map<string, Uint8Array>();
  const add = (name: string, bytes: Uint8Array): EngineFile => {
    const file = describeEngineFile(name, bytes);
    files.set(file.path.slice(1), bytes);
    return file;
  };
  for (const [runtime, source] of Object.entries(sources)) {
    if (source === 'built-in') {
      index[runtime] = source;
      continue;
    }
    const [script, assets] = await Promise.all([bundleEngineScript(source.entry), source.assets()]);
    index[runtime] = {
      script: add(`${runtime}.js.gz`, gzipSync(script)),
      assets: Object.fromEntries(
        Object.entries(assets).map(([name, bytes]) => [name, add(name, bytes)]),
      ),
    };
    for (const [name, bytes] of Object.entries((await source.named?.()) ?? {}))
      files.set(`engines/${name}`, bytes);
  }
  return { index, files };
}

/**
 * An engine gets its .wasm from `asset(name)`. Vite would also inline it wherever a library refers
 * to it by a relative URL.
 */
const withoutInlinedWasm: Plugin = {
  name: 'lull:without-wasm-inside',
  enforce: 'pre',
  transform: (code) =>
    code.replaceAll(/new URL\("[^"]+\.wasm", ?import\.meta\.url\)/g, 'new URL("files:none")'),
};

/**
 * Bundles `entry`, relative to the `worker` folder, into one module without imports: the sandbox
 * cannot fetch anything.
 */
export async function bundleEngineScript(entry: string): Promise<Uint8Array> {
  const output = await build({
    configFile: false,
    root: workerFolder,
    publicDir: false,
    logLevel: 'error',
    plugins: [withoutInlinedWasm, recordPackages()],
    build: {
      write: false,
      target: 'es2022',
      minify: true,
      modulePreload: false,
      lib: { entry: resolve(workerFolder, entry), formats: ['es'] },
      rollupOptions: { output: { codeSplitting: false } },
    },
  });
  const bundle = (Array.isArray(output) ? output : [output])[0];
  const chunk =
    bundle !== undefined && 'output' in bundle
      ? bundle.output.find((part) => part.type === 'chunk')
      : undefined;
  if (chunk?.type !== 'chunk') throw new Error(`Bundling ${entry} produced no script.`);
  return new TextEncoder().encode(chunk.code);
}
