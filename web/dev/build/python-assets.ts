/// <reference types="node" />
// Builds the Python engine's assets: the standard library with its bytecode, and a snapshot of an
// interpreter that has imported Lull's modules. Each takes seconds to make, so they are cached.
import { createHash, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { loadPyodide, version } from 'pyodide';
import type { PyBuffer } from 'pyodide/ffi';
import type { LockFile } from '../../data/values/python/pyodide-lock-file.ts';
import { amalgamate } from './amalgamate.ts';
import { compileNumpyLibrary, numpyLibrarySources } from './numpy-library.ts';
import { generateLoops } from './numpy-loop-source.ts';
import { countDownPolls } from '../../../worker/engines/python/count-down-polls.ts';
import { reenterEvalLoop } from '../../../worker/engines/python/reenter-eval-loop.ts';
import { toSparse } from '../../../worker/engines/python/sparse-snapshot.ts';
import { pythonOptions } from '../../../worker/engines/python/pyodide-options.ts';

const compressed = promisify(gzip);
const cache = fileURLToPath(new URL('../../../node_modules/.cache/lull/', import.meta.url));
const { resolve } = createRequire(import.meta.url);
// Without `indexURL`, Pyodide infers its location from a stack trace, which test runners rewrite.
const options = { ...pythonOptions, indexURL: dirname(resolve('pyodide/pyodide.mjs')) };
const sourceOf = (path: string) =>
  readFile(new URL(`../../../worker/engines/${path}`, import.meta.url), 'utf8');

export async function pythonAssets(): Promise<Record<string, Uint8Array>> {
  const numpyLibrary = await cachedFile(await numpyLibrarySources(), compileNumpyLibrary);
  const modules = JSON.stringify({
    lull_numpy_library: `CODE = bytes.fromhex("${await readFile(numpyLibrary, 'hex')}")
LOOPS = ${JSON.stringify(generateLoops().replaced)}`,
    lull_worker: amalgamate('lull_worker'),
    lull_cached_imports: await sourceOf('python/cached_imports.py'),
    lull_program: await sourceOf('python/program.py'),
  });
  const compiler = await sourceOf('python/compile_library.py');
  const patches = ['python/count-down-polls.ts', 'python/reenter-eval-loop.ts'].map(sourceOf);
  const [wasm, library] = await Promise.all([
    cachedFile(await Promise.all(patches), patchedInterpreter),
    cachedFile([compiler], () => compiledLibrary(compiler)),
  ]);
  const libraryBytes = await readFile(library);
  // The snapshot holds the offsets of the library's files, and a trampoline that depends on V8.
  const snapshot = await cachedFile(
    [
      process.versions.v8,
      libraryBytes,
      modules,
      JSON.stringify(pythonOptions),
      await sourceOf('python/sparse-snapshot.ts'),
    ],
    async () => compressed(await snapshotWith(modules, library)),
  );
  return {
    'python.wasm.gz': await readFile(wasm),
    'python-library.zip': libraryBytes,
    'python.snapshot.gz': await readFile(snapshot),
  };
}

/**
 * Lists the packages that sites serve. They are those of an earlier Pyodide with the same ABI, whose
 * wheels the tests can get (e2e/harness/python-wheels.ts), and those that only the interpreter's own
 * release has. The wheels are not part of the site.
 */
export async function pythonLockFile(): Promise<Record<string, Uint8Array>> {
  const parse = (bytes: Buffer) => JSON.parse(bytes.toString()) as LockFile;
  const tested = parse(await readFile(resolve('pyodide-packages/pyodide-lock.json')));
  const own = parse(await readFile(resolve('pyodide/pyodide-lock.json')));
  const packages = { ...tested.packages };
  for (const [name, one] of Object.entries(own.packages))
    packages[name] ??= {
      ...one,
      release_url: `https://cdn.jsdelivr.net/pyodide/v${version}/full/`,
    };
  return {
    'packages/pyodide-lock.json': Buffer.from(JSON.stringify({ ...tested, packages })),
  };
}

/** The path of a file with the output of `make`, which depends only on Pyodide and `inputs`. */
async function cachedFile(
  inputs: readonly (string | Uint8Array)[],
  make: () => Promise<Uint8Array>,
): Promise<string> {
  const hash = createHash('sha256').update(version);
  for (const input of inputs) hash.update('\0').update(input);
  const path = `${cache}${hash.digest('hex').slice(0, 20)}`;
  if (existsSync(path)) return path;
  await mkdir(cache, { recursive: true });
  // Another build may be reading it.
  const temporary = `${path}.${randomUUID()}`;
  await writeFile(temporary, await make());
  await rename(temporary, path);
  return path;
}

async function patchedInterpreter(): Promise<Uint8Array> {
  const wasm = await readFile(resolve('pyodide/pyodide.asm.wasm'));
  const sha256 = createHash('sha256').update(wasm).digest('hex');
  return compressed(reenterEvalLoop(countDownPolls(wasm, sha256)));
}

async function compiledLibrary(compiler: string): Promise<Uint8Array> {
  const python = await loadPyodide(options);
  return (python.runPython(`${compiler}\ncompile_library()`) as PyBuffer).toJs() as Uint8Array;
}

/** `modules`: their sources by name, as JSON. `library`: the standard library's path. */
async function snapshotWith(modules: string, library: string): Promise<Uint8Array> {
  const python = await loadPyodide({ ...options, stdLibURL: library, _makeSnapshot: true });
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
  return toSparse(python.makeMemorySnapshot());
}
