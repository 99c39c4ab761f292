// Enforces a hard limit on WebAssembly memory, by patching every way to create a memory so that it
// has a maximum. JavaScript's heap has no such limit; the page watches for jobs that fill it.
// Untrusted code shares this realm and could replace methods, so this code calls only functions
// that it captured beforehand, and otherwise reads and writes by index.
import { replaceConstructor, replaceMember } from './replace-members.ts';

const pageBytes = 65_536;
const { apply, construct } = Reflect;
const U8 = Uint8Array;
const bigint = BigInt;
const number = Number;
const { isView } = ArrayBuffer;
const RangeFault = RangeError;
const typedArray = Object.getPrototypeOf(U8.prototype) as Uint8Array;
const { set: setBytes } = typedArray;
const lengthOf = getterOf('length');
const bufferOf = getterOf('buffer');
const offsetOf = getterOf('byteOffset');

function getterOf<Name extends keyof Uint8Array>(name: Name) {
  const get = Reflect.getOwnPropertyDescriptor(typedArray, name)!.get!;
  return (bytes: Uint8Array) => apply(get, bytes, []) as Uint8Array[Name];
}

const viewOf = (bytes: Uint8Array, from: number, end: number) =>
  new U8(bufferOf(bytes), offsetOf(bytes) + from, end - from);

/**
 * The section in which a module declares its own memories. Imported memories were made through the
 * functions limited here.
 */
const memorySection = 5;

export const pagesOf = (mebibytes: number): number =>
  Math.min(65_536, mebibytes * (2 ** 20 / pageBytes));

/**
 * The module, with every memory of its own limited to `pages`. Bytes that are not a module are
 * returned unchanged, and the browser refuses them.
 * @throws RangeError if a memory begins with more than `pages`
 */
export function cappedModule(bytes: Uint8Array, pages: number): Uint8Array {
  if (lengthOf(bytes) < 8) return bytes;
  const read = { at: 8 };
  while (read.at < lengthOf(bytes)) {
    const began = read.at;
    const id = bytes[read.at++];
    const size = leb(bytes, read);
    const end = read.at + size;
    if (end > lengthOf(bytes)) return bytes;
    if (id === memorySection) return withMemories(bytes, began, read.at, end, pages);
    // Memories come before code, so there are none after this point.
    if (id !== undefined && id > memorySection && id < 13) return bytes;
    read.at = end;
  }
  return bytes;
}

/** Copies everything but the memory section. There, every maximum becomes at most `pages`. */
function withMemories(
  bytes: Uint8Array,
  began: number,
  from: number,
  end: number,
  pages: number,
): Uint8Array {
  const read = { at: from };
  const count = leb(bytes, read);
  // Adding a maximum that was missing can make a limit five bytes longer.
  const section = { bytes: new U8(end - from + 16 + 8 * count), length: 0 };
  put(section, count);
  for (let i = 0; i < count; i++) {
    const flags = leb(bytes, read);
    const min = leb(bytes, read);
    const max = (flags & 1) === 1 ? leb(bytes, read) : pages;
    const custom = (flags & 8) === 8;
    const log2 = custom ? leb(bytes, read) : 16;
    const pagesHere = pages * 2 ** (16 - log2);
    if (min > pagesHere) throw limitError(pages);
    put(section, flags | 1);
    put(section, min);
    put(section, (flags & 1) === 1 && max < pagesHere ? max : pagesHere);
    if (custom) put(section, log2);
  }
  const head = { bytes: new U8(8), length: 0 };
  put(head, section.length);
  const rest = began + 1 + head.length + section.length;
  const out = new U8(rest + lengthOf(bytes) - end);
  apply(setBytes, out, [viewOf(bytes, 0, began + 1)]);
  let at = began + 1;
  for (let i = 0; i < head.length; i++) out[at++] = head.bytes[i]!;
  for (let i = 0; i < section.length; i++) out[at++] = section.bytes[i]!;
  apply(setBytes, out, [viewOf(bytes, end, lengthOf(bytes)), rest]);
  return out;
}

/**
 * Unsigned LEB128. Values above 2^53 lose precision, but they are only compared with much smaller
 * ones.
 */
function leb(bytes: Uint8Array, read: { at: number }): number {
  let value = 0;
  for (let shift = 1; read.at < lengthOf(bytes); shift *= 128) {
    const byte = bytes[read.at++]!;
    value += (byte & 127) * shift;
    if (byte < 128) break;
  }
  return value;
}

function put(to: { readonly bytes: Uint8Array; length: number }, value: number): void {
  let rest = value;
  do {
    const low = rest % 128;
    rest = (rest - low) / 128;
    to.bytes[to.length++] = rest > 0 ? low | 128 : low;
  } while (rest > 0);
}

const limitError = (pages: number) =>
  new RangeFault(`The job may use ${pages / 16} MiB of memory for WebAssembly, and asks for more.`);

/**
 * Makes every way to get a memory from `wasm` respect the limit. Call it once, before untrusted
 * code is loaded.
 */
export function capWebAssembly(wasm: typeof WebAssembly, mebibytes: number): void {
  const pages = pagesOf(mebibytes);
  const { Module, Memory, compile, instantiate } = wasm;
  const { buffer: isBuffer } = lengthGetters();

  const cappedCopy = (bytes: Uint8Array) => {
    const limited = cappedModule(bytes, pages);
    return limited === bytes ? new U8(bytes) : limited;
  };
  /** For bytes, a limited copy of the module; anything else is returned unchanged. */
  const capped = (source: unknown): unknown => {
    if (isView(source))
      return cappedCopy(new U8(source.buffer, source.byteOffset, source.byteLength));
    return isBuffer(source) ? cappedCopy(new U8(source as ArrayBuffer)) : source;
  };

  replaceConstructor(wasm, 'Module', Module, (newTarget, source) =>
    construct(Module, [capped(source)], newTarget),
  );
  replaceConstructor(wasm, 'Memory', Memory, (newTarget, descriptor) =>
    construct(Memory, [cappedDescriptor(descriptor, pages)], newTarget),
  );
  for (const name of ['exports', 'imports', 'customSections'] as const)
    replaceMember(wasm.Module, name, Module[name]);
  replaceMember(
    wasm,
    'compile',
    async (source: unknown) => (await apply(compile, wasm, [capped(source)])) as unknown,
  );
  replaceMember(
    wasm,
    'instantiate',
    async (source: unknown, imports: unknown) =>
      (await apply(instantiate, wasm, [capped(source), imports])) as unknown,
  );
}

interface Descriptor {
  readonly initial?: number | bigint;
  readonly minimum?: number | bigint;
  readonly maximum?: number | bigint;
  readonly shared?: boolean;
  readonly address?: string;
  readonly index?: string;
}

/**
 * Reads and converts each size only once, so that the value checked is the value used. An object's
 * `valueOf` could give another answer the second time.
 */
function cappedDescriptor(source: unknown, pages: number): unknown {
  if (typeof source !== 'object' || source === null) return source;
  const { initial, minimum, maximum, shared, address, index } = source as Descriptor;
  const size = initial ?? minimum;
  const toSize = typeof size === 'bigint' || address === 'i64' || index === 'i64' ? bigint : number;
  const min = size === undefined ? undefined : toSize(size);
  if (min !== undefined && min > pages) throw limitError(pages);
  const max = toSize(maximum ?? pages);
  return {
    initial: min,
    maximum: max < pages ? max : toSize(pages),
    ...(shared !== undefined && { shared }),
    ...(address !== undefined && { address }),
    ...(index !== undefined && { index }),
  };
}

/**
 * Tells whether a value is an ArrayBuffer or SharedArrayBuffer, whatever its prototype pretends.
 */
function lengthGetters(): { buffer: (value: unknown) => boolean } {
  const getters: (() => number)[] = [];
  for (const type of [
    ArrayBuffer,
    typeof SharedArrayBuffer === 'undefined' ? undefined : SharedArrayBuffer,
  ]) {
    const getter = type && Reflect.getOwnPropertyDescriptor(type.prototype, 'byteLength')?.get;
    if (getter !== undefined) getters[getters.length] = getter;
  }
  return {
    buffer: (value) => {
      for (let i = 0; i < getters.length; i++) {
        try {
          apply(getters[i]!, value, []);
          return true;
        } catch {
          // Not of this type.
        }
      }
      return false;
    },
  };
}
