/// <reference types="node" />
// Builds the Python engine's assets. A cold start takes four seconds on a donor, and a start from a
// memory snapshot less than one. The snapshot is made here, and cached for builds with the same
// Pyodide version and modules.
import { createHash } from 'node:crypto';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { loadPyodide, version } from 'pyodide';
import { amalgamate } from '../../web/python/amalgamate.ts';
import { pythonOptions } from './python/pyodide-options.ts';

const compressed = promisify(gzip);
const cache = fileURLToPath(new URL('../../node_modules/.cache/lull/', import.meta.url));
const { resolve } = createRequire(import.meta.url);

export async function pythonAssets(): Promise<Record<string, Uint8Array>> {
  const modules = JSON.stringify({
    lull_worker: amalgamate('lull_worker'),
    lull_program: await readFile(new URL('python/program.py', import.meta.url), 'utf8'),
  });
  const [wasm, library, snapshot] = await Promise.all([
    cachedOnDisk(version, async () =>
      compressed(await readFile(resolve('pyodide/pyodide.asm.wasm'))),
    ),
    readFile(resolve('pyodide/python_stdlib.zip')),
    cachedOnDisk(`${version}\0${modules}\0${JSON.stringify(pythonOptions)}`, async () =>
      compressed(await snapshotWith(modules)),
    ),
  ]);
  return { 'python.wasm.gz': wasm, 'python-library.zip': library, 'python.snapshot.gz': snapshot };
}

/**
 * Lists the packages available for this Python. Their wheels are not part of the site
 * (docs/operating.md).
 */
export const pythonLockFile = async (): Promise<Record<string, Uint8Array>> => ({
  'packages/pyodide-lock.json': await readFile(resolve('pyodide/pyodide-lock.json')),
});

/** Caches the output of `make` on disk, keyed by `from`. */
async function cachedOnDisk(from: string, make: () => Promise<Uint8Array>): Promise<Uint8Array> {
  const path = `${cache}${createHash('sha256').update(from).digest('hex').slice(0, 20)}.gz`;
  try {
    return await readFile(path);
  } catch {
    const made = await make();
    await mkdir(cache, { recursive: true });
    // Another build may be reading it.
    await writeFile(`${path}.${process.pid}`, made);
    await rename(`${path}.${process.pid}`, path);
    return made;
  }
}

/** `modules`: their sources by name, as JSON. */
async function snapshotWith(modules: string): Promise<Uint8Array> {
  // Without `indexURL`, Pyodide infers its location from a stack trace, which test runners rewrite.
  const python = await loadPyodide({
    ...pythonOptions,
    indexURL: dirname(resolve('pyodide/pyodide.mjs')),
    _makeSnapshot: true,
  });
  python.globals.set('modules', modules);
  python.runPython(`
import json, sys, types
for name, source in json.loads(modules).items():
    module = sys.modules[name] = types.ModuleType(name)
    module.__file__ = f"{name}.py"
    exec(compile(source, module.__file__, "exec"), module.__dict__)
# Else every Python that starts from here would draw the same numbers from a generator that nobody has seeded.
sys.modules.pop("random", None)
del modules, name, source, module, json, types, sys
`);
  return python.makeMemorySnapshot();
}
