// Bundles the simulator into one file, which runs a quarter faster than through the development
// loader. The bundle is as deep below the repository root as this file, so relative paths resolve
// from both.
import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

const folder = fileURLToPath(new URL('../../node_modules/.sim', import.meta.url));
let bundleCount = 0;

export interface SimulatorBundle {
  readonly path: string;
  drop(): Promise<void>;
}

/** Bundles e2e/sim/main.ts. */
export async function bundleSimulator(): Promise<SimulatorBundle> {
  const { build } = await import('vite');
  const name = `sim-${process.pid}-${bundleCount++}.mjs`;
  await build({
    configFile: false,
    logLevel: 'error',
    root: fileURLToPath(new URL('../..', import.meta.url)),
    build: {
      ssr: fileURLToPath(new URL('main.ts', import.meta.url)),
      outDir: folder,
      emptyOutDir: false,
      copyPublicDir: false,
      target: 'node20',
      rolldownOptions: {
        external: ['vite'],
        output: { entryFileNames: name, codeSplitting: false },
      },
    },
    ssr: { noExternal: /^(?!vite$)/ },
  });
  const path = `${folder}/${name}`;
  return { path, drop: () => rm(path, { force: true }) };
}
