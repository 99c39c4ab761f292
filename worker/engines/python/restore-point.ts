// The state of an interpreter that has its packages and has run no job's code. Rewinding to it takes
// milliseconds, where starting takes seconds. The state has four parts: the WebAssembly memory,
// the JavaScript values that it refers to by number, the file system, and the linker's libraries.
//
// What cannot be put back is refused. This guards against accidents only: code that wants to can
// reach the Worker's realm unnoticed.
import type { PyodideAPI } from 'pyodide';
import { equalBytes } from '../../../web/lib/bytes/bytes.ts';
import { ObjectSnapshot } from './object-snapshot.ts';

interface FileNode {
  contents: Uint8Array;
}

interface EmscriptenModule {
  readonly HEAPU8: Uint8Array;
  readonly MEMFS: { expandFileStorage(node: FileNode, bytes: number): void };
  readonly LDSO: { readonly loadedLibsByName: Record<string, { readonly global: boolean }> };
  readonly FS: object;
  readonly SYSCALLS: object;
  readonly DNS: object;
  _sbrk(bytes: 0): number;
  _emscripten_stack_get_end(): number;
  stackSave(): number;
  /** Throws beyond the end of the table. */
  __hiwire_get(index: number): unknown;
  __hiwire_set(index: number, value: unknown): void;
  __hiwire_immortal_get(index: number): unknown;
}

/** The index of the Map from JavaScript values to their numbers, among hiwire's immortal values. */
const numbersIndex = 1;

/** The Worker's memory meter would miss smaller ones (watch-allocations.ts). */
const blockBytes = 2 ** 18;

/** A finalizer frees an address, which has another owner after a rewind. */
let rewinds = 0;

/** Stands in for FinalizationRegistry while Pyodide creates its own. */
export function rewindableRegistry(Registry: FinalizationRegistryConstructor): unknown {
  return class extends Registry<{ readonly held: unknown; readonly at: number }> {
    constructor(cleanUp: (held: unknown) => void) {
      super(({ held, at }) => at === rewinds && cleanUp(held));
    }
    override register(target: WeakKey, held: unknown, token?: WeakKey): void {
      super.register(target, { held, at: rewinds }, token);
    }
  };
}

export class RestorePoint {
  readonly #module: EmscriptenModule;
  /** The static data and the heap, by address. The unused stack lies between them. */
  readonly #blocks = new Map<number, Uint8Array>();
  readonly #stackPointer: number;
  readonly heapEnd: number;
  readonly #memoryBytes: number;
  readonly #references: readonly unknown[];
  readonly #numbers: ReadonlyMap<unknown, unknown>;
  readonly #system: ObjectSnapshot;
  readonly #libraries: string;

  /** Python must not be running. Memory that has not changed since `earlier` is not copied again. */
  constructor(python: PyodideAPI, earlier?: RestorePoint) {
    const module = (python as unknown as { readonly _module: EmscriptenModule })._module;
    const { HEAPU8, MEMFS } = module;
    this.#module = module;
    this.#stackPointer = module.stackSave();
    this.heapEnd = module._sbrk(0);
    this.#copy(0, module._emscripten_stack_get_end(), earlier);
    this.#copy(this.#stackPointer, this.heapEnd, earlier);
    this.#memoryBytes = HEAPU8.length;
    this.#references = referencesOf(module);
    this.#numbers = new Map(numbersOf(module));
    this.#libraries = librariesOf(module);
    // Copy on write: MEMFS calls this before it changes a file's bytes in place.
    const { expandFileStorage } = MEMFS;
    MEMFS.expandFileStorage = (node, bytes) => {
      if (this.#system.holds(node.contents)) node.contents = node.contents.slice();
      expandFileStorage(node, bytes);
    };
    this.#system = new ObjectSnapshot([module.FS, module.SYSCALLS, module.DNS]);
  }

  /** A WebAssembly memory never shrinks. */
  get grownBytes(): number {
    return this.#module.HEAPU8.length - this.#memoryBytes;
  }

  /**
   * False, and no change, if a library has been linked since. No call of Python may be in progress
   * or scheduled, and no proxy made since may be used again.
   */
  rewind(): boolean {
    const module = this.#module;
    if (librariesOf(module) !== this.#libraries || module.stackSave() !== this.#stackPointer)
      return false;
    rewinds++;
    module.HEAPU8.fill(0, this.heapEnd, module._sbrk(0));
    for (const [address, block] of this.#blocks) module.HEAPU8.set(block, address);
    for (const index of referencesOf(module).keys())
      module.__hiwire_set(index, index < this.#references.length ? this.#references[index] : null);
    const numbers = numbersOf(module);
    numbers.clear();
    for (const [value, number] of this.#numbers) numbers.set(value, number);
    this.#system.restore();
    return true;
  }

  #copy(from: number, end: number, earlier: RestorePoint | undefined): void {
    for (let address = from; address < end; address += blockBytes) {
      const now = this.#module.HEAPU8.subarray(address, Math.min(address + blockBytes, end));
      const before = earlier && earlier.#blocks.get(address);
      this.#blocks.set(address, before && equalBytes(before, now) ? before : now.slice());
    }
  }
}

function referencesOf(module: EmscriptenModule): unknown[] {
  const values: unknown[] = [];
  try {
    for (;;) values.push(module.__hiwire_get(values.length));
  } catch {
    return values;
  }
}

const numbersOf = (module: EmscriptenModule) =>
  module.__hiwire_immortal_get(numbersIndex) as Map<unknown, unknown>;

const librariesOf = ({ LDSO }: EmscriptenModule) =>
  Object.entries(LDSO.loadedLibsByName)
    .map(([name, { global }]) => `${name} ${global}`)
    .join();
