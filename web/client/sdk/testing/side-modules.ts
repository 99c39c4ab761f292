/// <reference types="node" />
// Builds Emscripten side modules, the shared libraries of Pyodide, for tests.
import { readFileSync } from 'node:fs';
import binaryen from 'binaryen';
import { strToU8 } from 'fflate';

export interface Linkage {
  /** File names, as in ELF's DT_NEEDED. */
  readonly needed?: readonly string[];
  /** Where to search for them. `$ORIGIN` is the module's own folder. */
  readonly runPath?: readonly string[];
}

/** The extension module `fast`. If it needs a library, it calls that library's `to_float`. */
export function fastExtension(linkage: Linkage = {}): Uint8Array {
  const text = readFileSync(new URL('fast.wat', import.meta.url), 'utf8');
  return sideModule(
    linkage.needed ? text.replace('PyFloat_FromDouble', 'to_float') : text,
    linkage,
  );
}

export const floatLibrary = (): Uint8Array =>
  sideModule(`(module
    (import "env" "PyFloat_FromDouble" (func $float (param f64) (result i32)))
    (func (export "to_float") (param f64) (result i32) (call $float (local.get 0))))`);

/** What `EM_JS(int, one, (void), { return 1; })` compiles to. */
export const inlineJavaScriptLibrary = (): Uint8Array =>
  sideModule(`(module
    (import "env" "memory" (memory 1))
    (import "env" "__memory_base" (global $data i32))
    (global (export "__em_js__one") i32 (i32.const 0))
    (data (global.get $data) "(void)<::>{ return 1; }\\00"))`);

/** Adds the `dylink.0` section, which must be the first. */
function sideModule(text: string, { needed = [], runPath = [] }: Linkage = {}): Uint8Array {
  const code = binaryen.parseText(text).emitBinary();
  // Bytes of memory and table entries, each with its alignment: enough for every module here.
  const memoryInfo = [112, 4, 1, 0];
  const dylink = section(0, [
    ...sized(strToU8('dylink.0')),
    ...section(1, memoryInfo),
    ...section(2, strings(needed)),
    ...section(5, strings(runPath)),
  ]);
  return Uint8Array.from([...code.subarray(0, 8), ...dylink, ...code.subarray(8)]);
}

const leb128 = (n: number): number[] => (n < 128 ? [n] : [(n & 127) | 128, ...leb128(n >> 7)]);
const sized = (bytes: Uint8Array | number[]): number[] => [...leb128(bytes.length), ...bytes];
const section = (id: number, bytes: number[]): number[] => [id, ...sized(bytes)];
const strings = (texts: readonly string[]): number[] => [
  ...leb128(texts.length),
  ...texts.flatMap((text) => sized(strToU8(text))),
];
