// Python: a module with `def run(item, task):`. It runs in Pyodide, which starts from a snapshot of its memory (python-assets.ts). One
// interpreter computes all items of a Worker, so what an item leaves in globals is there for the next, as in any Python process.
import { amongFiles, place, takeAway } from './python/stand-ins.ts';
import createPyodideModule from 'pyodide/pyodide.asm.mjs';
import { loadPyodide } from 'pyodide';
import type { Engine, Surroundings } from './engine.ts';
import { redirectGlobals } from './python/environment.ts';
import { pythonOptions } from './python/options.ts';
import { openProgram } from './python/program.ts';

takeAway();
redirectGlobals();

async function start({ asset, log }: Surroundings) {
  const bytes = async (name: string) => new Uint8Array(await asset(name));
  const [wasm, library, snapshot] = await Promise.all([bytes('python.wasm'), bytes('python-library.zip'), bytes('python.snapshot')]);
  return amongFiles({ 'pyodide.asm.wasm': wasm, 'python_stdlib.zip': library }, () =>
    loadPyodide({
      ...pythonOptions,
      indexURL: place,
      packageBaseUrl: place,
      createPyodideModule,
      _loadSnapshot: snapshot,
      stdout: log,
      stderr: log,
    }),
  );
}

export default { open: (around) => openProgram(around, () => start(around)) } satisfies Engine;
