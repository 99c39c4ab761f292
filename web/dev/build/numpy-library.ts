/// <reference types="node" />
// Compiles worker/engines/python/numpy to an Emscripten side module, a shared library for Pyodide.
import { readdir, readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import type binaryen from 'binaryen';

const folder = fileURLToPath(new URL('../../../worker/engines/python/numpy/', import.meta.url));
/** What the dynamic linker reserves at `__memory_base`. products.ts uses 265 KiB. */
const memoryBytes = 272 * 1024;

/** Everything on which the library depends, for the build's cache. */
export async function numpyLibrarySources(): Promise<string[]> {
  const paths = (await readdir(folder)).sort().map((name) => `${folder}${name}`);
  paths.push(fileURLToPath(import.meta.url));
  return Promise.all(paths.map((path) => readFile(path, 'utf8')));
}

export async function compileNumpyLibrary(): Promise<Uint8Array> {
  // It takes a second to load, and most builds find the library in their cache.
  const { default: asc } = await import('assemblyscript/asc');
  let wasm: Uint8Array | undefined;
  const linkTable = {
    afterCompile: (module: binaryen.Module) =>
      module.addTableImport('0', 'env', '__indirect_function_table'),
  };
  const flags = '-O3 --enable simd --runtime stub --importMemory --noExportMemory --importTable';
  const { error, stderr } = await asc.main(
    ['index.ts', '--baseDir', folder, ...flags.split(' '), '--outFile', 'numpy.wasm'],
    {
      transforms: [linkTable as never],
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
