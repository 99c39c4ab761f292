/// <reference types="node" />
// Vite plugin for the programs that samples run, under /samples: our own, compiled for WASI preview
// 1, and SQLite.
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'vite';
import { sqliteLibrary, sqliteWasm } from '../../dashboard/samples/apps/sqlite-files.ts';

const folder = fileURLToPath(new URL('../../dashboard/samples/programs/', import.meta.url));
const files = new Map<string, () => Promise<string | Uint8Array>>([
  ['nj.wasm', () => compiledProgram('nj')],
  ['sqlite3.wasm', sqliteWasm],
  ['sqlite3.js', sqliteLibrary],
]);

/** Serves them during development and writes them in a build. */
export const samplePrograms = (): Plugin => ({
  name: 'lull:sample-programs',
  configureServer(server) {
    server.middlewares.use('/samples', ({ url = '' }, response, next) => {
      const make = files.get(url.slice(1));
      if (make === undefined) return next();
      make().then(
        (file) =>
          response
            .setHeader('Content-Type', url.endsWith('.js') ? 'text/javascript' : 'application/wasm')
            .end(file),
        next,
      );
    });
  },
  async generateBundle() {
    for (const [name, make] of files)
      this.emitFile({ type: 'asset', fileName: `samples/${name}`, source: await make() });
  },
});

export async function compiledProgram(name: string): Promise<Uint8Array<ArrayBuffer>> {
  // It is slow to load, and every run of Vitest imports this plugin.
  const { default: asc } = await import('assemblyscript/asc');
  let wasm: Uint8Array<ArrayBuffer> | undefined;
  const { error, stderr } = await asc.main(
    [
      `${name}.ts`,
      '--baseDir',
      folder,
      '-O2',
      '--exportStart',
      '_start',
      '--use',
      'abort=command/abort',
      '--outFile',
      `${name}.wasm`,
    ],
    {
      writeFile: (_name, contents) => {
        wasm = new Uint8Array(contents as Uint8Array);
      },
    },
  );
  if (error !== null || wasm === undefined)
    throw new Error(`Could not compile ${name}.ts: ${stderr.toString()}`);
  return wasm;
}
