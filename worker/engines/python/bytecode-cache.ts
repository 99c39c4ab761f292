// Holds the bytecode of packages for cached_imports.py, outside Python's limited memory.
//
// An entry: its key (16 hex digits), the bytecode's length (uint32), and the bytecode.
import { codeCacheBytesMax, entryCostOf } from '../../../web/kernel/protocol/sandbox/code-cache.ts';
import type { CodeCache } from '../engine.ts';

const keyBytes = 16;
const headerBytes = keyBytes + 4;

export class BytecodeCache {
  readonly #byKey = new Map<string, Uint8Array>();
  readonly #append: CodeCache['append'];
  #freeBytes: number;

  constructor({ entries, append }: CodeCache) {
    this.#append = append;
    this.#freeBytes = codeCacheBytesMax - entries.byteLength;
    const [bytes, view] = [new Uint8Array(entries), new DataView(entries)];
    for (let at = 0; at + headerBytes <= bytes.length;) {
      const key = String.fromCharCode(...bytes.subarray(at, at + keyBytes));
      const end = at + headerBytes + view.getUint32(at + keyBytes);
      this.#byKey.set(key, bytes.subarray(at + headerBytes, end));
      at = end;
    }
  }

  load(key: string): Uint8Array | undefined {
    return this.#byKey.get(key);
  }

  store(key: string, bytecode: Uint8Array): void {
    const entry = new Uint8Array(headerBytes + bytecode.length);
    if (entryCostOf(entry) > this.#freeBytes) return;
    this.#freeBytes -= entryCostOf(entry);
    entry.set(new TextEncoder().encode(key));
    new DataView(entry.buffer).setUint32(keyBytes, bytecode.length);
    entry.set(bytecode, headerBytes);
    this.#byKey.set(key, bytecode);
    this.#append(entry);
  }
}
