/// <reference types="node" />
import { fileURLToPath } from 'node:url';
import { build } from 'vite';
import { recordPackages } from './bundled-packages.ts';

/**
 * Bundles a module and its dependencies into one ES module without imports. Without
 * `moduleSideEffects`, a module whose exports are unused is left out entirely.
 */
export async function bundledModule(
  entry: URL,
  mode = 'production',
  { moduleSideEffects = true } = {},
): Promise<string> {
  const output = await build({
    configFile: false,
    root: fileURLToPath(new URL('.', entry)),
    publicDir: false,
    logLevel: 'error',
    mode,
    plugins: [recordPackages()],
    build: {
      write: false,
      target: 'es2022',
      minify: true,
      // Vite leaves a library's whitespace, for bundlers. Browsers load this file as it is.
      rolldownOptions: {
        output: { minify: true },
        ...(!moduleSideEffects && { treeshake: { moduleSideEffects } }),
      },
      modulePreload: false,
      lib: { entry: fileURLToPath(entry), formats: ['es'] },
    },
  });
  const bundle = (Array.isArray(output) ? output : [output])[0];
  const chunks = bundle !== undefined && 'output' in bundle ? bundle.output : [];
  const [chunk] = chunks;
  if (chunks.length !== 1 || chunk?.type !== 'chunk' || chunk.imports.length > 0)
    throw new Error(`${entry.pathname} did not bundle into a single module without imports`);
  return chunk.code;
}
