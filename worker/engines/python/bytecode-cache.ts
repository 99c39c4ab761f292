// Holds the bytecode of packages for cached_imports.py, outside Python's limited memory.
//
// An entry: its key (16 hex digits), the bytecode's length (uint32), and the bytecode.
import { codeCacheBytesMax, entryCostOf } from '../../../web/protocol/sandbox/code-cache.ts';
import type { CodeCache } from '../engine.ts';
import type { StackSwitcher } from './stack-switching.ts';

const keyBytes = 16;
const headerBytes = keyBytes + 4;
/** With less room, the module that another sandbox is compiling may never arrive. */
const awaitedBytesMin = 2 ** 20;

type Switcher = Pick<StackSwitcher, 'blockOn'>;

export class BytecodeCache {
  readonly #byKey = new Map<string, Uint8Array>();
  readonly #cache: CodeCache;
  #freeBytes = codeCacheBytesMax;
  /** Undefined once this Worker compiles for itself. */
  #switcher: Switcher | undefined;
  #request: Promise<void> | undefined;

  constructor(cache: CodeCache) {
    this.#cache = cache;
    this.#add(cache.entries);
  }

  /** Call it before Python loads a job. Without `switcher`, Python cannot wait for other sandboxes. */
  beginLoad(switcher: Switcher | undefined): void {
    this.#switcher = switcher;
  }

  load(key: string): Uint8Array | undefined {
    return this.#byKey.get(key);
  }

  /** Has Python wait for the entries of other sandboxes. False if none are to be expected. */
  awaitNewer(): boolean {
    if (this.#switcher === undefined || this.#freeBytes < awaitedBytesMin) return false;
    this.#switcher.blockOn((this.#request ??= this.#fetchNewer()));
    return true;
  }

  /** Still true after `awaitNewer` if Python's stack could not be suspended. */
  isFetching(): boolean {
    return this.#request !== undefined;
  }

  store(key: string, bytecode: Uint8Array): void {
    const entry = new Uint8Array(headerBytes + bytecode.length);
    if (entryCostOf(entry.length) > this.#freeBytes) return;
    this.#freeBytes -= entryCostOf(entry.length);
    entry.set(new TextEncoder().encode(key));
    new DataView(entry.buffer).setUint32(keyBytes, bytecode.length);
    entry.set(bytecode, headerBytes);
    this.#byKey.set(key, bytecode);
    this.#cache.append(entry);
  }

  async #fetchNewer(): Promise<void> {
    // The job can do without them.
    const entries = await this.#cache.newer().catch(() => new ArrayBuffer(0));
    if (entries.byteLength === 0) this.#switcher = undefined;
    this.#add(entries);
    this.#request = undefined;
  }

  #add(entries: ArrayBuffer): void {
    const [bytes, view] = [new Uint8Array(entries), new DataView(entries)];
    for (let at = 0; at + headerBytes <= bytes.length;) {
      const key = String.fromCharCode(...bytes.subarray(at, at + keyBytes));
      const end = at + headerBytes + view.getUint32(at + keyBytes);
      this.#byKey.set(key, bytes.subarray(at + headerBytes, end));
      this.#freeBytes -= entryCostOf(end - at);
      at = end;
    }
  }
}
