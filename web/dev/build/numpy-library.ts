/// <reference types="node" />
// Compiles worker/engines/python/numpy to an Emscripten side module, a shared library for Pyodide.
import { readdir, readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type binaryen from 'binaryen';
import { generateLoops } from './numpy-loop-source.ts';

const folder = fileURLToPath(new URL('../../../worker/engines/python/numpy/', import.meta.url));
const generatedFile = 'generated-loops.ts';
/** What the dynamic linker reserves at `__memory_base`. products.ts uses 265 KiB. */
const memoryBytes = 272 * 1024;

/** Everything on which the library depends, for the build's cache. */
export async function numpyLibrarySources(): Promise<string[]> {
  const paths = (await readdir(folder)).sort().map((name) => `${folder}${name}`);
  paths.push(fileURLToPath(import.meta.url));
  const written = await Promise.all(paths.map((path) => readFile(path, 'utf8')));
  return [...written, generateLoops().source];
}

export async function compileNumpyLibrary(): Promise<Uint8Array> {
  // It takes a second to load, and most builds find the library in their cache.
  const { default: asc } = await import('assemblyscript/asc');
  let wasm: Uint8Array | undefined;
  const { default: types } = await import('binaryen');
  const linkTable = {
    afterCompile(module: binaryen.Module) {
      module.addTableImport('0', 'env', '__indirect_function_table');
      // `swapFunctions(pointer, pointer)` is added here, because AssemblyScript cannot write to a table.
      const { local, table } = module;
      const pointer = (index: number) => local.get(index, types.i32);
      const entry = (index: number) => table.get('0', pointer(index), types.funcref);
      const swap = module.block(null, [
        local.set(2, entry(0)),
        table.set('0', pointer(0), entry(1)),
        table.set('0', pointer(1), local.get(2, types.funcref)),
      ]);
      const parameters = types.createType([types.i32, types.i32]);
      module.addFunction('swapFunctions', parameters, types.none, [types.funcref], swap);
      module.addFunctionExport('swapFunctions', 'swapFunctions');
    },
  };
  const flags =
    '-O3 --enable simd,reference-types --runtime stub --importMemory --noExportMemory --importTable';
  const { error, stderr } = await asc.main(
    [
      'index.ts',
      generatedFile,
      '--baseDir',
      folder,
      ...flags.split(' '),
      '--outFile',
      'numpy.wasm',
    ],
    {
      transforms: [linkTable as never],
      readFile: (name, base) =>
        name === generatedFile
          ? generateLoops().source
          : readFile(resolve(base, name), 'utf8').catch(() => null),
      writeFile: (_name, contents) => void (wasm = contents as Uint8Array),
    },
  );
  if (error !== null || wasm === undefined)
    throw new Error(`Could not compile the library for NumPy: ${stderr.toString()}`);
  return Uint8Array.from([...wasm.subarray(0, 8), ...dylinkSection(), ...wasm.subarray(8)]);
}

/** It must be the first section. The memory is aligned to 2^6 bytes, and no table is needed. */
function dylinkSection(): number[] {
  const memoryInfo = [1, ...sized([...leb128(memoryBytes), 6, 0, 0])];
  return [0, ...sized([...sized([...Buffer.from('dylink.0')]), ...memoryInfo])];
}

const leb128 = (n: number): number[] => (n < 128 ? [n] : [(n & 127) | 128, ...leb128(n >> 7)]);
const sized = (bytes: number[]): number[] => [...leb128(bytes.length), ...bytes];
